/** Finds the streams of a namespace that the user may read. In this folder, names are without their namespace. */
import { fromLatin1, latin1, text, utf8 } from '../../../../base/index.ts'
import { streamPermissionKey } from '../../../../execution/codec.ts'
import type { Client } from '../../../client/web.ts'
import { fullName, originOf } from '../../service/codec.ts'
import { allowedSpans, readablePrefixes } from '../data/keys.ts'
import { committed } from '../session/current-user.ts'
import type { Rights } from '../session/rights.ts'

export interface Viewer extends Rights {
  readonly client: Pick<Client, 'streams' | 'sync'>
  readonly namespace: string
}

const permissionKey = (viewer: Viewer, name: string): string =>
  streamPermissionKey(latin1(utf8(fullName(viewer, name))))

export function mayUse(viewer: Viewer, operation: 'read' | 'write', name: string): boolean {
  return viewer.may(operation, fromLatin1(permissionKey(viewer, name)))
}

/** What the user may read among the names with a prefix, with the namespace. The permission for a single name does not allow listing it. */
export function readableNames(viewer: Viewer, prefix: string): Record<'prefixes' | 'singles', readonly string[]> {
  const start = permissionKey(viewer, prefix)
  const nameAt = (key: string): string => fullName(viewer, prefix + text(fromLatin1(key.slice(start.length))))
  const singles = allowedSpans(viewer, 'read', start)
    .filter((span) => span.end === `${span.start}\0` && span.start !== permissionKey(viewer, ''))
    .map((span) => nameAt(span.start))
  return { prefixes: readablePrefixes(viewer, start).map(nameAt), singles }
}

/** Returns the names with a prefix, sorted. A cluster has at most 10,000 streams. */
export async function readNames(viewer: Viewer, prefix: string, signal?: AbortSignal): Promise<readonly string[]> {
  const { streams } = viewer.client
  const options = { ...committed, signal }
  const { prefixes, singles } = readableNames(viewer, prefix)
  const names: string[] = []
  for (const readable of prefixes) {
    for await (const { name } of streams.list({ ...options, prefix: readable })) names.push(name)
  }
  for (const single of singles) {
    const status = await streams.status(single, options)
    if (status !== undefined) names.push(status.name)
  }
  return names.map((name) => name.slice(fullName(viewer, '').length)).sort()
}

/**
 * Maps each stream to its groups that have a dead-letter stream. Such a stream has an entry of its own only if its
 * origin has none. `names` is sorted, so an origin comes first.
 */
export function withDeadLetters(names: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const streams = new Map<string, string[]>()
  for (const name of names) {
    const origin = originOf(name)
    const groups = origin && streams.get(origin.stream)
    if (origin && groups) groups.push(origin.group)
    else streams.set(name, [])
  }
  return streams
}

export interface NamePage {
  readonly names: readonly string[]
  /** Where the next page begins; undefined on the last. */
  readonly next: string | undefined
  /** In all pages. */
  readonly count: number
}

export function pageOf(all: Iterable<string>, from: string, rowsMax: number): NamePage {
  const names = [...new Set(all)].sort()
  const rest = names.filter((name) => name >= from)
  return { names: rest.slice(0, rowsMax), next: rest[rowsMax], count: names.length }
}
