/** Reads the state of all services, queues, dead letters and scheduled jobs that a user may see, in every namespace. */
import { fromLatin1, text, withoutUndefined } from '../../../../base/index.ts'
import { bullmqKeyPrefix } from '../../../../execution/codec.ts'
import type { JobStatus } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import { namespacesPrefix, progressPrefix, reportsPrefix, wantedPrefix } from '../../runner/codec.ts'
import { readServices } from '../../runner/deploy/index.ts'
import type { ServiceState } from '../../runner/deploy/index.ts'
import { fromStored, fullName, listQueues, originOf, pendingDeadLetters } from '../../service/codec.ts'
import type { QueueStatus } from '../../service/codec.ts'
import { readFolders } from '../data/folders.ts'
import { requestsOf } from '../data/held.ts'
import { allowedSpans, readablePrefixes } from '../data/keys.ts'
import { inspectorOf, readQueueNames } from '../queues/listing.ts'
import { committed } from '../session/current-user.ts'
import { namespacesFor } from '../data/namespaces.ts'
import type { Rights } from '../session/rights.ts'
import { readNames } from '../streams/listing.ts'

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

export interface NamespacedQueue extends NamedInNamespace, QueueStatus {}

/** `name` is that of the stream. */
export interface DeadLetters extends NamedInNamespace {
  readonly group: string
  readonly count: number
}

export interface BullmqQueue {
  /** With BullMQ's prefix, as in `bull:mails`. */
  readonly name: string
  readonly failed: number
}

const readsAtOnce = 16
const listedPerRead = 10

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
  const read = async ({ namespace, name }: NamedInNamespace): Promise<readonly NamespacedQueue[]> => [
    { ...(await inspectorOf({ ...viewer, namespace }, name).status({ signal })), namespace, name },
  ]
  return readEach(names.map(split), read, signal)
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

/** The keys of a queue of BullMQ begin with its name as a JSON string. Those of its failed jobs go on with `F/`. */
const bullmqFolder = new RegExp(String.raw`^${bullmqKeyPrefix}"(?:[^"\\]|\\.)*"/`)

export async function surveyBullmq(viewer: Surveyor, signal?: AbortSignal): Promise<Survey<BullmqQueue>> {
  const { store } = viewer.client
  const folders: string[] = []
  for (const span of allowedSpans(viewer, 'read', bullmqKeyPrefix))
    folders.push(...(await readFolders(store, span, bullmqFolder, signal)))
  const read = async (folder: string): Promise<readonly BullmqQueue[]> => {
    const prefix = fromLatin1(`${folder}F/`)
    if (!viewer.may('read', { prefix })) return []
    const { count } = await store.range({ prefix, countOnly: true, ...committed, signal })
    return [{ name: JSON.parse(text(fromLatin1(folder.slice(bullmqKeyPrefix.length, -1)))) as string, failed: count }]
  }
  const survey = await readEach([...new Set(folders)], read, signal)
  return { ...survey, cost: survey.cost + folders.length }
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
