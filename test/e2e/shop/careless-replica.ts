/**
 * A replica of the shop, with a careless application in the same process. The application begins when the standard
 * input ends, and prints its counts as a line of JSON at SIGUSR2.
 */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Keyv } from 'keyv'
import { get, put } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import { keyvStore, sessionStore } from 'nitrostate/stores'
import { node } from '../../../examples/shop/replica.ts'

export type Chore = { readonly computeMs: number; readonly throws: boolean }
export type Counts = ReturnType<typeof summary>

const { store, sync } = node
const own = `careless/${process.pid}`
const monthMs = 30 * 86_400_000
const counts = { jobs: 0, longJobs: 0, wiped: 0, invalidated: 0 }
const thrown = { job: 0, session: 0, mirror: 0, update: 0, schedule: 0 }
const failures: string[] = []
const mebibyte = Array.from({ length: 1 << 17 }, () => 0.5)
const kept = Array.from({ length: Number(process.env['KEPT_MIB']) }, () => mebibyte.slice())

function slip(where: keyof typeof thrown): never {
  thrown[where]++
  throw new Error('a slip of the application')
}

function wipe(...entries: readonly ({ readonly key: Uint8Array; readonly value: Uint8Array } | undefined)[]): void {
  for (const bytes of entries.flatMap((entry) => (entry === undefined ? [] : [entry.key, entry.value]))) {
    new Uint8Array(bytes.buffer).fill(0)
    counts.wiped++
  }
}

async function repeat(pauseMs: number, step: () => Promise<unknown>): Promise<never> {
  for (; ; await sleep(pauseMs)) await step().catch((error: unknown) => failures.push(String(error)))
}

async function wipeResults(): Promise<void> {
  const given = { key: new TextEncoder().encode(own), value: new TextEncoder().encode('secret') }
  const written = store.put(given.key, given.value)
  wipe(given)
  await written
  wipe(await store.get(own), (await store.put(own, 'secret', { prev: true })).previous)
  const { results } = await store
    .txn()
    .then(get(own), put(`${own}/other`, '1'))
    .commit()
  wipe(results[0])
  const [taken] = (await store.delete(own, { prev: true })).previous
  if (taken?.text() !== 'secret') throw new Error('a stored value has changed')
  wipe(taken)
}

async function wipeEvents(): Promise<void> {
  for await (const { events } of store.watch({ prefix: 'careless/', prev: true }))
    for (const { entry, previous } of events) wipe(entry, previous)
}

function invalidateCache(): void {
  const cache = new Keyv(keyvStore(store, { maxBytes: Infinity })).on('error', (error: unknown) =>
    failures.push(String(error)),
  )
  const invalidate = async (_: unknown, id: number): Promise<void> => {
    await cache.set(`page-${id}`, 'x'.repeat(2_000), monthMs)
    await cache.delete(`page-${id}`)
    counts.invalidated++
  }
  void repeat(50, () => Promise.all(Array.from({ length: 20 }, invalidate)))
  void repeat(5_000, () => cache.clear())
}

async function throwInCallbacks(): Promise<void> {
  const sessions = sessionStore(store)
  const flags = store.collection<number>('flags/')
  const mirror = await flags.mirror()
  mirror.subscribe(() => mirror.size > 0 && thrown.update > 0 && slip('mirror'))
  sync.once({ name: own, everyMs: 2_000 }, () => slip('schedule'))
  void repeat(500, async () => {
    sessions.get('nobody', () => slip('session'))
    await store.update(own, () => slip('update')).catch(() => undefined)
    await flags.put('changed', thrown.update)
  })
}

function workThroughJobs(): void {
  createApp({ cluster: node, namespace: 'shop' })
    .queue<Chore>('chores')
    .work(
      ({ data, attempt }) => {
        if (data.throws && attempt === 1) slip('job')
        for (const endMs = performance.now() + data.computeMs; performance.now() < endMs;);
        if (data.computeMs > 0) counts.longJobs++
        counts.jobs++
      },
      { concurrency: 100 },
    )
}

function summary() {
  const { term, worstLateMs } = node.status()
  const memory = { keptMib: kept.length, peakMib: process.resourceUsage().maxRSS >> 10 }
  return { ...counts, ...memory, thrown, failures: failures.slice(0, 3), lock: lock.state, term, worstLateMs }
}

await once(process.stdin.resume(), 'end')
const lock = await sync.lock(own)
void repeat(20, wipeResults)
void repeat(1_000, wipeEvents)
invalidateCache()
await throwInCallbacks()
workThroughJobs()
process.on('SIGUSR2', () => process.stdout.write(`${JSON.stringify(summary())}\n`))
process.stdout.write('began\n')
