/**
 * Benchmarks watch fan-out: many watches on a few prefixes, while writers put keys under them. Each event goes to every
 * watch of its prefix. The value holds the send time, so the measured delay covers write, commit and delivery.
 */
import { createHistogram } from 'node:perf_hooks'
import { systemClock } from '../../base/index.ts'
import type { Watch } from '../../src/api/index.ts'
import type { Client } from '../../src/client/index.ts'
import { recordLatency, startLoad } from '../../src/cli/index.ts'
import { openClients } from './nitrostate.ts'
import type { NitrostateTarget } from './nitrostate.ts'
import { cpuTime } from './proc.ts'

/** The parameters of a fan-out run. */
export interface FanOutShape {
  readonly watches: number
  readonly prefixes: number
  readonly connections: number
  /** Writes outstanding at any time. */
  readonly writers: number
}

/** The results of a fan-out run. */
export interface FanOutOutcome extends FanOutShape {
  readonly writesPerSecond: number
  /** Events delivered per second, summed over all watches. */
  readonly eventsPerSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** Expected events that had not arrived by the deadline. Anything but 0 is a fault. */
  readonly missing: number
  /** CPU time per delivered event, in microseconds: the leader's, the followers' mean, and the load's own. */
  readonly leaderUs: number
  readonly followersUs: number
  readonly loadUs: number
}

const valueBytes = 256
const keysPerPrefix = 100
const drainMs = 20_000

/** Runs one load of writes under watches. */
export async function runFanOut(
  target: NitrostateTarget,
  shape: FanOutShape,
  measureMs: number,
): Promise<FanOutOutcome> {
  const clients = await openClients(target.addresses, shape.connections)
  const watchSet = new WatchSet()
  try {
    await watchSet.open(clients, shape)
    const leader = await target.leader()
    const before = target.members.map(({ pid }) => cpuTime(pid).total)
    const loadBefore = process.cpuUsage()
    const started = systemClock.monotonicMs()
    const { latency } = await startLoad({
      clients: shape.writers,
      total: undefined,
      durationMs: measureMs,
      clock: systemClock,
      send: (sequence, writer) => {
        const { store } = clients[writer % clients.length] as Client
        const inPrefix = Math.floor(sequence / shape.prefixes) % keysPerPrefix
        return store.put(`${prefixName(sequence % shape.prefixes)}${inPrefix}`, timestampedValue())
      },
    }).result
    const writesMs = systemClock.monotonicMs() - started
    const expected = latency.count * (shape.watches / shape.prefixes)
    await watchSet.waitForEvents(expected)
    const elapsedMs = systemClock.monotonicMs() - started
    const load = process.cpuUsage(loadBefore)
    const { events, delay } = watchSet
    const perEvent = target.members.map(({ name, pid }, at) => ({
      leads: name === leader,
      us: ((cpuTime(pid).total - (before[at] ?? 0)) * 1e6) / events,
    }))
    const mean = (leads: boolean): number => {
      const some = perEvent.filter((one) => one.leads === leads)
      return some.reduce((sum, { us }) => sum + us, 0) / some.length
    }
    return {
      ...shape,
      writesPerSecond: (latency.count * 1000) / writesMs,
      eventsPerSecond: (events * 1000) / elapsedMs,
      p50Ms: delay.percentile(50) / 1000,
      p99Ms: delay.percentile(99) / 1000,
      missing: expected - events,
      leaderUs: mean(true),
      followersUs: mean(false),
      loadUs: (load.user + load.system) / events,
    }
  } finally {
    watchSet.close()
    await Promise.all(clients.map((client) => client.close()))
  }
}

/** Opens the watches, and counts and times their events. */
class WatchSet {
  events = 0
  /** From before the write to its event, in microseconds. */
  readonly delay = createHistogram()
  private readonly watches: Watch[] = []

  async open(clients: readonly Client[], { watches, prefixes }: FanOutShape): Promise<void> {
    const opened = Array.from({ length: watches }, (_, at) => {
      const { store } = clients[at % clients.length] as Client
      // The watches of a prefix are spread over all clients, so that no event goes to only one connection.
      const watch = store.watch({ prefix: prefixName(Math.floor(at / clients.length) % prefixes) })
      this.watches.push(watch)
      void this.read(watch)
      return watch.opened
    })
    await Promise.all(opened)
  }

  /** Waits until this many events have arrived, or for at most `drainMs`. */
  async waitForEvents(events: number): Promise<void> {
    const until = systemClock.monotonicMs() + drainMs
    while (this.events < events && systemClock.monotonicMs() < until) {
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
  }

  close(): void {
    for (const watch of this.watches) watch.close()
  }

  private async read(watch: Watch): Promise<void> {
    for await (const { events } of watch) {
      const now = systemClock.monotonicMs()
      for (const { entry } of events) {
        this.events++
        if (entry !== undefined) recordLatency(this.delay, now - sentMs(entry.value))
      }
    }
  }
}

function prefixName(at: number): string {
  return `fan-out/${at}/`
}

function timestampedValue(): Uint8Array {
  const value = new Uint8Array(valueBytes)
  new DataView(value.buffer).setFloat64(0, systemClock.monotonicMs())
  return value
}

function sentMs(value: Uint8Array): number {
  return new DataView(value.buffer, value.byteOffset, value.length).getFloat64(0)
}
