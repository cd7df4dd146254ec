/**
 * The simulated operator, who administers the cluster during a run: changes members, transfers leadership, saves
 * snapshots and does rolling restarts. Tasks run one at a time, each to completion. Permanently lost members are
 * replaced first; all other tasks are picked at random.
 */
import { isNitroError, messageOf } from '../../base/index.ts'
import type { Admin } from '../../src/api/index.ts'
import type { ClusterClient } from '../../src/testing/cluster/cluster-options.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { DamageBudget } from './faults/damage-budget.ts'
import { describeNodes } from './describe-nodes.ts'
import type { Knobs } from './knobs.ts'
import { addressOf } from '../../src/testing/cluster/member.ts'
import type { SeededRandom } from '../../src/testing/runtime/random.ts'
import { changeMembers, leavesEnoughHolders } from './signed-membership.ts'
import { inviteFrom } from '../../src/testing/cluster/client-identities.ts'

/** The least and the greatest number of Raft's members between changes. BFT has its founders' number, or one more. */
const raftSizes = [3, 4] as const

const restStepMs = 500
const callMs = 2_000
const startMs = 10_000
/** Time limit for the replacement of a lost member, which needs a snapshot and a promotion. */
const replacementMs = 30_000

export interface SavedSnapshot {
  readonly chunks: readonly Uint8Array[]
  /** The node's revision before the save. The revision of the saved state is between this one and the node's revision after the save. */
  readonly revisionMin: number
  readonly revisionMax: number
}

export class Operator {
  /** Whether a task is in progress. */
  busy = false
  /** The number of completed changes of members. */
  changes = 0
  saved: SavedSnapshot | undefined
  /** The current task, and the reason of its last refusal. */
  doing = ''
  lastError = ''
  private readonly cluster: Cluster
  private readonly damageBudget: DamageBudget
  private readonly knobs: Knobs
  private readonly random: SeededRandom
  private readonly process: ClusterClient
  /** Called before the operator requests a new key for draws. */
  private readonly renews: (() => void) | undefined
  /** How long a removal may take. The key of draws may have to be dealt first. */
  private readonly removalMs: number
  private next: number
  private ended = false

  constructor(cluster: Cluster, damageBudget: DamageBudget, knobs: Knobs, renews?: () => void) {
    this.renews = renews
    this.removalMs = knobs.drawers === 0 ? callMs : 10_000
    this.cluster = cluster
    this.damageBudget = damageBudget
    this.knobs = knobs
    this.random = cluster.random.split('operator')
    this.process = cluster.client('operator')
    this.next = cluster.names.length + cluster.liars.length + 1
  }

  /** Does one task after the other until {@link end}. Lost members are replaced even after that. */
  async begin(): Promise<void> {
    for (;;) {
      await this.rest(this.random.between(...this.knobs.operatorPauseMs))
      await this.replaceLostMembers()
      if (this.ended) return
      this.busy = true
      await this.anyTask()
      this.busy = false
    }
  }

  /** Replaces every lost member. If another task is in progress, that task is completed first. */
  async replaceLostMembers(): Promise<void> {
    if (this.busy) return
    this.busy = true
    for (const name of this.cluster.ruined) await this.replace(name)
    this.busy = false
  }

  /** Waits, but at most until {@link end}. */
  private async rest(ms: number): Promise<void> {
    const { time } = this.cluster
    const untilMs = time.nowMs + ms
    while (!this.ended && time.nowMs < untilMs) await this.sleep(Math.min(restStepMs, untilMs - time.nowMs))
  }

  /** Begins no further task. A task in progress is completed. */
  end(): void {
    this.ended = true
  }

  /** Whether no task is in progress and no lost member is left. */
  get idle(): boolean {
    return !this.busy && this.cluster.ruined.size === 0
  }

  /** Lets time pass until the task is done and every lost member is replaced, even if a loss shows only when the member starts. */
  async settle(): Promise<void> {
    const { cluster } = this
    const { ruined } = cluster
    await cluster.until(
      () => cluster.names.every((name) => cluster.node(name) !== undefined || ruined.has(name)),
      startMs,
    )
    void this.replaceLostMembers()
    if (await cluster.until(() => this.idle, replacementMs)) return
    cluster.violations.add(
      'progress',
      `the operator gets stuck, ${this.doing}: ${this.lastError}; ${describeNodes(cluster)}`,
    )
  }

  private async anyTask(): Promise<void> {
    const dice = this.random.between(0, 1)
    if (this.knobs.reconfigure && dice < 0.5) await this.changeMembers()
    else if (dice < 0.65) await this.transfer()
    else if (dice < 0.85) await this.saveSnapshot()
    else await this.rollingRestart()
  }

  private note(what: string): void {
    this.doing = what
    this.cluster.note('operator', what)
  }

  // ---- members

