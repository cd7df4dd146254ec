/**
 * The simulator's workload for a queue that is written as a stored procedure. It runs beside the built-in queue. Callers
 * add and finish jobs, while quotas near the size of the state come and go.
 *
 * A run that begins with an older release, or with the newest flag held back, is upgraded during the faults. So both
 * queues work under the old rules, under the new ones, and across the switch.
 */
import { flagNumbers, isNitroError, messageOf, present } from '../../../../base/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { ClusterClient } from '../../../../src/testing/cluster/cluster-options.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { SettingsClient } from '../../faults/settings-client.ts'
import type { Knobs } from '../../knobs.ts'
import { Supervisor } from '../apps.ts'
import { AllowanceChecker } from './checker.ts'
import { markedBacklog } from './program.ts'

const callers = 2
const restartEveryMs = 300
const retryMs = 500
const settleMs = 60_000

export class BacklogWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly settings: SettingsClient
  private readonly supervisor: Supervisor
  private readonly random: SeededRandom
  /** The nodes that run an older release or hold the flag back, until they are restarted. */
  private readonly outdated: string[] = []
  private untilMs = 0

  /** Makes the workload before any node is started. */
  constructor(cluster: Cluster, knobs: Knobs, settings: SettingsClient, hasOlder: boolean) {
    this.cluster = cluster
    this.knobs = knobs
    this.settings = settings
    this.supervisor = new Supervisor('backlog', cluster)
    this.random = cluster.random.split('backlog work')
    if (!knobs.queueApps) return
    const { checkers, coverage, names, violations } = cluster
    checkers.add(
      new AllowanceChecker(knobs.backlogFloors, {
        report: (property, what) => violations.add(property, what),
        hit: (row) => coverage.hit(row),
      }),
    )
    if (hasOlder) this.outdated.push(...names)
    else if (this.random.chance(knobs.heldBackRate ?? 0)) {
      const name = this.random.pick(names)
      cluster.member(name).flagsUpTo = flagNumbers.safeDefaults - 1
      this.outdated.push(name)
    }
  }

  /** The upgrade begins at the time `upgradeMs`. */
  begin(laterNames: readonly string[], upgradeMs: number): void {
    const { cluster, knobs, random, supervisor } = this
    if (!knobs.queueApps) return
    const { nowMs } = cluster.time
    this.untilMs = nowMs + knobs.faultsMs
    supervisor.outside(Math.max(0, knobs.faultsMs - knobs.callMs), () => {
      for (let i = 1; i <= callers; i++) void this.work(cluster.client(`backlog${i}`, laterNames, random.chance(0.5)))
      void this.setQuotas()
    })
    for (const [at, name] of this.outdated.entries())
      supervisor.outside(Math.max(0, upgradeMs - nowMs) + at * restartEveryMs, () => this.upgrade(name))
  }

  private get isOver(): boolean {
    return this.cluster.time.nowMs >= this.untilMs
  }

  private sleep(minMs: number, maxMs: number): Promise<void> {
    return new Promise((resolve) => this.supervisor.outside(this.random.between(minMs, maxMs), resolve))
  }

  private upgrade(name: string): void {
    const { cluster } = this
    cluster.member(name).flagsUpTo = undefined
    if (!cluster.names.includes(name) || !cluster.isRunning(name)) return
    cluster.note(name, 'is upgraded')
    cluster.kill(name)
    cluster.start(name)
  }

  private async work(process: ClusterClient): Promise<void> {
    const { random } = this
    let client: Client | undefined
    for (; !this.isOver; await this.sleep(50, 250)) {
      if (client === undefined) await process.connect().then((one) => (client = one), expected)
      const count = random.pick([1, 2, 5])
      const lot = random.between(0, 1)
      const job = { count, resultBytes: random.pick([0, 20, 400]) }
      const [method, args] = lot < 0.3 ? ['add', 3 * count] : lot < 0.95 ? ['work', job] : ['clear', null]
      await client?.programs.call(markedBacklog.name, method, args, { timeoutMs: 1_000 }).catch(expected)
    }
  }

  /** Each quota is reached already, or soon. The size of the state is often near the bound of the allowance. */
  private async setQuotas(): Promise<void> {
    const { cluster, random, settings } = this
    for (await this.sleep(500, 2_000); !this.isOver; await this.sleep(500, 2_000)) {
      const space = cluster.node(random.pick(cluster.names))?.status().space
      if (space === undefined || !settings.isIdle) continue
      const share = random.between(0.75, 1.05)
      const quotaOf = (size: number): number | null => (random.chance(0.6) ? Math.ceil(share * size) : null)
      cluster.coverage.hit('fault: quota')
      settings.change({ quotaBytes: quotaOf(space.bytes), quotaKeys: quotaOf(space.keys) })
      await this.sleep(500, 1_500)
      if (!this.isOver) settings.liftQuotas()
    }
  }

  /** After the faults: the upgrade is finished, and a cluster at its quota finishes a job. */
  async settle(): Promise<void> {
    const { cluster, knobs } = this
    if (!knobs.queueApps) return
    for (const endMs = cluster.time.nowMs + settleMs; ; await cluster.run(retryMs)) {
      const why = await cluster.answer(this.finishAtQuota(), settleMs).then(() => '', messageOf)
      if (why === '') return cluster.coverage.hit('backlog: worked off at the quota')
      if (cluster.time.nowMs >= endMs)
        return cluster.violations.add('backlogs are worked off', `after the faults: ${why}`)
    }
  }

  private async finishAtQuota(): Promise<void> {
    const { cluster, random } = this
    const node = present(cluster.node(random.pick(cluster.names)), 'a running node')
    const { admin, programs } = node
    await admin.finishUpgrade()
    await admin.configure({ quotaBytes: null, quotaKeys: null })
    await programs.call(markedBacklog.name, 'add', 1)
    const { bytes, keys } = present(node.status().space, 'the size of the state')
    await admin.configure({ quotaBytes: bytes, quotaKeys: keys })
    const done = await programs.call(markedBacklog.name, 'work', { count: 1, resultBytes: 20 })
    await admin.configure({ quotaBytes: null, quotaKeys: null })
    if (done !== 1) throw new Error('an acknowledged job is not found')
  }
}

function expected(error: unknown): void {
  if (!isNitroError(error)) throw error
}
