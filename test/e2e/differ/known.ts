/** The differences that random requests can meet. docs/reference/etcd-compatibility.md describes them. */
import type { Difference } from './pair.ts'
import type { Request } from './requests.ts'
import { isEtcdBefore } from './servers.ts'

const refusesCaller = (text: string) => /permission denied|user name is empty|invalid auth token/.test(text)
const refusesRequest = (text: string) =>
  /^refused|too large lease TTL|watcher range is empty|has been compacted/.test(text)
const checksLess = isEtcdBefore('3.5.30')

export function isKnown(
  { path, fields, user }: Request,
  { etcd, ours, error }: Difference & { error: string },
  earlier: readonly Request[],
): boolean {
  const [, method] = path.split('/')
  // No transaction changes a key twice.
  if (error.includes('duplicate key')) return true
  if (user === undefined) return false
  // A request with two faults may be refused for either.
  if ((refusesCaller(etcd) && refusesRequest(ours)) || (etcd === 'refused' && refusesCaller(ours))) return true
  // The role root is shown as etcd 3.6 shows it.
  if (method === 'RoleGet') return fields['role'] === 'root' && etcd.startsWith('{') && ours.startsWith('{')
  if (method === 'Watch') {
    // A stream with an invalid token ends.
    if (etcd.includes('invalid auth token')) return ours.includes('invalid auth token')
    // A watch from a key on needs permission for all these keys.
    return fields['create_request'].range_end === '\0' && user !== 'root' && ours.includes('permission denied')
  }
  // A renewal that soon follows the same user's last one is not checked again.
  if (method === 'LeaseKeepAlive' && etcd.includes('permission denied'))
    return earlier.some((one) => one.path === path && one.user === user && one.fields['ID'] === fields['ID'])
  // etcd takes a caller without a login for the user with the empty name.
  if (method === 'UserGet') return user === 'nobody' && fields['name'] === '' && refusesCaller(ours)
  // Earlier versions of etcd check fewer permissions.
  if (!checksLess || user === 'root' || !refusesCaller(ours)) return false
  if (method === 'Txn') return /request_txn|"lease"|prev_kv/.test(JSON.stringify(fields))
  return method === 'Compact' || method.startsWith('Lease')
}
