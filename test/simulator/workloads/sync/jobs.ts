/**
 * Takes a scheduled job through deploys, some of which change its schedule or meet a fault. It has a cluster of its own
 * with right clocks, because only then can a checker say exactly who was up at a due time.
 */
import { isNitroError, silentLogger } from '../../../../base/index.ts'
import type { OnceJob } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { DueTimes } from '../../checkers/sync/due-times.ts'
import type { JobInstance } from '../../checkers/sync/due-times.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import { cluster } from '../../cluster/cluster.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { VirtualProcess } from '../../../../src/testing/runtime/process.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { clientFaults } from '../../faults/clients.ts'
import { addExemptions } from '../../coverage-table/coverage.ts'

const ttlMs = 2_000
/** Without a logger of their own, instances would print a process warning for each interrupted run. */
const logger = { ...silentLogger }
const traits = { options: () => ({ logger }), followLeader: true, skew: { rate: 1, wallOffsetMs: 0, sleeps: true } }
/** Within this time after a fault, there is a leader again, and clients have reconnected. */
const recoveryMs = 6_000

/** A process of the service, and what its present life has started. */
interface Slot {
  readonly process: ClientProcess
  everyMs: number
  started?: { readonly client: Client; readonly job: OnceJob; readonly instance: JobInstance } | undefined
}

/** Adds violations and coverage to those of the run. */
export async function checkJobs(seed: string, deploys: number, run: Cluster): Promise<void> {
  const world = cluster(3, { seed, skew: 0, delayMs: [0.5, 5] })
  world.onNote = run.onNote
  await new JobDeploys(world).run(deploys, run)
  for (const { property, what } of world.violations.all) run.violations.add(property, `with jobs: ${what}`)
  addExemptions(run.coverage, world.coverage)
}

class JobDeploys {
  private readonly world: Cluster
  private readonly random: SeededRandom
  /** Has the true time, and meets no fault. */
  private readonly outside: Life
  private readonly checker: DueTimes
  private readonly slots: Slot[] = []
  private readonly missed: 'skip' | 'run'
  private everyMs: number
  private pendingFaults = 0

  constructor(world: Cluster) {
    this.world = world
    this.random = world.random.split('jobs')
    this.outside = new VirtualProcess('deployer', world.time).begin()
    this.checker = world.checkers.add(world.watched.sync.log.add(new DueTimes(() => this.nowMs, ttlMs)))
    this.missed = this.random.pick(['skip', 'run'] as const)
    this.everyMs = this.random.pick([400, 900])
  }

  private get nowMs(): number {
    return this.outside.clock.wallMs()
  }

  async run(deploys: number, { violations, coverage }: Cluster): Promise<void> {
    const { world, random } = this
    for (const name of world.names) {
      const { process } = world.member(name)
      process.setWallClock(this.nowMs - process.begin().clock.wallMs())
    }
    this.letDisksStall(false)
    world.startAll()
    await world.until(() => world.converged(), recoveryMs)
    for (let i = random.pick([1, 2, 3, 3]); i > 0; i--) {
      const slot: Slot = { process: world.mortalClient(`j${i}`, [], traits), everyMs: this.everyMs }
      this.slots.push(slot)
      slot.process.onStart = () => void this.live(slot)
      void this.live(slot)
    }
    for (let i = 0; i < deploys; i++) {
      await world.run(random.between(500, 2_000))
      if (random.chance(0.4)) this.everyMs += 37
      await (random.chance(0.5) ? this.deployUnderFault() : this.deploy())
    }
    const untilMs = this.nowMs + this.everyMs
    await world.run(ttlMs + recoveryMs)
    this.checker.check(untilMs, this.missed, violations, coverage)
  }

