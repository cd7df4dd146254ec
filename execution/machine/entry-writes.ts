/** Tells which keys an entry can change, without applying it. It knows only the commands that name single keys. */
import { ByteReader, isNitroError, latin1 } from '../../base/index.ts'
import { CommandHeader, builtins, decodeCommandHeader, kvMethods } from '../format/command.ts'
import { decodeAddArgs, isAdd } from '../format/counter-codec.ts'
import { forEachCommandOf, readEntryHeader } from '../format/entry.ts'
import { readKeyRange } from '../format/kv-codec.ts'
import type { KeyRange } from '../format/kv-codec.ts'
import { decodeRemoveArgs, decodeTxnArgs, decodeWriteArgs } from '../format/txn-codec.ts'
import type { Operation, Txn } from '../format/txn.ts'

/** Of the keys of users, an entry changes at most these, and those whose leases end by its time. */
export interface EntryWrites {
  /** As Latin-1. */
  readonly keys: ReadonlySet<string>
  readonly logTime: number
}

/** Undefined stands for a command that may change anything. */
type Written = string | undefined

const header = new CommandHeader()

/** Returns undefined if the entry may change any key or permission, or cannot be read. */
export function writesOf(entry: Uint8Array): EntryWrites | undefined {
  try {
    const { logTime } = readEntryHeader(entry)
    const keys = new Set<Written>()
    forEachCommandOf(entry, (command) => {
      for (const key of writtenByCommand(command)) keys.add(key)
    })
    return keys.has(undefined) ? undefined : { keys: keys as Set<string>, logTime }
  } catch (error) {
    if (isNitroError(error)) return undefined
    throw error
  }
}

function writtenByCommand(command: Uint8Array): Written[] {
  decodeCommandHeader(command, 0, command.length, header)
  if (header.program !== builtins.kv) return [undefined]
  const args = new ByteReader(command, header.argsAt, header.argsEnd)
  switch (header.method) {
    case kvMethods.put:
      return [args.latin1()]
    case kvMethods.write:
      return [latin1((isAdd(args) ? decodeAddArgs(args) : decodeWriteArgs(args)).key)]
    case kvMethods.delete:
      return [onlyKeyOf(readKeyRange(args))]
    case kvMethods.remove:
      return writtenByOperation(decodeRemoveArgs(args))
    case kvMethods.txn:
      return writtenByTxn(decodeTxnArgs(args))
    default:
      return [undefined]
  }
}

function writtenByTxn({ success, failure }: Txn): Written[] {
  return [...success, ...failure].flatMap(writtenByOperation)
}

function writtenByOperation(op: Operation): Written[] {
  if (op.kind === 'put') return [latin1(op.key)]
  if (op.kind === 'delete') return [onlyKeyOf(op.range)]
  if (op.kind === 'txn') return writtenByTxn(op.txn)
  return op.kind === 'range' ? [] : [undefined]
}

function onlyKeyOf({ start, end, fromKey }: KeyRange): Written {
  return end === undefined && !fromKey ? latin1(start) : undefined
}
