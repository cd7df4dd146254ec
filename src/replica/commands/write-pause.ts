/**
 * Decides which commands a member refuses while its cluster has met a second one. All are refused, except for those that
 * keep logins, backups and the members' own duties going, and those that keep existing keys from expiring.
 */
import { ByteReader, NitroError, backupKeyPrefix, latin1 } from '../../../base/index.ts'
import { decodeTxnArgs } from '../../../execution/format/txn-codec.ts'
import {
  builtins,
  decodeResult,
  decodeSyncKey,
  decodeTimeToLiveResult,
  drawMethods,
  encodeTimeToLiveArgs,
  kvMethods,
  leaseMethods,
  readKeyRange,
} from '../../../execution/index.ts'
import type { CommandHeader, KeyRange, Machine, Operation } from '../../../execution/index.ts'

/** Throws `refusal` for a write, and `LeaseLost` for a request about a lease that holds or awaits a lock. */
export function checkDuringPause(
  command: Uint8Array,
  { program, method, argsAt, argsEnd }: CommandHeader,
  machine: Machine | undefined,
  refusal: NitroError,
): void {
  const args = new ByteReader(command, argsAt, argsEnd)
  if (program !== builtins.lease) {
    if (!mayPass(program, method, args)) throw refusal
    return
  }
  if (machine === undefined) throw refusal
  // The other cluster may have granted the same lock, so neither holder may keep it.
  const lease = leasesIn(method, args).find((id) => hasLock(machine, id))
  if (lease !== undefined)
    throw new NitroError('LeaseLost', `lease ${lease} cannot keep its locks: ${refusal.message}`, {
      details: { lease },
    })
}

function mayPass(program: number, method: number, args: ByteReader): boolean {
  switch (program) {
    case builtins.session:
    case builtins.auth:
    case builtins.trust:
    case builtins.cluster:
      return true
    case builtins.draws:
      return method !== drawMethods.draw
    case builtins.kv:
      if (method === kvMethods.txn) return leavesData({ kind: 'txn', txn: decodeTxnArgs(args) })
      return method === kvMethods.delete ? isBackupKey(readKeyRange(args)) : method === kvMethods.compact
    default:
      return false
  }
}

/** Whether an operation only reads, or changes the keys by which members share the making of backups. */
function leavesData(operation: Operation): boolean {
  if (operation.kind === 'txn') return [...operation.txn.success, ...operation.txn.failure].every(leavesData)
  return operation.kind === 'put' ? isBackupKey({ start: operation.key }) : operation.kind === 'range'
}

function isBackupKey({ start, end, fromKey }: KeyRange): boolean {
  return end === undefined && fromKey !== true && latin1(start).startsWith(backupKeyPrefix)
}

function leasesIn(method: number, args: ByteReader): readonly number[] {
  if (method === leaseMethods.grant) return []
  const ids: number[] = []
  for (let left = method === leaseMethods.keepAlive ? args.uint() : 1; left > 0; left--) ids.push(args.uint())
  return ids
}

/** Elections and semaphores count as locks. */
function hasLock(machine: Machine, lease: number): boolean {
  const result = decodeResult(machine.isolatedQuery('lease', 'timeToLive', encodeTimeToLiveArgs(lease, true)))
  return result.ok && decodeTimeToLiveResult(result.payload).keys.some((key) => decodeSyncKey(key) !== undefined)
}
