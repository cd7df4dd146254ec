/**
 * The requests that pass the gate of the baseline, because logins, backups and changes of members make them. The status, skips and
 * repairs are control calls, which never meet the gate. Leases pass, since a member claims the making of a backup with one,
 * and since they must not expire while their holders wait.
 */
import { ByteReader, backupKeyPrefix, equalBytes, isNitroError, latin1, oidcKeyPrefix } from '../../../base/index.ts'
import { decodeRangeArgs } from '../../../execution/codec.ts'
import { etcdKeptLeaseIdsKey, etcdLeaseIdsKey } from '../../../execution/format/etcd-lease-codec.ts'
import { decodeTxnArgs } from '../../../execution/format/txn-codec.ts'
import { builtins, checkCommand, findBuiltinQuery, kvMethods, readKeyRange } from '../../../execution/index.ts'
import type { KeyRange, Operation } from '../../../execution/index.ts'

const passingPrograms: readonly number[] = [builtins.session, builtins.lease, builtins.trust]

export function commandPasses(command: Uint8Array): boolean {
  return passesIfMalformed(() => {
    const { program, method, argsAt, argsEnd } = checkCommand(command)
    if (program !== builtins.kv) return passingPrograms.includes(program)
    const args = new ByteReader(command, argsAt, argsEnd)
    if (method === kvMethods.txn) return hasOnlyOwnKeys({ kind: 'txn', txn: decodeTxnArgs(args) })
    return method === kvMethods.delete && isOwnKey(readKeyRange(args))
  })
}

export function queryPasses(program: string, method: string, args: Uint8Array): boolean {
  const builtin = findBuiltinQuery(program, method)?.program
  if (builtin === 'lease') return method === 'timeToLive'
  if (builtin !== 'kv') return builtin === 'auth' || builtin === 'trust'
  if (method === 'get') return isOwnKey({ start: args })
  return method === 'range' && passesIfMalformed(() => isRevisionProbe(args) || readsEtcdLeaseIds(args))
}

/** The etcd gateway needs this table before it can renew a lease. */
function readsEtcdLeaseIds(args: Uint8Array): boolean {
  const { end, fromKey, start } = decodeRangeArgs(args)
  const isTable = equalBytes(start, etcdLeaseIdsKey) || equalBytes(start, etcdKeptLeaseIdsKey)
  return isTable && end === undefined && fromKey !== true
}

/** Whether this is the read by which `saveSnapshot` learns the revision of the cluster. */
function isRevisionProbe(args: Uint8Array): boolean {
  const { countOnly, end, start } = decodeRangeArgs(args)
  return countOnly === true && end !== undefined && latin1(start) === 'a' && latin1(end) === 'a\0'
}

function hasOnlyOwnKeys(operation: Operation): boolean {
  if (operation.kind === 'put') return isOwnKey({ start: operation.key })
  if (operation.kind === 'range') return isOwnKey(operation.request)
  if (operation.kind !== 'txn') return false
  const operations = [...operation.txn.success, ...operation.txn.failure]
  return operations.length > 0 && operations.every(hasOnlyOwnKeys)
}

function isOwnKey({ start, end, fromKey }: KeyRange): boolean {
  const key = latin1(start)
  return end === undefined && fromKey !== true && (key.startsWith(backupKeyPrefix) || key.startsWith(oidcKeyPrefix))
}

/** A malformed request is refused for good behind the gate, instead of being repeated until its deadline. */
function passesIfMalformed(passes: () => boolean): boolean {
  try {
    return passes()
  } catch (error) {
    if (!isNitroError(error)) throw error
    return true
  }
}
