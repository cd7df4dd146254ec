/**
 * Maps permissions to call services onto key permissions. Calling an endpoint requires read access to the key `\0n`
 * NAMESPACE `/calls/SERVICE/ENDPOINT`, under which nothing is stored. Users write `NAMESPACE/SERVICE/ENDPOINT`, or
 * leave off the end to cover a whole service or namespace.
 */
import { NitroError, fromLatin1, keyTags, latin1, prefixEnd, text } from '../../../../base/index.ts'
import type { Access } from '../../../api/index.ts'
import { endpointName, serviceName } from '../definition/names.ts'

const tag = `\0${keyTags.product}`
const calls = '/calls/'
const entries = '/services/'

/** A call permission in the form that `auth` accepts. */
export interface CallPermission {
  readonly access: Access & 'read'
  readonly key: Uint8Array
  /** Absent for one endpoint. */
  readonly rangeEnd?: Uint8Array
}

/** The key whose readers may call an endpoint. Names are canonical. */
export function callKey(namespace: string, service: string, endpoint: string): string {
  return `${tag}${namespace}${calls}${service}/${endpoint}`
}

/**
 * The permission to call one endpoint (`shop/billing/refund`), all of a service (`shop/billing`), or all services of a namespace (`shop`),
 * in the form that `auth` takes. Throws `InvalidArgument`.
 */
export function callPermission(what: string): CallPermission {
  const [namespace = '', service, endpoint, ...more] = what.split('/')
  if (more.length > 0) {
    const message = `"${what}" names no calls: write NAMESPACE/SERVICE, or NAMESPACE/SERVICE/ENDPOINT, as in shop/billing/refund`
    throw new NitroError('InvalidArgument', message)
  }
  let key = `${tag}${serviceName(namespace)}${calls}`
  if (service !== undefined) key += `${serviceName(service)}/`
  if (service !== undefined && endpoint !== undefined) {
    key += endpointName(serviceName(service), endpoint)
    return { access: 'read', key: fromLatin1(key) }
  }
  return { access: 'read', key: fromLatin1(key), rangeEnd: fromLatin1(prefixEnd(key) as string) }
}

/** Returns the permission to read the registry entries of the services in `what`. */
export function discoveryPermission(what: string): Required<CallPermission> {
  const [namespace = '', service] = what.split('/')
  const all = `${tag}${serviceName(namespace)}${entries}`
  const key = service === undefined ? all : `${all}${serviceName(service)}/`
  return { access: 'read', key: fromLatin1(key), rangeEnd: fromLatin1(prefixEnd(key) as string) }
}

/** The inverse of {@link callPermission}; undefined for a permission of other keys. */
export function callTargetOf(key: Uint8Array, rangeEnd: Uint8Array | undefined): string | undefined {
  const start = latin1(key)
  const at = start.indexOf(calls)
  if (!start.startsWith(tag) || at < 0) return undefined
  const namespace = text(key.subarray(tag.length, at))
  const what = `${namespace}/${text(key.subarray(at + calls.length))}`.replace(/\/$/, '')
  try {
    const same = callPermission(what)
    const isSame = latin1(same.key) === start && latin1(same.rangeEnd ?? noEnd) === latin1(rangeEnd ?? noEnd)
    return isSame ? what : undefined
  } catch {
    return undefined
  }
}

const noEnd = new Uint8Array()
