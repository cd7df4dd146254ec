/** Reads the state of all services, queues, streams and scheduled jobs that a user may see, in every namespace. */
import { fromLatin1, text, withoutUndefined } from '../../../../base/index.ts'
import { bullmqKeyPrefix } from '../../../../execution/codec.ts'
import type { JobStatus } from '../../../api/index.ts'
import { QueueKeys, jobOf, metaField } from '../../../bullmq/program/codec.ts'
import type { Header, JobRow } from '../../../bullmq/program/codec.ts'
import type { Client } from '../../../client/web.ts'
import { namespacesPrefix, progressPrefix, reportsPrefix, wantedPrefix } from '../../runner/codec.ts'
import { readServices } from '../../runner/deploy/index.ts'
import type { ServiceState } from '../../runner/deploy/index.ts'
import { fromStored, fullName, listQueues, originOf, pendingDeadLetters, positionOf } from '../../service/codec.ts'
import type { QueueStatus, StoredJob } from '../../service/codec.ts'
import { readFolders } from '../data/folders.ts'
import { requestsOf } from '../data/held.ts'
import { allowedSpans, readablePrefixes } from '../data/keys.ts'
import { inspectorOf, readQueueNames } from '../queues/listing.ts'
import { committed } from '../session/current-user.ts'
import { namespacesFor } from '../data/namespaces.ts'
import type { Rights } from '../session/rights.ts'
import { readNames } from '../streams/listing.ts'
import { readUnhandled } from '../streams/progress.ts'
import type { UnhandledEvent } from '../streams/progress.ts'

export interface Surveyor extends Rights {
  readonly client: Pick<Client, 'engine' | 'store' | 'streams' | 'sync'>
}

export interface Survey<T> {
  readonly found: readonly T[]
  /** The first error, if a part could not be read. `found` has the other parts. */
  readonly error: unknown
  /** Roughly how many reads it took, where ten listed things count as one. */
  readonly cost: number
}

export interface NamedInNamespace {
  /** Empty for a name without one, which only the engine's own API can make. */
  readonly namespace: string
  readonly name: string
}

export interface NamespacedQueue extends NamedInNamespace, QueueStatus {
  /** Among the delayed jobs that are due next, the one that has failed most often, if any has. */
  readonly retried: Pick<StoredJob, 'id' | 'attempts' | 'reason'> | undefined
}

/** A group with its oldest unhandled event. `name` is that of the stream. */
export interface LaggingGroup extends NamedInNamespace, UnhandledEvent {
  readonly group: string
}

/** `name` is that of the stream. */
export interface DeadLetters extends NamedInNamespace {
  readonly group: string
  readonly count: number
}

export interface BullmqQueue {
  /** With BullMQ's prefix, as in `bull:mails`. */
  readonly name: string
  readonly failed: number
  /** Why the newest failed job has failed. */
  readonly reason: string | undefined
  readonly isPaused: boolean
}

const readsAtOnce = 16
const listedPerRead = 10
const delayedJobsRead = 5

/** A failed read does not hide what the others find. */
async function readEach<Item, T>(
  items: readonly Item[],
  read: (item: Item) => Promise<readonly T[]>,
  signal?: AbortSignal,
): Promise<Survey<T>> {
  const results: PromiseSettledResult<readonly T[]>[] = []
  for (let at = 0; at < items.length; at += readsAtOnce) {
    signal?.throwIfAborted()
    results.push(...(await Promise.allSettled(items.slice(at, at + readsAtOnce).map(async (item) => read(item)))))
  }
  const found = results.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  const error: unknown = results.find((one) => one.status === 'rejected')?.reason
  return { found, error, cost: items.length + found.length / listedPerRead }
}

/** Runners start services only in `default` and in the namespaces that were added. */
async function readNamespaces(viewer: Surveyor, signal?: AbortSignal): Promise<readonly string[]> {
  const added: string[] = []
  if (viewer.may('read', { prefix: namespacesPrefix })) {
    for await (const entry of viewer.client.store.entries({ prefix: namespacesPrefix, ...committed, signal }))
      added.push(entry.keyText().slice(namespacesPrefix.length))
  }
  return namespacesFor(viewer, 'default', added)
}

/** Only root may list all names at once. For other users, `list` is asked in each of their namespaces. */
async function readOwnNames(
  viewer: Surveyor,
  list: (
    within: Surveyor & { readonly namespace: string },
    prefix: string,
    signal?: AbortSignal,
  ) => Promise<readonly string[]>,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const names: string[] = []
  for (const namespace of await readNamespaces(viewer, signal))
    for (const name of await list({ ...viewer, namespace }, '', signal)) names.push(fullName({ namespace }, name))
  return names
}

function split(name: string): NamedInNamespace {
  const slash = name.indexOf('/')
  return { namespace: name.slice(0, Math.max(0, slash)), name: name.slice(slash + 1) }
}

