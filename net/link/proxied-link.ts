/**
 * Encodes and parses the URL with which a gateway proxies a web page's link to a node: `/v1/link?from=ADDRESS`. The
 * rest of the query can only restrict permissions.
 */
import { linkPath } from './endpoint.ts'

/** The gateway's description of a link that it proxies. */
export interface Passed {
  /** The IP address of the page. Anyone can claim one, so nodes trust it only from their gateway. */
  readonly from: string
  /** Nothing may be changed over this link. */
  readonly isReadOnly: boolean
  /** The gateway is publicly reachable, so the link may be used only while authentication is enabled. */
  readonly isPublic: boolean
}

const queryPattern = /^\?from=([0-9a-fA-F.:]{1,45})(&read-only)?(&public)?$/

export function proxiedPath({ from, isReadOnly, isPublic }: Passed): string {
  return `${linkPath}?from=${from}${isReadOnly ? '&read-only' : ''}${isPublic ? '&public' : ''}`
}

/** The inverse of {@link passedPath}; undefined for any other path, also for one with a restriction that this release does not know. */
export function parseProxiedPath(path: string): Passed | undefined {
  const [, from, readOnly, open] = (path.startsWith(linkPath) && queryPattern.exec(path.slice(linkPath.length))) || []
  return from === undefined ? undefined : { from, isReadOnly: readOnly !== undefined, isPublic: open !== undefined }
}