  /**
   * Whether membership changes need this operator's signature, as on BFT. A new member then has to run before it is
   * added.
   */
  private get signs(): boolean {
    return this.cluster.consensus === 'bft'
  }

  private signed(wish: Parameters<typeof changeMembers>[2]): (admin: Admin) => Promise<void> {
    return (admin) => changeMembers(this.cluster, admin, wish)
  }

  /** Changes the members, but not before the cluster is founded, and not while a node is damaged. */
  private async changeMembers(): Promise<void> {
    if (!this.damageBudget.founded || this.damageBudget.broken().length > 0) return
    this.damageBudget.changing = true
    const { liars, names } = this.cluster
    const [sizeMin, sizeMax] = this.signs ? [this.knobs.nodes, this.knobs.nodes + 1] : raftSizes
    const size = names.length + liars.length
    if (size < sizeMax && (size <= sizeMin || this.random.chance(0.5))) await this.add(`n${this.next++}`)
    else if (this.random.chance(0.7) || this.damageBudget.spare === 0) await this.remove()
    else await this.replaceHealthy()
    this.changes++
    this.damageBudget.changing = false
  }

  private async add(name: string): Promise<void> {
    this.note(`adds ${name}`)
    if (!this.signs)
      await this.retry((admin) => admin.addMember(name, addressOf(name), { timeoutMs: 2_000 }), 'MemberExists')
    if (this.cluster.tls === undefined || this.signs) this.cluster.add(name)
    else this.cluster.add(name, await this.invite())
    this.cluster.start(name)
    if (this.signs) await this.retry(this.signed({ joining: [name] }), 'MemberExists')
    await this.promotion(name)
    this.cluster.coverage.hit('operator: member added')
  }

  /** An invite for a machine. */
  private async invite(): Promise<string> {
    const { cluster, process, random } = this
    for (;;) {
      try {
        return await inviteFrom(cluster, process.life, random)
      } catch (error) {
        this.lastError = messageOf(error)
      }
      await this.sleep(200)
    }
  }

  private async promotion(name: string): Promise<void> {
    this.note(`waits for the promotion of ${name}`)
    await this.retry((admin) => checkVoter(admin, name), 'none')
    // A signed change makes the member a voter at once. It counts towards quorums from then on, but has no state yet.
    while (this.signs && this.cluster.node(name)?.status().ready !== true) await this.sleep(100)
  }

  private async remove(): Promise<void> {
    const name = this.random.pick(this.cluster.names)
    if (this.signs && !leavesEnoughHolders(this.cluster, name)) return
    this.note(`removes ${name}`)
    // The removed node ends by itself, perhaps before the answer arrives.
    this.cluster.release(name)
    const remove = (admin: Admin): Promise<void> => admin.removeMember(name, { timeoutMs: this.removalMs })
    if (this.signs) await this.retry((admin) => this.removeSigned(admin, name), 'MemberUnknown')
    else await this.takeOut(remove, 'MemberUnknown')
    await this.sleep(this.random.between(0, 2_000))
    this.cluster.crash(name)
    this.cluster.coverage.hit('operator: member removed')
  }

  /**
   * A leaving member that is down is started again, since the fault schedule no longer does that. Together with a
   * Byzantine member it would exceed the faults that the cluster tolerates, and its removal could never be ordered.
   */
  private removeSigned(admin: Admin, name: string): Promise<void> {
    if (this.cluster.liars.length > 0 && !this.cluster.isRunning(name)) this.cluster.start(name)
    return changeMembers(this.cluster, admin, { leaving: [name] })
  }

  private async replaceHealthy(): Promise<void> {
    const name = this.random.pick(this.cluster.names)
    // A disconnected member may know no current peer but the one that is to be replaced.
    if (!(await this.areAllLinked())) return
    if (this.signs && !leavesEnoughHolders(this.cluster, name)) return
    this.note(`takes ${name} out of service`)
    this.cluster.wipe(name)
    await this.replace(name)
    this.damageBudget.changing = true
    this.cluster.coverage.hit('operator: member replaced')
  }

  private async areAllLinked(): Promise<boolean> {
    const node = this.cluster.node(this.random.pick(this.cluster.names))
    if (node === undefined) return false
    let isLinked = false
    const look = async (): Promise<void> => {
      const members = await node.admin.members({ timeoutMs: 2_000 })
      isLinked = members.every(({ connected, name }) => connected || name === node.status().name)
    }
    await this.within(look()).catch(() => undefined)
    return isLinked
  }