export async function surveyServices(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<ServiceState>> {
  const { store } = viewer.client
  const options = { ...committed, signal }
  const isReadable = (namespace: string): boolean =>
    [wantedPrefix, progressPrefix, reportsPrefix].every((of) => viewer.may('read', { prefix: of(namespace) }))
  const read = async (namespace: string): Promise<readonly ServiceState[]> => {
    const { count } = await store.range({ prefix: wantedPrefix(namespace), countOnly: true, ...options })
    return count === 0 ? [] : readServices(store, namespace, options)
  }
  const survey = await readEach((await readNamespaces(viewer, signal)).filter(isReadable), read, signal)
  // A namespace with services takes three more reads, and each instance has a report.
  const used = new Set(survey.found.map(({ namespace }) => namespace))
  const reports = survey.found.reduce((sum, { instances }) => sum + instances.length, 0)
  return { ...survey, cost: survey.cost + 3 * used.size + reports / listedPerRead }
}

export async function surveyQueues(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<NamespacedQueue>> {
  const names = viewer.isRoot
    ? (await listQueues(viewer.client.engine, '', { ...committed, signal })).map(fromStored)
    : await readOwnNames(viewer, readQueueNames, signal)
  const read = async ({ namespace, name }: NamedInNamespace): Promise<readonly NamespacedQueue[]> => {
    const queue = inspectorOf({ ...viewer, namespace }, name)
    const status = await queue.status({ signal })
    const jobs = status.delayed === 0 ? [] : (await queue.jobs('delayed', { limit: delayedJobsRead, signal })).jobs
    const [retried] = jobs.filter(({ attempts }) => attempts > 0).sort((one, other) => other.attempts - one.attempts)
    return [{ ...status, namespace, name, retried }]
  }
  const survey = await readEach(names.map(split), read, signal)
  return { ...survey, cost: survey.cost + survey.found.filter(({ delayed }) => delayed > 0).length }
}

export async function surveyGroups(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<LaggingGroup>> {
  const { streams } = viewer.client
  const options = { ...committed, signal }
  const listed = viewer.isRoot
    ? []
    : (await readOwnNames(viewer, readNames, signal)).map((name) => ({ name, groups: 1 }))
  if (viewer.isRoot) for await (const one of streams.list(options)) listed.push(one)
  let reads = listed.length / listedPerRead
  const read = async ({ name }: { readonly name: string }): Promise<readonly LaggingGroup[]> => {
    const status = await streams.status(name, options)
    if (status === undefined) return []
    const lagging: LaggingGroup[] = []
    for (const { name: group, places } of status.groups) {
      const position = await positionOf(streams, status, places, options)
      const event = await readUnhandled(streams, status, { group, position }, options)
      if (event !== undefined) lagging.push({ ...split(name), group, ...event })
      reads += new Set(places.map(({ next }) => next)).size + (event === undefined ? 0 : 2)
    }
    return lagging
  }
  const consumed = listed.filter(({ name, groups }) => groups > 0 && originOf(name) === undefined)
  const survey = await readEach(consumed, read, signal)
  return { ...survey, cost: survey.cost + reads }
}

/** Asks only about the streams of dead letters, which exist once a group has given up an event. */
export async function surveyDeadLetters(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<DeadLetters>> {
  const { streams } = viewer.client
  const options = { ...committed, signal }
  const names = viewer.isRoot ? [] : [...(await readOwnNames(viewer, readNames, signal))]
  if (viewer.isRoot) for await (const { name } of streams.list(options)) names.push(name)
  const origins = names.flatMap((dead) => {
    const origin = originOf(dead)
    return origin === undefined ? [] : [{ dead, ...origin }]
  })
  const survey = await readEach(
    origins,
    async ({ dead, stream, group }) => {
      const { count } = await pendingDeadLetters(streams, dead, options)
      return count === 0 ? [] : [{ ...split(stream), group, count }]
    },
    signal,
  )
  return { ...survey, cost: survey.cost + names.length / listedPerRead }
}

/** The keys of a queue of BullMQ begin with its name as a JSON string. */
const bullmqFolder = new RegExp(String.raw`^${bullmqKeyPrefix}"(?:[^"\\]|\\.)*"/`)

async function readBullmqReason(
  { client: { store } }: Surveyor,
  keys: QueueKeys,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const options = { ...committed, signal }
  const [newest] = (await store.range({ prefix: keys.index('failed'), limit: 1, reverse: true, ...options })).entries
  if (newest === undefined) return undefined
  const id = JSON.parse(newest.text()) as string
  const row = await store.get(keys.job(id), options)
  const stored = row && jobOf(id, JSON.parse(row.text()) as JobRow).failedReason
  const json = typeof stored === 'number' ? (await store.get(keys.text(id, 'failedReason'), options))?.text() : stored
  return json === undefined ? undefined : String(JSON.parse(json))
}

export async function surveyBullmq(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<BullmqQueue>> {
  const { store } = viewer.client
  const folders: string[] = []
  for (const span of allowedSpans(viewer, 'read', bullmqKeyPrefix))
    folders.push(...(await readFolders(store, span, bullmqFolder, signal)))
  const read = async (folder: string): Promise<readonly BullmqQueue[]> => {
    if (!viewer.may('read', { prefix: fromLatin1(folder) })) return []
    const name = JSON.parse(text(fromLatin1(folder.slice(bullmqKeyPrefix.length, -1)))) as string
    const keys = new QueueKeys(name)
    const stored = await store.get(keys.header, { ...committed, signal })
    if (stored === undefined) return []
    const header = JSON.parse(stored.text()) as Header
    const { failed = 0 } = header.counts
    const reason = failed === 0 ? undefined : await readBullmqReason(viewer, keys, signal)
    return [{ name, failed, reason, isPaused: metaField(header, 'paused') !== undefined }]
  }
  const survey = await readEach([...new Set(folders)], read, signal)
  return { ...survey, cost: survey.cost + folders.length + 3 * survey.found.filter(({ failed }) => failed > 0).length }
}

export function surveyJobs(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<JobStatus>> {
  return readEach(
    readablePrefixes(viewer, '').flatMap(requestsOf),
    (request) => viewer.client.sync.jobs({ ...withoutUndefined(request), ...committed, signal }),
    signal,
  )
}

const pauseMs = { least: 2000, perRead: 20 }

/** How long to wait before the next survey, so that it averages about 50 reads a second at most, in a cluster of any size. */
export const pauseMsAfter = ({ cost }: Survey<unknown>): number => Math.max(pauseMs.least, cost * pauseMs.perRead)
