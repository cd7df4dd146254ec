/**
 * Maps locks, streams and programs to the keys on which their permissions are checked. A lock, election or other
 * resource of the sync program maps to `namespace/name`, or to `name` without a namespace. Streams and programs map to
 * reserved keys that contain their names. All keys are latin1.
 */
import { fromLatin1, keyTags, latin1, prefixEnd } from '../../base/index.ts'
import { isReserved } from './reserved.ts'
import { entryName, cellName, resourceName } from './sync-key.ts'
import type { SyncResource } from './sync-key.ts'

const productTag = `\0${keyTags.product}`
const programTag = `\0${keyTags.program}`
const tagLength = 2

/** The permission key of a resource. */
export function resourcePermissionKey({ namespace, name }: Pick<SyncResource, 'namespace' | 'name'>): string {
  return namespacePrefix(namespace) + latin1(name)
}

/** The prefix of the permission keys of all resources in a namespace. */
export function namespacePrefix(namespace: Uint8Array): string {
  return namespace.length === 0 ? '' : `${latin1(namespace)}/`
}

/** The permission key of a stream. `name` is latin1 and includes the namespace. */
export function streamPermissionKey(name: string): string {
  const slash = name.indexOf('/')
  return `${productTag}${name.slice(0, slash)}/streams/${name.slice(slash + 1)}`
}

/** Whether a range can hold the permission key of a stream or queue. */
export function mayCoverStreamKeys(start: string, stop: string | undefined): boolean {
  const namespace = start.startsWith(productTag) ? start.slice(0, start.indexOf('/') + 1) : ''
  const isInNamespace = namespace !== '' && stop !== undefined && stop <= (prefixEnd(namespace) as string)
  const prefix = isInNamespace ? `${namespace}streams/` : productTag
  return start < (prefixEnd(prefix) as string) && (stop === undefined || stop > prefix)
}

/** The inverse of {@link streamPermissionKey}; undefined for a key that stands for no stream. */
export function streamOfPermissionKey(key: string): string | undefined {
  if (!key.startsWith(productTag)) return undefined
  const [namespace, kind, ...name] = key.slice(tagLength).split('/')
  return kind === 'streams' && name.length > 0 ? [namespace, ...name].join('/') : undefined
}

/** The prefix of the permission keys of all streams whose names begin with `prefix`. */
export function streamsPermissionPrefix(prefix: string): string {
  return prefix.includes('/') ? streamPermissionKey(prefix) : productTag + prefix
}

/** The permission key of a user program. */
export function programPermissionKey(program: string): string {
  return programTag + program
}

/**
 * The permission key for a range of reserved keys, if the whole range belongs to one resource: all its entries, one
 * entry, or its cell.
 */
export function reservedPermissionKey(start: string, end: string | undefined): string | undefined {
  if (!isReserved(start) || end === undefined) return undefined
  const resource = resourceAt(start)
  if (resource === undefined) return undefined
  const name = resourceName(resource)
  const entries = entryName(name, 0).slice(0, -8)
  const cell = cellName(name)
  const isInEntries = start.startsWith(entries) && end <= (prefixEnd(entries) ?? entries)
  const isCell = start === cell && end <= `${cell}\0`
  return isInEntries || isCell ? resourcePermissionKey(resource) : undefined
}

/** Parses the kind, namespace and name of a resource that follow the tag of a reserved key. */
function resourceAt(key: string): SyncResource | undefined {
  const kind = key.charCodeAt(tagLength)
  const namespace = textAt(key, tagLength + 1)
  if (Number.isNaN(kind) || namespace === undefined) return undefined
  const name = textAt(key, tagLength + 3 + namespace.length)
  return name === undefined ? undefined : { kind, namespace: fromLatin1(namespace), name: fromLatin1(name) }
}

function textAt(key: string, at: number): string | undefined {
  const from = at + 2
  if (key.length < from) return undefined
  const end = from + key.charCodeAt(at) * 0x100 + key.charCodeAt(at + 1)
  return end <= key.length ? key.slice(from, end) : undefined
}