  /** Closes the processes one after the other, and starts them with the present schedule. */
  private async deploy(): Promise<void> {
    const { world, random } = this
    for (const slot of this.slots) {
      const { process, started, everyMs } = slot
      slot.everyMs = this.everyMs
      if (!process.running) continue
      // Many closes come while a run is being recorded.
      if (random.chance(0.4)) await world.run(everyMs - (this.nowMs % everyMs) + random.between(0, 10))
      if (started !== undefined) {
        let isClosed = false
        process.life.enter('close', 0, () => {
          started.instance.closedMs = this.nowMs
          void started.client.close().then(() => (isClosed = true))
        })
        await world.until(() => isClosed, recoveryMs)
      }
      process.kill()
      this.ended(slot)
      await world.run(random.between(0, random.pick([50, 1_500])))
      process.start()
      await world.run(random.between(0, 600))
    }
  }

  private async deployUnderFault(): Promise<void> {
    const { world, random, slots } = this
    const fault = { fromMs: this.nowMs, toMs: Infinity }
    this.checker.faults.push(fault)
    this.letDisksStall(true)
    const after = (delayMs: number, run: () => void): void => {
      this.pendingFaults++
      this.outside.scheduler.after(delayMs, () => {
        this.pendingFaults--
        run()
      })
    }
    const runner = slots.find(({ started }) => started?.job.isRunner === true)
    const slot = runner !== undefined && random.chance(0.7) ? runner : random.pick(slots)
    if (random.chance(0.2)) {
      const down = random.chance(0.5) ? world.names : [world.leader() ?? random.pick(world.names)]
      for (const name of down) world.crash(name)
      after(random.between(50, 3_000), () => down.forEach((name) => world.start(name)))
    } else if (random.chance(0.25)) {
      slot.process.sleepFor(random.between(50, 3 * ttlMs))
    } else {
      const strike = random.chance(0.3) ? clientFaults['client kill'] : random.pick(Object.values(clientFaults))
      strike({ cluster: world, random, client: slot.process, after })
      if (!slot.process.running) this.ended(slot)
    }
    await world.run(random.between(0, random.pick([1_000, 6_000])))
    await this.deploy()
    await world.until(() => this.pendingFaults === 0, 60_000)
    this.letDisksStall(false)
    await world.run(recoveryMs)
    fault.toMs = this.nowMs
  }

  /** A stall is a fault, since one sync can then take longer than a whole hand-over may. */
  private letDisksStall(stalls: boolean): void {
    for (const name of this.world.names) this.world.member(name).disk.stalls = stalls
  }

  private ended(slot: Slot): void {
    if (slot.started !== undefined) slot.started.instance.toMs = this.nowMs
    slot.started = undefined
  }

  /** One life of a process. */
  private async live(slot: Slot): Promise<void> {
    const { random, checker, missed, world } = this
    const { process, everyMs } = slot
    const { scheduler } = process.life
    const pause = (ms: number): Promise<void> => new Promise((resolve) => void scheduler.after(ms, resolve))
    let client: Client | undefined
    while (client === undefined) {
      client = await process.connect().catch(async (error: unknown) => {
        if (!isNitroError(error)) throw error
        await pause(50)
        return undefined
      })
    }
    const label = `${process.name}.${process.number}`
    const instance: JobInstance = { everyMs, fromMs: this.nowMs, toMs: Infinity }
    checker.instances.set(label, instance)
    const failure = new Error('the run has failed')
    const onError = (error: unknown): void => {
      if (error !== failure && !isNitroError(error)) world.violations.add('run', `${label} got ${String(error)}`)
    }
    const job = client.sync.once(
      { name: 'report', everyMs, ttlMs, label, missed, onError },
      async ({ scheduledMs }) => {
        const run = { by: instance, scheduledMs, fromMs: this.nowMs, toMs: Infinity }
        checker.runs.push(run)
        world.note(label, `runs the time ${scheduledMs}`)
        await pause(random.between(0, random.chance(0.08) ? 2.5 * everyMs : 30))
        run.toMs = this.nowMs
        if (random.chance(0.1)) throw failure
      },
    )
    slot.started = { client, job, instance }
  }
}
