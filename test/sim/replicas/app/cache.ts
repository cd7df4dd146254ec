/** The entries of the cache. Requests call the adapter as Keyv does, which itself would read the real clock. */
import { holderBound } from '../../../../src/store/index.ts'
import { skew, tickMs } from '../settings.ts'
import type { Application } from './application.ts'
import { checkEntry } from './checks.ts'
import { ExpiringValue } from './expiring-value.ts'

export class CacheEntry {
  readonly key: string
  private readonly history = new ExpiringValue()

  constructor(key: string) {
    this.key = key
  }

  /** Resolves with the time of the wall clock until which the entry must last. */
  async set(app: Application, ttlMs: number): Promise<number> {
    const { clock } = app
    const value = this.history.writes.length
    const nowMs = clock.wallMs()
    // A write may fail, so its entry need not last before the answer.
    const write = this.history.add({ ...app.call(), clock, value, keptUntilMs: -Infinity, expiresAtMs: nowMs + ttlMs })
    await app.answer(write, app.cache.set(this.key, String(value), ttlMs))
    return (write.keptUntilMs = nowMs + holderBound(skew, tickMs)(ttlMs))
  }

  async delete(app: Application): Promise<void> {
    const never = { keptUntilMs: -Infinity, expiresAtMs: -Infinity }
    const write = this.history.add({ ...app.call(), ...never, clock: app.clock, value: 'removed' })
    await app.answer(write, app.cache.delete(this.key))
  }

  async get(app: Application): Promise<void> {
    const read = app.read()
    const text = await app.answer(read, app.cache.get<string>(this.key))
    checkEntry(app.world, this.key, this.history, read, text === undefined ? undefined : Number(text))
  }
}

/** Its twentieth is just over 512 ms, so entries that are written within that time can share a lease. */
const pageTtlMs = 10_300

/** Writes two entries in quick succession, and reads the second just before its deadline and just after. */
export async function cachePage(app: Application, first: CacheEntry, second: CacheEntry): Promise<void> {
  const { random, clock, world } = app
  await first.set(app, pageTtlMs)
  await app.sleep(random.between(0, 500))
  const keptUntilMs = await second.set(app, pageTtlMs)
  const { entries } = await app.node.store.range({ prefix: 'cache/', keysOnly: true })
  const leases = entries.map(({ lease }) => lease)
  if (new Set(leases).size < leases.length) world.reached('cache: entries share a lease')
  if (random.chance(0.3)) await first.delete(app)
  await app.sleep(keptUntilMs - clock.wallMs() - 20)
  await second.get(app)
  await app.sleep(150)
  await second.get(app)
}
