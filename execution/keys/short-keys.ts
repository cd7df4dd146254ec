/**
 * Tells which records belong to the short history (`short-history.ts`): those under certain prefixes, and the notices that
 * queues emit for their workers.
 */
import { latin1, prefixEnd } from '../../base/index.ts'
import type { Bounds } from '../format/bounds.ts'
import { mayCoverStreamKeys, streamOfPermissionKey } from '../format/permission-key.ts'
import { isProductAt, queueTag } from '../format/reserved.ts'

/** A prefix of keys with a short history, as latin1. */
export interface ShortPrefix {
  readonly prefix: string
  /** No change under the prefix was dropped from this revision on. It does not rise while these keys are idle. */
  compactRevision: number
}

/** Finds the prefix for a record with the key in `bytes[start, end)`. Notices belong to the prefix of queues. */
export function shortPrefixOf(
  prefixes: readonly ShortPrefix[],
  bytes: Uint8Array,
  start: number,
  end: number,
  isEmitted: boolean,
): ShortPrefix | undefined {
  for (const one of prefixes) if (startsWith(bytes, start, end, one.prefix)) return one
  const isNotice =
    isEmitted && isProductAt(bytes, start, end) && streamOfPermissionKey(latin1(bytes, start, end)) !== undefined
  return isNotice ? prefixes.find(({ prefix }) => prefix === queueTag) : undefined
}

/** Whether a reader of this range can see records that belong to the prefix. */
export function covers([start, stop]: Bounds, seesEmitted: boolean, { prefix }: ShortPrefix): boolean {
  if (seesEmitted && prefix === queueTag && mayCoverStreamKeys(start, stop)) return true
  return (stop === undefined || stop > prefix) && start < (prefixEnd(prefix) as string)
}

function startsWith(bytes: Uint8Array, start: number, end: number, prefix: string): boolean {
  if (end - start < prefix.length) return false
  for (let at = 0; at < prefix.length; at++) if (bytes[start + at] !== prefix.charCodeAt(at)) return false
  return true
}
