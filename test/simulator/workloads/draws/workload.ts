/**
 * The simulator's workload for draws (the random beacon). Callers ask any member for new and old names, for the key and
 * occasionally for a new key, while nodes fail and fewer than a threshold of them cheat. After the faults the cluster
 * must recover fully, and then keep working with cheating as the only fault. On BFT the cheaters are the Byzantine members,
 * which never stop.
 */
import { isNitroError, messageOf, present } from '../../../../base/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { newKeyOrderText } from '../../../../src/replica/index.ts'
import type { Property } from '../../checkers/checker.ts'
import { thresholdFor } from '../../checkers/draws/log.ts'
import { KeyStays, OneValue, drawError } from './result-checkers.ts'
import type { ClusterClient } from '../../../../src/testing/cluster/cluster-options.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Knobs } from '../../knobs.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { countRounds } from '../../coverage-table/draw-coverage.ts'
import { ShareInspector } from './share-inspector.ts'
import { drawName } from '../../ports/draw-ports.ts'
import { operatorKey } from '../../../../src/testing/ports/keys.ts'
import { exemptIn } from '../../coverage-table/coverage.ts'

type Target = Pick<Client, 'admin' | 'draws'>

/** After an unsuccessful request for dealings a member waits for up to a minute, by a clock that may be slow. */
const settleMs = 90_000
/** On BFT, Byzantine members may also use up the deadlines of a round that the faults have made long. */
const bftSettleMs = 400_000
const calmMs = 30_000
const callMs = 10_000
const retryMs = 200
/** How many of the names are asked of every member in the end. */
const lastNames = 5

