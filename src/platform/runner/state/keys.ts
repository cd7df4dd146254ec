/**
 * The key layout of the deployment state: desired states, releases, sources, placements, reports and hosts. Names that
 * end in `Prefix` give the prefix of a key range.
 */
import type { InstanceId, ServiceId } from './model.ts'

/** The namespace of the product's own services. */
export const ownNamespace = 'nitro'
/** The namespace that exists without being added. */
export const defaultNamespace = 'default'

const of = (namespace: string): string => `\0n${namespace}/`
const own = of(ownNamespace)

export const wantedPrefix = (namespace: string): string => `${of(namespace)}apps/`
export const wantedKey = ({ namespace, name }: ServiceId): string => wantedPrefix(namespace) + name

export const allReleasesPrefix = (namespace: string): string => `${of(namespace)}releases/`
export const releasesPrefix = ({ namespace, name }: ServiceId): string => `${allReleasesPrefix(namespace)}${name}/`
export const releaseKey = (service: ServiceId, release: number): string => releasesPrefix(service) + release

export const sourcesPrefix = (namespace: string): string => `${of(namespace)}source/`
export const sourcePrefix = (namespace: string, hash: string): string => `${sourcesPrefix(namespace)}${hash}/`
export const pieceKey = (namespace: string, hash: string, piece: number): string =>
  sourcePrefix(namespace, hash) + piece
/** Has one leased key for each upload in progress. */
export const claimsPrefix = (namespace: string, hash?: string): string =>
  `${of(namespace)}uploads/${hash === undefined ? '' : `${hash}/`}`

export const removedPrefix = (namespace: string): string => `${of(namespace)}removed/`
/**
 * Stores the last release number of a removed service. Numbering continues from there, so that a host that was offline
 * does not mistake its old code for a new release.
 */
export const removedKey = ({ namespace, name }: ServiceId): string => removedPrefix(namespace) + name

export const progressPrefix = (namespace: string): string => `${of(namespace)}progress/`
export const progressKey = ({ namespace, name }: ServiceId): string => progressPrefix(namespace) + name

export const reportsPrefix = (namespace: string, name?: string): string =>
  `${of(namespace)}reports/${name === undefined ? '' : `${name}/`}`
/** Includes the host, because a lost host can return while the same instance number runs elsewhere. */
export const reportKey = ({ namespace, name, instance, host }: InstanceId): string =>
  `${reportsPrefix(namespace, name)}${instance}/${host}`

/** Holds no value. Read permission on this key grants access to the service's log. */
export const logsKey = ({ namespace, name }: ServiceId): string => `${of(namespace)}logs/${name}`

/** A key for each namespace besides the default one, so that the planner need not look through all keys. */
export const namespacesPrefix = `${own}namespaces/`
export const hostsPrefix = `${own}hosts/`
/** Has one key for each drained host. The key outlives the runner. */
export const drainedPrefix = `${own}drained/`
/** The id of the cluster in which services may run. A restored backup has another, and starts nothing. */
export const runsInKey = `${own}runs-in`
/** Whether services may run in a cluster, given the text of {@link runsInKey}. The planner writes the key where it is missing. */
export const mayRunIn = (clusterId: string, runsIn: string | undefined): boolean => (runsIn ?? clusterId) === clusterId
/** The name of the planner's election. It is in the `nitro` key range, so that only runners may campaign. */
export const plannerElection = `${own}planner`

export const placedPrefix = (host?: string): string => `${own}placed/${host === undefined ? '' : `${host}/`}`
export const placedKey = ({ namespace, name, instance, host }: InstanceId): string =>
  `${placedPrefix(host)}${namespace}/${name}/${instance}`

/** The instance that a key of {@link placedKey} names; undefined for other keys. */
export function placedAt(key: string): InstanceId | undefined {
  const [, host = '', namespace = '', name = '', instance] =
    /^\0nnitro\/placed\/([^/]+)\/([^/]+)\/([^/]+)\/([1-9]\d{0,8})$/.exec(key) ?? []
  return instance === undefined ? undefined : { namespace, name, instance: Number(instance), host }
}

/** The instance that a key of {@link reportKey} names; undefined for other keys. */
export function reportedAt(key: string): InstanceId | undefined {
  const [, namespace = '', name = '', instance, host = ''] =
    /^\0n([^/]+)\/reports\/([^/]+)\/([1-9]\d{0,8})\/([^/]+)$/.exec(key) ?? []
  return instance === undefined ? undefined : { namespace, name, instance: Number(instance), host }
}
