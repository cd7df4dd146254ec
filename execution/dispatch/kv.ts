/** The dispatch table and permission checks of the key-value program. */
import { ByteReader, latin1, unreachable } from '../../base/index.ts'
import type { Gate } from '../auth/gate.ts'
import { boundsOf } from '../format/bounds.ts'
import type { kvMethods } from '../format/command.ts'
import { decodeAddArgs, isAdd } from '../format/counter-codec.ts'
import { erasureFlag } from '../format/flags.ts'
import { decodeHistoryArgs, decodeRangeArgs, isErasure, readKeyRange } from '../format/kv-codec.ts'
import { resourcePermissionKey } from '../format/permission-key.ts'
import type { NormalizedCaller } from '../format/principal.ts'
import { decodeRemoveArgs, decodeTxnArgs, decodeWriteArgs } from '../format/txn-codec.ts'
import type { DeleteOperation, Operation, PutOperation, Txn } from '../format/txn.ts'
import { kvAdd } from '../programs/counter.ts'
import { kvErase } from '../programs/erase.ts'
import { kvCompact, kvDelete, kvGet, kvHistory, kvPut, kvRange } from '../programs/kv.ts'
import { kvRemove, kvTxn, kvWrite } from '../programs/txn.ts'
import { mayWriteKey, rootOnly } from './permissions.ts'
import { mayWriteQueue } from './queues.ts'
import { noFlag } from './row.ts'
import type { CommandRow, PermissionCheck, Table } from './row.ts'
import { streamsTable } from './streams.ts'

const mayDelete: PermissionCheck = (gate, caller, args) => gate.range(caller, 'write', ...boundsOf(readKeyRange(args)))

const mayPut: PermissionCheck = (gate, caller, args) => {
  if (!gate.hasExpiry || !isAdd(args)) return checkPut(gate, caller, decodeWriteArgs(args, gate.hasExpiry))
  const key = latin1(decodeAddArgs(args).key)
  gate.key(caller, 'write', key)
  gate.key(caller, 'read', key)
}

const putOrAdd: CommandRow['handler'] = (context, args) =>
  isAdd(args) && context.state.hasExpiryFlag() ? kvAdd(context, args) : kvWrite(context, args)

const compactOrErase: CommandRow['handler'] = (context, args) =>
  isErasure(args) && context.activation.flagOn(erasureFlag) ? kvErase(context, args) : kvCompact(context, args)

const mayRemove: PermissionCheck = (gate, caller, args) => checkDelete(gate, caller, decodeRemoveArgs(args))

const mayTransact: PermissionCheck = (gate, caller, args) => checkTxn(gate, caller, decodeTxnArgs(args, gate.txnParts))

const mayGet: PermissionCheck = (gate, caller, args) => gate.key(caller, 'read', latin1(args.rest()))

const mayReadRange: PermissionCheck = (gate, caller, args) =>
  gate.range(caller, 'read', ...boundsOf(decodeRangeArgs(args.rest())))

const mayReadHistory: PermissionCheck = (gate, caller, args) =>
  gate.key(caller, 'read', latin1(decodeHistoryArgs(args.rest()).key))

export const kvTable: Table<typeof kvMethods> = {
  commands: {
    put: { number: 1, flag: noFlag, bft: true, permission: mayWriteKey, handler: kvPut },
    delete: { number: 2, flag: noFlag, bft: true, permission: mayDelete, handler: kvDelete },
    write: { number: 3, flag: noFlag, bft: true, permission: mayPut, handler: putOrAdd },
    remove: { number: 4, flag: noFlag, bft: true, permission: mayRemove, handler: kvRemove },
    txn: { number: 5, flag: noFlag, bft: true, permission: mayTransact, handler: kvTxn },
    compact: { number: 6, flag: noFlag, bft: true, permission: rootOnly, handler: compactOrErase },
  },
  queries: {
    get: { flag: noFlag, bft: true, permission: mayGet, reusesBuffer: true, handler: kvGet },
    range: { flag: noFlag, bft: true, permission: mayReadRange, reusesBuffer: true, handler: kvRange },
    history: { flag: noFlag, bft: true, permission: mayReadHistory, reusesBuffer: true, handler: kvHistory },
  },
}

function checkPut(gate: Gate, caller: NormalizedCaller, { key, lease, prevKv }: PutOperation): void {
  const name = latin1(key)
  gate.key(caller, 'write', name)
  // The end of a lease deletes its keys. So a user who can't revoke the lease must not attach keys to it, neither others' nor its own.
  gate.lease(caller, 'write', lease)
  if (prevKv) gate.key(caller, 'read', name)
}

function checkDelete(gate: Gate, caller: NormalizedCaller, { range, prevKv }: DeleteOperation): void {
  const bounds = boundsOf(range)
  gate.range(caller, 'write', ...bounds)
  if (prevKv) gate.range(caller, 'read', ...bounds)
}

/** Checks both branches, whichever will run: even the answer must not depend on something that the caller may not do. */
function checkTxn(gate: Gate, caller: NormalizedCaller, { conditions, success, failure }: Txn): void {
  for (const condition of conditions) {
    if (condition.target === 'held') gate.key(caller, 'read', resourcePermissionKey(condition.grant))
    else if (condition.target === 'unchanged') gate.key(caller, 'read', latin1(condition.document))
    else gate.range(caller, 'read', ...boundsOf(condition.range))
  }
  for (const op of success) checkOperation(gate, caller, op)
  for (const op of failure) checkOperation(gate, caller, op)
}

function checkOperation(gate: Gate, caller: NormalizedCaller, op: Operation): void {
  switch (op.kind) {
    case 'put':
      return checkPut(gate, caller, op)
    case 'delete':
      return checkDelete(gate, caller, op)
    case 'range':
      return gate.range(caller, 'read', ...boundsOf(op.request))
    case 'txn':
      return checkTxn(gate, caller, op.txn)
    case 'stream':
      return streamsTable.commands[op.method].permission(gate, caller, new ByteReader(op.args))
    case 'queue':
      return mayWriteQueue(gate, caller, new ByteReader(op.args))
    default:
      return unreachable(op)
  }
}
