/**
 * Implements the `nitrostate service stream` commands: reading events, listing consumer groups, retrying and discarding
 * dead letters, and setting retention. Events are read as raw bytes, so even an undecodable event is shown.
 */
import { NitroError, flagNumbers, isNitroError, text } from '../../base/index.ts'
import { retriedFor } from '../../execution/index.ts'
import type { StreamEvent, StreamSettings, StreamStatus } from '../api/index.ts'
import {
  deadLettersName,
  discardDeadLetters,
  droppedDeadLetters,
  originOf,
  pendingDeadLetters,
  retryDeadLetters,
} from '../platform/service/codec.ts'
import { decodeMsgpack, groupName, json, streamName } from '../platform/service/tools.ts'
import type { AppScope } from './app.ts'
import { bytesMember } from './bytes-text.ts'
import type { Row } from './output.ts'

/** Which events are printed. */
export interface ReadFlags {
  readonly from?: 'earliest' | 'latest' | number | Date
  readonly limit?: number
  readonly follow?: true
}

/** Which dead letters are retried or discarded, and for whom. */
export interface LetterFlags {
  readonly letter?: number
  readonly allGroups?: true
}

/** In bytes and milliseconds. */
export interface Retention {
  readonly partitions?: number
  readonly retainSize?: number
  readonly retainTime?: number
}

const waitMs = 10_000

const fullName = ({ namespace }: AppScope, name: string): string => `${namespace}/${streamName(name)}`

/** Throws `NotFound`. */
async function statusOf(scope: AppScope, name: string): Promise<StreamStatus> {
  const status = await scope.client.streams.status(fullName(scope, name), { timeoutMs: scope.timeoutMs })
  if (status !== undefined) return status
  throw new NitroError('NotFound', `the namespace ${scope.namespace} has no stream ${name}`)
}

/** Removes a stream, or only one of its groups. Throws `NotFound`. */
export async function removeStream(scope: AppScope, name: string, group: string | undefined): Promise<void> {
  const { client, timeoutMs } = scope
  const status = await statusOf(scope, name)
  if (group === undefined) await client.streams.remove(status.name, { timeoutMs })
  else if (!(await client.streams.remove(status.name, { group, timeoutMs })))
    throw new NitroError('NotFound', `the stream ${name} has no group ${group}`)
}

/** Returns the other namespaces that have streams, the largest first, as far as the user may list them. */
export async function otherNamespaces({ client, namespace, timeoutMs }: AppScope): Promise<string[]> {
  const sizes = new Map<string, number>()
  try {
    for await (const { name, bytes } of client.streams.list({ timeoutMs })) {
      const owner = /^([^/]+)\//.exec(name)?.[1]
      if (owner !== undefined && owner !== namespace) sizes.set(owner, (sizes.get(owner) ?? 0) + bytes)
    }
  } catch (error) {
    if (!isNitroError(error)) throw error
  }
  return [...sizes].sort(([, a], [, b]) => b - a).map(([owner]) => owner)
}

/** Yields the events before the sequence number `end`. If `end` is Infinity, it waits for new events. */
async function* readEvents(
  { client, timeoutMs }: AppScope,
  { name, number }: Pick<StreamStatus, 'name' | 'number'>,
  { from, end, signal }: { readonly from: number | Date; readonly end: number; readonly signal?: AbortSignal },
): AsyncIterable<StreamEvent> {
  const wait = end === Infinity ? waitMs : 0
  while (typeof from !== 'number' || from < end) {
    const page = await client.streams.read(name, { from, number, waitMs: wait, timeoutMs: timeoutMs + wait, signal })
    yield* page.events.filter(({ sequence }) => sequence < end)
    number = page.number
    // A start time stays the cursor until the stream has reached that time.
    if (typeof from === 'number') from = Math.max(from, page.upTo)
    else if (page.events.length > 0 || page.upTo < page.next) from = page.upTo
    else if (wait === 0) return
  }
}

/** Events as JSON values; with the output `value`, only their values. Without `from`, settled dead letters are left out. */
export async function* eventsOf(
  scope: AppScope,
  name: string,
  { from, limit = Infinity, follow }: ReadFlags,
  signal: AbortSignal,
): AsyncIterable<unknown> {
  const status = await statusOf(scope, name).catch((error: unknown) => {
    if (follow === true && isNitroError(error, 'NotFound')) return { name: fullName(scope, name), number: 0, next: 1 }
    throw error
  })
  const pending =
    from === undefined && originOf(name) !== undefined
      ? await pendingDeadLetters(scope.client.streams, status.name, { timeoutMs: scope.timeoutMs })
      : undefined
  const first = from === 'earliest' ? 1 : from === 'latest' ? status.next : (from ?? pending?.first ?? 1)
  let count = 0
  for await (const event of readEvents(scope, status, {
    from: first,
    end: follow === true ? Infinity : status.next,
    signal,
  })) {
    const { sequence, atMs, key, burial } = event
    if (pending?.settled.has(sequence) === true) continue
    const value = valueOf(event)
    const at = new Date(atMs).toISOString()
    yield scope.output === 'value'
      ? value
      : { sequence, at, ...(key && bytesMember('key', key)), ...value, burial, retriedFor: retriedFor(event) }
    if (++count === limit) return
  }
}

