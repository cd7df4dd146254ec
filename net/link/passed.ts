/**
 * Links that a gateway passes on for web pages. It asks for them at `/v1/link?from=ADDRESS`, and the rest of the query can only take rights
 * away. A node from before this answers 404, so none takes a page for the gateway.
 */
import { linkPath } from './endpoint.ts'

/** What is said of a link that is passed on. */
export interface Passed {
  /** The IP address of the page. Anybody can say so; nodes believe their gateway alone. */
  readonly from: string
  /** Nothing may be changed over this link. */
  readonly isReadOnly: boolean
  /** Strangers can reach the gateway, so the link is good only while permissions are in force. */
  readonly isPublic: boolean
}

const asked = /^\?from=([0-9a-fA-F.:]{1,45})(&read-only)?(&public)?$/

export function passedPath({ from, isReadOnly, isPublic }: Passed): string {
  return `${linkPath}?from=${from}${isReadOnly ? '&read-only' : ''}${isPublic ? '&public' : ''}`
}

/** The inverse of {@link passedPath}; undefined for any other path, also for one with a restriction that this release does not know. */
export function readPassed(path: string): Passed | undefined {
  const [, from, readOnly, open] = (path.startsWith(linkPath) && asked.exec(path.slice(linkPath.length))) || []
  return from === undefined ? undefined : { from, isReadOnly: readOnly !== undefined, isPublic: open !== undefined }
}
