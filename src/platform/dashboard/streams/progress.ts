/** Reads how far the groups of streams are, and how many dead letters they have, a page at a time. */
import { text } from '../../../../base/index.ts'
import type { EventStreams, ReadOptions, StreamPlace, StreamStatus } from '../../../api/index.ts'
import {
  assignmentName,
  assignmentsPrefix,
  deadLettersName,
  fullName,
  pendingDeadLetters,
  positionOf,
} from '../../service/codec.ts'
import { committed } from '../session/current-user.ts'
import { mayUse, pageOf, readNames, withDeadLetters } from './listing.ts'
import type { NamePage, Viewer } from './listing.ts'

export interface PageRequest {
  /** The `next` of the page before, or empty. */
  readonly from: string
  readonly rowsMax: number
  readonly signal?: AbortSignal
}

export interface StreamRow {
  readonly name: string
  readonly status: StreamStatus
  /** That of the slowest group; undefined without groups. */
  readonly lag: number | undefined
  /** Those that wait; undefined if the user may not read those of every group. */
  readonly deadLetters: number | undefined
}

async function countDeadLetters(
  viewer: Viewer,
  name: string,
  groups: readonly string[],
  signal?: AbortSignal,
): Promise<number> {
  let count = 0
  for (const group of groups) {
    const dead = fullName(viewer, deadLettersName(name, group))
    count += (await pendingDeadLetters(viewer.client.streams, dead, { ...committed, signal })).count
  }
  return count
}

/** The lowest offset of any group in each partition. */
function slowestPlaces({ groups, partitions }: StreamStatus): readonly StreamPlace[] {
  const lowest = (partition: number): number => Math.min(...groups.map(({ places }) => places[partition]?.next ?? 1))
  return Array.from({ length: partitions }, (_, partition) => ({ next: lowest(partition), attempts: 0 }))
}

export async function readStreams(
  viewer: Viewer,
  prefix: string,
  { from, rowsMax, signal }: PageRequest,
): Promise<NamePage & { readonly rows: readonly StreamRow[] }> {
  const { streams } = viewer.client
  const options = { ...committed, signal }
  const all = withDeadLetters(await readNames(viewer, prefix, signal))
  const page = pageOf(all.keys(), from, rowsMax)
  const rowOf = async (name: string): Promise<StreamRow[]> => {
    const status = await streams.status(fullName(viewer, name), options)
    if (status === undefined) return []
    const { groups, next } = status
    const lag =
      groups.length === 0 ? undefined : next - (await positionOf(streams, status, slowestPlaces(status), options))
    const seesAll = groups.every((group) => mayUse(viewer, 'read', deadLettersName(name, group.name)))
    const deadLetters = seesAll ? await countDeadLetters(viewer, name, all.get(name) ?? [], signal) : undefined
    return [{ name, status, lag, deadLetters }]
  }
  return { ...page, rows: (await Promise.all(page.names.map(rowOf))).flat() }
}

export interface UnhandledEvent {
  readonly sequence: number
  /** When it was appended, in milliseconds since 1970. */
  readonly at: number
  readonly attempts: number
}

/** Returns the event at a group's position; undefined if the group has handled all. */
export async function readUnhandled(
  streams: EventStreams,
  { name, next }: StreamStatus,
  { group, position }: { readonly group: string; readonly position: number },
  options: ReadOptions,
): Promise<UnhandledEvent | undefined> {
  if (position >= next) return undefined
  const [event] = (await streams.read(name, { ...options, from: position, maxBytes: 1 })).events
  if (event === undefined) return undefined
  const { keys, ...place } = await streams.waitingKeys(name, group, event.partition, options)
  const reached = [place, ...keys].filter((one) => one.next <= event.sequence)
  return { sequence: event.sequence, at: event.atMs, attempts: Math.max(0, ...reached.map((one) => one.attempts)) }
}

export interface GroupRow {
  readonly name: string
  /** The oldest event that the group has not handled; undefined if the group is removed, and has left dead letters. */
  readonly position: number | undefined
  /** How often that event has been tried, if at all. */
  readonly attempts: number | undefined
  /** This and the next are undefined if the user may not read them. */
  readonly consumers: number | undefined
  readonly deadLetters: number | undefined
  /** The counted dead letters are before this sequence. Undefined if there are none. */
  readonly lettersEnd: number | undefined
}

export interface StreamView {
  readonly status: StreamStatus
  readonly groups: NamePage & { readonly rows: readonly GroupRow[] }
  /** Those of all pages. */
  readonly groupNames: readonly string[]
}

/** The number of consumers by the name of their assignment. */
async function readConsumers(
  { client, namespace, may }: Viewer,
  name: string,
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, number> | undefined> {
  const prefix = assignmentsPrefix(name)
  if (!may('read', { prefix: `${namespace}/${prefix}` })) return undefined
  const held = await client.sync.list({ ...committed, kind: 'assign', namespace, prefix, signal })
  return new Map(held.filter(({ item }) => item === undefined).map((one) => [text(one.name), one.holding]))
}

/** Returns undefined if there is no such stream. */
export async function readStream(
  viewer: Viewer,
  name: string,
  { from, rowsMax, signal }: PageRequest,
): Promise<StreamView | undefined> {
  const { streams } = viewer.client
  const options = { ...committed, signal }
  const [status, deadNames, consumers] = await Promise.all([
    streams.status(fullName(viewer, name), options),
    readNames(viewer, deadLettersName(name, ''), signal),
    readConsumers(viewer, name, signal),
  ])
  if (status === undefined) return undefined
  const failed = withDeadLetters([name, ...deadNames]).get(name) ?? []
  const groupNames = [...status.groups.map((one) => one.name), ...failed]
  const page = pageOf(groupNames, from, rowsMax)
  const rowOf = async (group: string): Promise<GroupRow> => {
    const places = status.groups.find((one) => one.name === group)?.places
    const dead = fullName(viewer, deadLettersName(name, group))
    const { count = 0, next } = failed.includes(group) ? await pendingDeadLetters(streams, dead, options) : {}
    const position = places && (await positionOf(streams, status, places, options))
    const oldest =
      position === undefined ? undefined : await readUnhandled(streams, status, { group, position }, options)
    return {
      name: group,
      lettersEnd: count > 0 ? next : undefined,
      position,
      attempts: oldest?.attempts || undefined,
      consumers: consumers && (consumers.get(assignmentName(name, group, status.number)) ?? 0),
      deadLetters: mayUse(viewer, 'read', deadLettersName(name, group)) ? count : undefined,
    }
  }
  return { status, groupNames, groups: { ...page, rows: await Promise.all(page.names.map(rowOf)) } }
}
