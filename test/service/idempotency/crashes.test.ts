/**
 * Service instances are killed, paused and partitioned while they handle calls with idempotency keys. The handler's
 * transaction must commit exactly once per key, however often callers retry. The seed determines the run.
 */
import { expect, test } from 'vitest'
import { isNitroError, silentLogger, text, utf8 } from '../../../base/index.ts'
import type { ClientProcess } from '../../../src/testing/cluster/client-process.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { createIdempotency } from '../../../src/platform/service/idempotency/create.ts'
import type { KeyedTxn, Idempotency } from '../../../src/platform/service/serve/idempotency.ts'
import { put } from '../../../src/store/index.ts'

const names = ['a', 'b', 'c'] as const
const faultsMs = 60_000
/** How long all callers use the same few keys. */
const keyMs = 1_000
const callersOfInstance = 4

class Instances {
  readonly world: Cluster
  /** Every answer that a caller has got, by key. */
  readonly answers = new Map<string, Set<string>>()
  /** How often a handler has begun, and how often the log has refused what it wanted to write. */
  readonly seen = { runs: 0, refusals: 0 }
  private isOver = false
  private readonly random: SeededRandom
  private readonly processes: readonly ClientProcess[]

  constructor(seed: number) {
    this.world = cluster(3, { seed })
    this.random = new SeededRandom(`faults ${seed}`)
    this.processes = names.map((name) => this.world.mortalClient(name, [], { followLeader: true }))
  }

  /** Starts an incarnation of an instance, which is called repeatedly until it dies. */
  private async live(process: ClientProcess): Promise<void> {
    const { clock, scheduler } = process.life
    const pause = (ms: number): Promise<void> => new Promise((resolve) => void scheduler.after(ms, resolve))
    for (;;) {
      try {
        const client = await process.connect()
        const logger = silentLogger
        const once = createIdempotency({ clock, scheduler, logger, namespace: 'shop', state: async () => client })
        await Promise.all(Array.from({ length: callersOfInstance }, () => this.ask(once, process, pause)))
        return
      } catch (error) {
        if (!isNitroError(error)) throw error
        await pause(500)
      }
    }
  }

  /** Calls with one key after another, and retries after an error. */
  private async ask(once: Idempotency, process: ClientProcess, pause: (ms: number) => Promise<void>): Promise<void> {
    let key: string | undefined
    for (;;) {
      await pause(this.random.between(0, 300))
      key ??= `k${Math.floor(this.world.clock.nowMs() / keyMs)}-${this.random.pick([1, 2, 3])}`
      const never = new AbortController().signal
      const call = { service: 's', endpoint: 'e', key, input: utf8(key), user: 'ada', signal: () => never }
      const at = key
      try {
        const answer = text(await once.run(call, (txn) => this.handle(at, txn, process, pause)))
        this.answers.set(key, (this.answers.get(key) ?? new Set()).add(answer))
        key = undefined
      } catch (error) {
        if (!isNitroError(error)) throw error
      }
    }
  }

  /** Writes a key that is unique to this run. Faults are injected before, during and after the transaction. */
  private async handle(
    key: string,
    txn: KeyedTxn,
    process: ClientProcess,
    pause: (ms: number) => Promise<void>,
  ): Promise<Uint8Array> {
    const result = `${key}/${++this.seen.runs}`
    await pause(this.random.between(0, 200))
    this.strike(process)
    await pause(1)
    const committed = txn(() => utf8(result))
      .then(put(`effects/${result}`, ''))
      .commit({ timeoutMs: 1_000 })
    // The commit may fail before it is awaited.
    committed.catch(() => undefined)
    await pause(this.random.between(0, 5))
    this.strike(process)
    try {
      await committed
    } catch (error) {
      if (isNitroError(error, 'LeaseLost')) this.seen.refusals++
      throw error
    }
    this.strike(process)
    await pause(1)
    return utf8('the answer of the transaction counts')
  }

  /** Occasionally injects a fault into the process. */
  private strike(process: ClientProcess): void {
    const { random, world } = this
    if (this.isOver || !random.chance(0.1)) return
    const what = random.pick(['kill', 'pause', 'cut off', 'crash a member'])
    if (what === 'kill') process.kill()
    else if (what === 'pause') process.pauseFor(random.between(5_000, 15_000))
    else if (what === 'cut off') for (const name of world.names) world.partition(process.name, name, 'blackhole')
    else world.crash(random.pick(world.names))
  }

  async run(): Promise<void> {
    const { world, processes, random } = this
    world.startAll()
    await world.until(() => world.converged(), 10_000)
    for (const process of processes) {
      process.onStart = () => void this.live(process)
      void this.live(process)
    }
    const endMs = world.clock.nowMs() + faultsMs
    while (world.clock.nowMs() < endMs) {
      await world.run(random.between(2_000, 15_000))
      world.healAll()
    }
    this.isOver = true
    const before = this.answers.size
    const isAlive = await world.until(() => this.answers.size > before + 2, 60_000)
    if (!isAlive) throw new Error('no call is answered any more')
  }

  async effects(): Promise<readonly string[]> {
    const client = await this.world.answer(this.world.client('reader').connect())
    const { entries } = await this.world.answer(client.store.range({ prefix: 'effects/' }))
    return entries.map((one) => one.keyText().slice('effects/'.length))
  }
}

test.each([3])('effects are written once, and all get the answer of that run, with seed %i', async (seed) => {
  const instances = new Instances(seed)
  await instances.run()
  // Callers go on while the effects are read, so only the answers from before count.
  const answers = [...instances.answers.values()].map((one) => [...one].join(' and '))
  const effects = await instances.effects()
  expect(new Set(effects.map((one) => one.split('/', 1)[0])).size).toBe(effects.length)
  expect(answers.filter((one) => !effects.includes(one))).toEqual([])
  expect(answers.length).toBeGreaterThan(5)
  expect(instances.seen.runs).toBeGreaterThan(effects.length)
  expect(instances.world.violations.found).toEqual([])
})
