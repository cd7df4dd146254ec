/**
 * The operations of the simulator's stream workload: appending in various ways, reading without a consumer group, and
 * retrying dead letters.
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { AppendedOptions } from '../../../../src/platform/service/index.ts'
import { newDate } from '../../../../src/platform/service/tools.ts'
import { put } from '../../../../src/store/index.ts'
import { labelOf, labelled } from '../../checkers/streams/facts.ts'
import { pickTimeout, streamNames } from './worker.ts'
import type { StreamName, StreamOperation, StreamWorld, AppendRequest, Worker } from './worker.ts'

const keys = ['a', 'b', 'c', 'd', undefined] as const
const recentAppendsMax = 6

/** Most values are short. Some fill a small block by themselves. */
function valueOf({ random }: StreamWorld, label: number): string {
  // The dot ends the label in a command, where a delay may follow.
  return `${labelled(label, random.chance(0.1) ? random.between(0, 400) : random.between(0, 30))}.`
}

/** Records an append from its beginning to its end. Resolves with its sequence. */
export async function recorded(
  world: StreamWorld,
  { stream, count, key, id, due }: AppendRequest,
  source: string | undefined,
  run: (values: readonly string[]) => Promise<{ readonly sequence: number }>,
): Promise<number> {
  const labels = Array.from({ length: count }, () => world.fresh())
  const label = labels.at(-1) ?? 0
  world.tell({ kind: 'append began', stream, labels, key, id, source, due })
  try {
    const { sequence } = await run(labels.map((one) => valueOf(world, one)))
    world.tell({ kind: 'append ended', label, outcome: { sequence } })
    return sequence
  } catch (error) {
    if (isNitroError(error)) world.tell({ kind: 'append ended', label, outcome: { executed: error.executed } })
    throw error
  }
}

function append({ world, streams, source }: Worker, request: AppendRequest): Promise<number> {
  const { stream, key, id } = request
  return recorded(world, request, source, (values) =>
    streams[stream].append(values, { key, id, ...dueOptions(request), ...pickTimeout(world) }),
  )
}

function dueOptions({ due }: AppendRequest): AppendedOptions | undefined {
  return due !== undefined && 'atMs' in due ? { at: newDate(due.atMs) } : due
}

function pickJob({ world: { random }, life }: Worker): AppendRequest {
  const atMs = Math.floor(life.clock.wallMs() + random.between(0, 2_000))
  const due = random.pick([undefined, { delayMs: 300 }, { delayMs: 2_000 }, { atMs }])
  return { stream: 'jobs', count: random.pick([1, 1, 3]), key: random.pick(keys), id: undefined, due }
}

const job: StreamOperation = { weight: 3, run: (worker) => append(worker, pickJob(worker)) }

function pickAppend({ random }: StreamWorld): AppendRequest {
  const stream = random.chance(0.6) ? 'orders' : 'ticks'
  return { stream, count: random.pick([1, 1, 1, 3]), key: random.pick(keys), id: undefined }
}

const awaited: StreamOperation = { weight: 2, run: (worker) => append(worker, pickAppend(worker.world)) }

/** Appends with one key, a moment apart, so that each is sent while the previous one may be in flight. */
const unawaited: StreamOperation = {
  weight: 1.5,
  async run(worker) {
    const { world, life } = worker
    const request = { ...pickAppend(world), count: 1 }
    const appends: Promise<unknown>[] = []
    for (let left = 3; left > 0; left--) {
      appends.push(append(worker, request).catch(expected))
      if (world.random.chance(0.7)) await new Promise<void>((resolve) => void life.scheduler.after(1, resolve))
    }
    await Promise.all(appends)
  },
}

/** Half of these reuse the id of another append, which may be in flight in another app. */
const withId: StreamOperation = {
  weight: 3,
  run(worker) {
    const { world } = worker
    const { random, recentAppends } = world
    if (recentAppends.length > 0 && random.chance(0.5)) return append(worker, random.pick(recentAppends))
    const request = { ...pickAppend(world), id: `id${world.fresh()}` }
    if (recentAppends.push(request) > recentAppendsMax) recentAppends.shift()
    return append(worker, request)
  },
}

/** An append beside a put, in a transaction. */
const inTransaction: StreamOperation = {
  weight: 1,
  async run(worker) {
    const { app, world, streams } = worker
    const request = { ...(world.random.chance(0.3) ? pickJob(worker) : pickAppend(world)), count: 1 }
    const { store } = await app.state()
    await recorded(world, request, undefined, async ([value = '']) => {
      const appended = streams[request.stream].appended(value, { key: request.key, ...dueOptions(request) })
      const done = await store.txn().then(appended, put('streams/last', value)).commit(pickTimeout(world))
      return done.results[0] as { readonly sequence: number }
    })
    world.hit('stream: appended in a transaction')
  },
}

/** Reads a stream from a sequence on: to its end, or with `follow` until `signal` aborts. */
export async function read(
  { world, streams }: Worker,
  stream: StreamName,
  options: { readonly from: number; readonly follow?: boolean; readonly signal?: AbortSignal },
): Promise<void> {
  const reader = world.fresh()
  world.tell({ kind: 'reading began', reader, stream, from: options.from })
  for await (const { sequence, value } of streams[stream].read(options)) {
    world.tell({ kind: 'event read', reader, sequence, label: labelOf(value) })
  }
  if (options.follow !== true) world.tell({ kind: 'reading ended', reader })
}

/** Reads the last events or many, and sometimes waits a while for more. */
const reading: StreamOperation = {
  weight: 1,
  async run(worker) {
    const { world, streams, life } = worker
    const { random } = world
    const stream = random.pick(streamNames)
    const { last } = await streams[stream].status(pickTimeout(world))
    const from = Math.max(1, Math.ceil(last + 1 - random.between(0, random.pick([5, 5, 60]))))
    if (random.chance(0.6)) return read(worker, stream, { from })
    const enough = new AbortController()
    life.scheduler.after(random.between(0, 1_000), () => enough.abort(new NitroError('Closed', 'enough was read')))
    return read(worker, stream, { from, follow: true, signal: enough.signal })
  },
}

/** Retries all dead letters of a group, or a recent one. A single one would switch a flag on that is off. */
const retrying: StreamOperation = {
  weight: 1,
  async run({ app, world, streams }) {
    const group = world.random.pick(['billing', 'mailing'])
    const { last } = await app.stream(`orders.dead.${group}`).status(pickTimeout(world))
    const isSingle = world.protectsGroups && world.random.chance(0.6)
    const which = isSingle ? Math.max(1, last - world.random.pick([0, 1])) : 'all'
    await streams.orders.retryDeadLetters(group, which, pickTimeout(world))
  },
}

/** Errors of the product are expected under faults; all others are bugs. */
export function expected(error: unknown): void {
  if (!isNitroError(error)) throw error
}

export const streamOperations: readonly StreamOperation[] = [
  awaited,
  unawaited,
  withId,
  inTransaction,
  job,
  reading,
  retrying,
]
