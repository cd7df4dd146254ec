/**
 * Adds the trace contexts of events, and the producer's settings of the stream, to appends. They are left out where they would
 * make a command too large, because they must not fail it.
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import { encodeTxnArgs, maxCommandBytes } from '../../execution/codec.ts'
import type { Operation, StreamOperation, Txn } from '../../execution/codec.ts'
import type { StreamSettings } from '../api/index.ts'

/** These leave room for the header of a command. Settings fit even beside the largest list of an app. */
const tracedBytesMax = maxCommandBytes - 2048
const argsBytesMax = maxCommandBytes - 1024

type Append = Pick<StreamOperation, 'args' | 'tracedArgs' | 'settings'>
type ArgsOf = (append: Append) => Uint8Array

/** Encodes the arguments of streams.append. */
export function encodeAppendWithExtras(append: Append): Uint8Array {
  return encodeWithExtras((argsOf) => argsOf(append))
}

/** Encodes the arguments of kv.txn. */
export function encodeTxnWithExtras(txn: Txn): Uint8Array {
  return hasExtras(txn) ? encodeWithExtras((argsOf) => encodeTxnArgs(withStreamArgs(txn, argsOf))) : encodeTxnArgs(txn)
}

function encodeWithExtras(encode: (argsOf: ArgsOf) => Uint8Array): Uint8Array {
  const traced = encode(({ args, tracedArgs = args, settings }) => withStreamSettings(tracedArgs, settings))
  if (traced.length <= tracedBytesMax) return traced
  const untraced = encode(({ args, settings }) => withStreamSettings(args, settings))
  return untraced.length <= argsBytesMax ? untraced : encode(({ args }) => args)
}

/** Inserts the settings of a producer into the arguments of streams.append. */
export function withStreamSettings(args: Uint8Array, settings: Partial<StreamSettings> | undefined): Uint8Array {
  if (settings === undefined) return args
  const { partitions = 0, retainBytes = 0, retainMs = 0 } = settings
  const reader = new ByteReader(args)
  const writer = new ByteWriter(args.length + 32)
  writer.blob(reader.blob())
  writer.uint(0)
  for (const setting of [partitions, retainBytes, retainMs]) writer.uint(setting)
  writer.raw(reader.rest())
  return writer.take()
}

function hasExtras({ success, failure }: Txn): boolean {
  const has = (op: Operation): boolean =>
    op.kind === 'txn' ? hasExtras(op.txn) : op.kind === 'stream' && (op.tracedArgs ?? op.settings) !== undefined
  return success.some(has) || failure.some(has)
}

/** Returns the transaction with other arguments in its stream operations. */
function withStreamArgs(txn: Txn, argsOf: ArgsOf): Txn {
  const changed = (op: Operation): Operation => {
    if (op.kind === 'txn') return { ...op, txn: withStreamArgs(op.txn, argsOf) }
    return op.kind === 'stream' ? { ...op, args: argsOf(op) } : op
  }
  return { ...txn, success: txn.success.map(changed), failure: txn.failure.map(changed) }
}