  /** Replaces a member whose log or identity is lost by a new process with the same name. */
  private async replace(name: string): Promise<void> {
    if (!this.cluster.names.includes(name)) {
      this.cluster.ruined.delete(name)
      return
    }
    this.note(`replaces ${name}`)
    this.damageBudget.changing = true
    this.cluster.crash(name)
    // A repeated call does no harm. It only replaces the place that the first call made, which nobody has claimed.
    if (!this.signs)
      await this.takeOut((admin) => admin.replaceMember(name, undefined, { timeoutMs: this.removalMs }), 'none', name)
    if (this.cluster.tls === undefined || this.signs) this.cluster.replace(name)
    else this.cluster.replace(name, await this.invite())
    if (this.signs) await this.retry(this.signed({ joining: [name], leaving: [name] }), 'MemberExists', name)
    await this.promotion(name)
    this.damageBudget.changing = false
    this.cluster.coverage.hit('repair: member replaced after damage')
  }

  /**
   * Removes or replaces a member. If that is refused twice because the key of draws would be lost, requests a new key,
   * as the error advises.
   */
  private takeOut(change: (admin: Admin) => Promise<void>, done: string, except = ''): Promise<void> {
    if (this.knobs.drawers === 0) return this.retry(change, done, except)
    let refusals = 0
    const attempt = async (admin: Admin): Promise<void> => {
      if (refusals >= 2) {
        refusals = 0
        this.cluster.note('operator', 'gives the key of draws up')
        this.renews?.()
        await admin.newDrawKey({ timeoutMs: this.removalMs })
      }
      await change(admin).catch((error: unknown) => {
        if (isNitroError(error, 'UnsafeMembershipChange') && error.details['reason'] === 'draws') refusals++
        throw error
      })
    }
    return this.retry(attempt, done, except, this.removalMs)
  }

  // ---- the rest

  private async transfer(): Promise<void> {
    const to = this.random.chance(0.5) ? undefined : this.random.pick(this.cluster.names)
    this.note(`asks ${to ?? 'anyone'} to lead`)
    const { admin } = this.cluster.node(this.random.pick(this.cluster.names)) ?? {}
    if (admin === undefined) return
    try {
      await this.within(admin.transferLeadership(to, { timeoutMs: 2_000 }))
      this.cluster.coverage.hit('operator: transfer')
    } catch (error) {
      this.lastError = messageOf(error)
    }
  }

  private async saveSnapshot(): Promise<void> {
    const node = this.cluster.node(this.random.pick(this.cluster.names))
    if (node === undefined) return
    this.note(`saves a snapshot of ${node.status().name}`)
    const revisionMin = node.status().revision
    const chunks: Uint8Array[] = []
    const read = async (): Promise<void> => {
      for await (const chunk of node.admin.snapshot()) chunks.push(chunk.slice())
    }
    try {
      await this.within(read())
      // A node that has begun to repair its state meanwhile does not know its revision.
      const { revision } = node.status()
      this.saved = { chunks, revisionMin, revisionMax: revision === 0 ? Number.MAX_SAFE_INTEGER : revision }
      this.cluster.coverage.hit('operator: snapshot saved')
    } catch (error) {
      this.lastError = messageOf(error)
    }
  }

  /** Stops and starts one node after the other, as for an upgrade, and gives each some time to come back. */
  private async rollingRestart(): Promise<void> {
    this.note('restarts one node after the other')
    for (const name of this.cluster.names) {
      if (!this.cluster.names.includes(name)) continue
      this.cluster.stop(name)
      await this.sleep(this.random.between(50, 500))
      this.cluster.start(name)
      for (let tries = 0; tries < 20 && this.cluster.node(name)?.status().ready !== true; tries++) await this.sleep(100)
    }
    this.cluster.coverage.hit('operator: rolling restart')
  }

  /** Asks one node after the other until the change is made. The error code `done` shows that an earlier attempt has made it. */
  private async retry(change: (admin: Admin) => Promise<void>, done: string, except = '', ms = callMs): Promise<void> {
    for (;;) {
      const name = this.random.pick(this.cluster.names)
      const node = name === except ? undefined : this.cluster.node(name)
      try {
        if (node !== undefined) {
          await this.within(change(node.admin), ms)
          return
        }
      } catch (error) {
        if (isNitroError(error) && error.code === done) return
        this.lastError = messageOf(error)
      }
      await this.sleep(this.random.between(20, 200))
    }
  }

  /** Waits for an answer, but not forever, because a killed node never answers. */
  private within(answer: Promise<unknown>, ms = callMs): Promise<void> {
    return new Promise((resolve, reject) => {
      this.process.life.scheduler.after(ms + 2_000, () => reject(new Error('no answer')))
      answer.then(() => resolve(), reject)
    })
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.process.life.scheduler.after(ms, resolve)
    })
  }
}

/** Checks that a new member is a voter. The leader promotes it when it has caught up. */
async function checkVoter(admin: Admin, name: string): Promise<void> {
  const members = await admin.members({ timeoutMs: 2_000 })
  const { role, incarnation } = members.find((member) => member.name === name) ?? {}
  if (role !== 'voter' || incarnation === '') throw new Error(`${name} is ${role ?? 'no member'}`)
}