export class DrawWorkload {
  readonly key: KeyStays
  private readonly values: OneValue
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly random: SeededRandom
  private readonly disks: ShareInspector
  private names = 0
  private isOver = false

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.random = cluster.random.split('draw work')
    this.key = new KeyStays(cluster.checkers.reportOf('the key stays'))
    this.values = new OneValue(cluster.checkers.reportOf('one value for a name'))
    this.disks = new ShareInspector(cluster, knobs.disk.stallMs)
  }

  /** Makes the callers, which also know nodes that may be added later. */
  start(laterNames: readonly string[]): void {
    const { cluster, knobs, random } = this
    if (knobs.drawers === 0) return
    const { log } = cluster.watched.draws
    log.listen((_, after) => this.key.changed(after))
    log.listen(countRounds(cluster.coverage))
    this.chooseCheaters()
    this.cheat(true)
    for (let i = 1; i <= knobs.drawers; i++)
      void this.work(cluster.client(`drawer${i}`, laterNames, random.chance(0.5)))
    this.disks.watch()
  }

  private get isBft(): boolean {
    return this.cluster.consensus === 'bft'
  }

  private chooseCheaters(): void {
    const { cluster, knobs, random } = this
    const { log } = cluster.watched.draws
    for (const name of cluster.liars) log.cheaters.add(name)
    if (this.isBft) return
    // While a member is replaced the others share the key, with a threshold that may be lower.
    const fewest = knobs.damage === 'none' && !knobs.reconfigure ? knobs.nodes : knobs.nodes - 1
    for (let i = 1; i < thresholdFor(fewest) && knobs.habits.length > 0; i++)
      log.cheaters.add(random.pick(cluster.names))
  }

  private cheat(isOn: boolean): void {
    const { cluster, knobs } = this
    const onRaft = isOn ? knobs.habits : []
    const habits = this.isBft ? [...knobs.habits, ...knobs.byzantineHabits] : onRaft
    for (const name of cluster.watched.draws.log.cheaters) cluster.habits.set(name, habits)
  }

  /** Ends the fault phase: callers send no new requests, and members stop cheating. */
  endFaults(): void {
    const { cluster, knobs } = this
    this.isOver = true
    this.cheat(false)
    if (knobs.drawers === 0) return
    // Nothing else heals a member that is being removed, and its share may be needed first.
    for (const name of cluster.hosts()) if (!cluster.clientNames.includes(name)) cluster.resume(name)
  }

  private async work(process: ClusterClient): Promise<void> {
    const { cluster, knobs, random } = this
    let client: Client | undefined
    const failed = (error: unknown): void => {
      if (!isNitroError(error)) throw error
      if (error.code === 'Unavailable') cluster.coverage.hit('draw: unavailable')
    }
    for (;;) {
      await new Promise<void>((go) => void process.life.scheduler.after(random.between(0, 2 * knobs.drawEveryMs), go))
      if (this.isOver) return
      if (client === undefined) await process.connect().then((one) => (client = one), failed)
      const name = random.chance(0.5) ? random.pick(cluster.names) : undefined
      const target = name === undefined ? client : cluster.node(name)
      // Byzantine members try to settle the next name before an honest member is asked for it.
      for (const liar of cluster.liars)
        cluster
          .node(liar)
          ?.draws.draw(drawName(this.names + 1), { timeoutMs: retryMs })
          .catch(failed)
      // The response is not awaited, because a killed node never sends one.
      if (target !== undefined && !this.isOver) this.ask(name ?? process.name, target).catch(failed)
    }
  }

  private async ask(by: string, target: Target): Promise<void> {
    const { cluster, key, random } = this
    const timeoutMs = random.pick([100, 2_000, callMs])
    if (random.chance(this.knobs.renewRate)) return this.renew(target)
    if (random.chance(0.15)) {
      const known = key.keys.length
      key.got(by, await target.draws.key({ timeoutMs }), known)
      return cluster.coverage.hit('draw: key read')
    }
    const number = random.chance(0.6) ? ++this.names : 1 + Math.floor(random.between(0, this.names))
    return this.draw(by, target, drawName(number), timeoutMs)
  }

  private renew(target: Target): Promise<void> {
    this.key.renews()
    return this.isBft ? this.orderKey(target) : target.admin.newDrawKey({ timeoutMs: callMs })
  }

  private async orderKey({ admin, draws }: Target): Promise<void> {
    const text = newKeyOrderText((await admin.card()).clusterId, await draws.key())
    await admin.newDrawKey({ signed: operatorKey.sign(text), timeoutMs: callMs })
  }

  /** Requests a new key once. On BFT the call may end before the round does. */
  private renewOnce(where: string): Promise<boolean> {
    const { keys } = this.key
    const known = keys.length
    const [first = ''] = this.cluster.names
    let renewal: Promise<void> | undefined
    return this.retryUntil('honest dealers stay', `no key ${where}`, this.isBft ? settleMs : 0, (nodeOf) =>
      keys.length > known ? Promise.resolve() : (renewal ??= this.renew(nodeOf(first))),
    )
  }

  private async draw(by: string, { draws }: Target, name: string, timeoutMs = callMs): Promise<void> {
    const { cluster, values } = this
    const draw = await draws.draw(name, { timeoutMs })
    const wrong = drawError(name, draw, this.key.keys)
    if (wrong !== undefined) cluster.violations.add('draws are true', `${by} got ${wrong} for ${name}`)
    cluster.coverage.hit(values.first.has(name) ? 'draw: old name' : 'draw: new name')
    values.got(by, name, draw, cluster.watched.draws.log.revision)
  }

  /** After the faults: every member has a share and answers. Then the cheaters try to keep a new key from forming. */
  async settle(): Promise<void> {
    const { cluster, disks, knobs } = this
    if (knobs.drawers === 0) return
    const [first = ''] = cluster.names
    const limitMs = this.isBft ? bftSettleMs : settleMs
    const isWhole = await this.retryUntil('draws come', 'after the faults', limitMs, async (nodeOf) => {
      if (disks.isKeyLost) {
        exemptIn(cluster.coverage)('draws come: damage has left too few shares')
        await this.renew(nodeOf(first))
      }
      await nodeOf(first).draws.key({ timeoutMs: 2_000 })
      const lacking = cluster.names.filter((name) => cluster.node(name)?.status().draws?.hasShare !== true)
      if (lacking.length > 0) throw new Error(`no share on ${lacking.join(', ')}`)
      if (cluster.watched.draws.log.ceremony?.round !== null) throw new Error('a round goes on')
    })
    if (!isWhole || !(await this.askAll('after the faults'))) return
    await disks.searchAll()
    if (cluster.watched.draws.log.cheaters.size === 0) return
    this.cheat(true)
    const where = `against ${knobs.habits.join(', ')}`
    // No retries, because a later round might avoid the cheater by luck.
    if (await this.renewOnce(where)) await this.askAll(where)
    this.cheat(false)
  }

  private askAll(when: string): Promise<boolean> {
    const { cluster, random } = this
    const old = Array.from({ length: lastNames }, () => 1 + Math.floor(random.between(0, this.names)))
    return this.retryUntil('draws come', when, calmMs, async (nodeOf) => {
      const askOne = (name: string): Promise<void>[] =>
        [...old, ++this.names].map((number) => this.draw(name, nodeOf(name), drawName(number)))
      await Promise.all(cluster.names.flatMap(askOne))
    })
  }

  /**
   * Checks a cluster that was restored at a revision. It must return the earlier draws, and make new ones with a key of
   * its own.
   */
  async restored({ draws }: Target, revision: number): Promise<void> {
    const { cluster, values } = this
    if (this.knobs.drawers === 0) return
    for (const [name] of [...values.first].filter(([, first]) => first.revision <= revision).slice(-lastNames)) {
      values.got('the restored cluster', name, await draws.draw(name), revision)
      cluster.coverage.hit('draw: old name after a restore')
    }
    const name = drawName(++this.names)
    const wrong = drawError(name, await draws.draw(name), [await draws.key()])
    if (wrong !== undefined) cluster.violations.add('draws are true', `the restored cluster gave ${wrong}`)
  }

  /**
   * Retries `attempt` for up to `limitMs`, and resolves with whether it succeeded. If not, reports a violation of
   * `property`.
   */
  private async retryUntil(
    property: Property,
    when: string,
    limitMs: number,
    attempt: (nodeOf: (name: string) => Target) => Promise<void>,
  ): Promise<boolean> {
    const { cluster } = this
    const nodeOf = (name: string): Target => present(cluster.node(name), name)
    for (const endMs = cluster.time.nowMs + limitMs; ; await cluster.run(retryMs)) {
      const why = await cluster.answer(attempt(nodeOf), 3 * callMs).catch(messageOf)
      if (why === undefined) return true
      if (cluster.time.nowMs < endMs) continue
      cluster.violations.add(property, `${when}: ${why}`)
      return false
    }
  }
}