function valueOf({ value }: StreamEvent): Readonly<Record<string, unknown>> {
  try {
    return { value: JSON.parse(text(json.encode(decodeMsgpack(value), { service: '', endpoint: '', side: 'output' }))) }
  } catch {
    return bytesMember('value', value)
  }
}

export async function groupsOf(scope: AppScope, name: string): Promise<readonly Row[]> {
  const { app, timeoutMs } = scope
  await statusOf(scope, name)
  const rows: Row[] = []
  for (const { name: group, position, lag } of (await app.stream(name).status({ timeoutMs })).groups) {
    // A dead-letter stream can exist only for group names that apps may use.
    const dead = /^[\w-]{1,63}$/.test(group)
      ? await pendingDeadLetters(scope.client.streams, fullName(scope, deadLettersName(name, group)), { timeoutMs })
      : undefined
    rows.push({ group, position, lag, deadLetters: dead?.count })
  }
  return rows
}

/** Retries or discards dead letters of a group. Counts them, and those that retention has dropped. Throws `NotFound`. */
export async function settle(
  scope: AppScope,
  action: 'retry' | 'discard',
  name: string,
  group: string,
  { letter, allGroups }: LetterFlags,
): Promise<{ readonly count: number; readonly dropped: number }> {
  const { client, timeoutMs } = scope
  const stream = fullName(scope, name)
  const dead = await client.streams.status(deadLettersName(stream, groupName(group)), { timeoutMs })
  if (dead === undefined && !(await statusOf(scope, name)).groups.some((one) => one.name === group))
    throw new NitroError('NotFound', `the stream ${name} has no group ${group}`)
  if (action === 'retry') {
    const others = (await statusOf(scope, name)).groups.map((one) => one.name).filter((one) => one !== group)
    if (dead !== undefined && letter === undefined && allGroups !== true) await checkNoOlderConsumers(scope, others)
  }
  const how = action === 'retry' ? retryDeadLetters : discardDeadLetters
  const choice = { stream, group, which: letter ?? 'all', isForAll: allGroups === true } as const
  const count = dead === undefined ? 0 : await how(client, choice, { timeoutMs })
  if (count === 0 && letter !== undefined)
    throw new NitroError('NotFound', `no dead letter ${letter} of the group ${group} waits`)
  return { count, dropped: dead === undefined ? 0 : droppedDeadLetters(dead) }
}

/** Consumers of release 0.5.0 take every retried event for their own. Throws `InvalidArgument` while the upgrade is not finished. */
async function checkNoOlderConsumers({ client, timeoutMs }: AppScope, groups: readonly string[]): Promise<void> {
  if (groups.length === 0) return
  const { active } = await client.admin.status({ timeoutMs })
  if (active.includes(`flag ${flagNumbers.safeDefaults}`)) return
  const remedy = 'update their apps and run "nitrostate member finish-upgrade", or accept that with --all-groups'
  throw new NitroError(
    'InvalidArgument',
    `other groups may get the events a second time: ${groups.join(', ')}; ${remedy}`,
  )
}

/** Applies and returns a stream's settings. If none are given, it only reads them and does not create the stream. */
export async function setStream(
  scope: AppScope,
  name: string,
  { partitions, retainSize, retainTime }: Retention,
): Promise<StreamSettings> {
  const { client, timeoutMs } = scope
  const wanted = {
    ...(partitions === undefined ? {} : { partitions }),
    ...(retainSize === undefined ? {} : { retainBytes: retainSize }),
    ...(retainTime === undefined ? {} : { retainMs: retainTime }),
  }
  // This call gives a clear error for an attempt to change the number of partitions.
  await scope.app.stream(name, wanted).status({ timeoutMs })
  const settings =
    Object.keys(wanted).length === 0
      ? await statusOf(scope, name)
      : await client.streams.set(fullName(scope, name), wanted, { timeoutMs })
  return { partitions: settings.partitions, retainBytes: settings.retainBytes, retainMs: settings.retainMs }
}
