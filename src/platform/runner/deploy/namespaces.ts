/** Adds, lists and removes namespaces for services, together with each namespace's developer role. */
import { NitroError, isNitroError, isServiceName, prefixEnd } from '../../../../base/index.ts'
import type { Access, PermissionInput } from '../../../api/index.ts'
import { del, keys } from '../../../store/index.ts'
import * as at from '../state/keys.ts'
import type { DeployPorts } from './ports.ts'
import { readPrefix } from './reading.ts'
import { deleteUnusedSources } from './upload.ts'

export const developerRole = (namespace: string): string => `${namespace}/developer`

/**
 * A developer can run any code as a service of the namespace, so the role includes the permissions of its services.
 * Only runners may write progress and reports. Of the runners' endpoints, the role allows only `logs` and `stats`,
 * because `relay` reaches all namespaces.
 */
function developerPermissions(namespace: string): readonly PermissionInput[] {
  const all =
    (access: Access) =>
    (key: string): PermissionInput => ({ access, key, rangeEnd: prefixEnd(key) })
  const own = `\0n${namespace}/`
  const product = `\0n${at.ownNamespace}/`
  const deployed = [at.wantedPrefix, at.allReleasesPrefix, at.sourcesPrefix, at.claimsPrefix, at.removedPrefix]
  const kept = ['settings/', 'streams/', 'records/'].map((part) => own + part)
  const seen = [at.hostsPrefix, at.drainedPrefix, at.placedPrefix(), at.namespacesPrefix, `${product}services/runner/`]
  const single = [at.runsInKey, `${product}calls/runner/logs`, `${product}calls/runner/stats`]
  return [
    all('readwrite')(`${namespace}/`),
    ...[...deployed.map((prefixOf) => prefixOf(namespace)), ...kept].map(all('write')),
    ...[own, ...seen].map(all('read')),
    ...single.map((key): PermissionInput => ({ access: 'read', key })),
  ]
}

function check(namespace: string): void {
  if (isServiceName(`${namespace}/any`) && namespace !== at.ownNamespace) return
  const why =
    namespace === at.ownNamespace ? 'belongs to the product' : 'has other than small letters, digits and dashes'
  throw new NitroError('InvalidArgument', `the namespace "${namespace}" ${why}`)
}

/** Creates a namespace and its developer role. Idempotent. Requires root. */
export async function addNamespace({ client: { auth, store } }: DeployPorts, namespace: string): Promise<void> {
  check(namespace)
  const role = developerRole(namespace)
  await auth.roleAdd(role).catch((error: unknown) => {
    if (!isNitroError(error, 'RoleExists')) throw error
  })
  for (const permission of developerPermissions(namespace)) await auth.roleGrantPermission(role, permission)
  if (namespace !== at.defaultNamespace) await store.putIfAbsent(at.namespacesPrefix + namespace, '')
}

/** In the order of their names, the default one first. */
export async function readNamespaces({ client }: DeployPorts): Promise<readonly string[]> {
  return [...new Set([at.defaultNamespace, ...(await readPrefix(client.store, at.namespacesPrefix)).keys()])]
}

/**
 * Removes a namespace that has no services, and its role. Data that its services stored is kept. Throws `NotFound`,
 * `InvalidArgument`.
 */
export async function removeNamespace({ client: { auth, store } }: DeployPorts, namespace: string): Promise<void> {
  check(namespace)
  if (namespace === at.defaultNamespace)
    throw new NitroError('InvalidArgument', 'the default namespace is always there')
  const { succeeded, results } = await store
    .txn()
    .if(keys({ prefix: at.wantedPrefix(namespace) }).missing(), keys({ prefix: at.reportsPrefix(namespace) }).missing())
    .then(del(at.namespacesPrefix + namespace))
    .commit()
  if (!succeeded) {
    const message = `services still run in ${namespace}: "nitrostate services --namespace ${namespace}" lists what to remove first`
    throw new NitroError('InvalidArgument', message)
  }
  const hadRole = await auth.roleDelete(developerRole(namespace)).then(
    () => true,
    (error: unknown) => (isNitroError(error, 'RoleNotFound') ? false : Promise.reject(error)),
  )
  if (results[0].deleted === 0 && !hadRole) throw new NitroError('NotFound', `there is no namespace ${namespace}`)
  await deleteUnusedSources(store, namespace)
}
