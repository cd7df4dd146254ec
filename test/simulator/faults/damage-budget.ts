/**
 * Decides which nodes the simulator may damage. A quorum of nodes must keep a good log and a good state, because data
 * that no quorum has can't be recovered. A node counts as broken from its damage until it has recovered: it has
 * reopened and is ready, or, if its log was damaged, it was replaced and is a voter.
 */
import { faultyOf } from '../../../consensus/simplex/index.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { DamageRule } from '../knobs.ts'

interface DamageRecord {
  readonly member: string
  /** The node's life at the time of the damage. This life may have read the damaged place before; a later life reads it afterwards. */
  readonly life: number
}

export class DamageBudget {
  /** Whether members are being changed. Meanwhile nothing may be damaged. */
  changing = false
  private readonly cluster: Cluster
  private readonly rule: DamageRule
  private readonly damaged = new Map<string, DamageRecord>()

  constructor(cluster: Cluster, rule: DamageRule) {
    this.cluster = cluster
    this.rule = rule
  }

  /** Whether the cluster was founded. Until then no node may lose its data, because the founding list names the directory of every node. */
  get founded(): boolean {
    const { consensus, watched } = this.cluster
    return consensus === 'bft' ? watched.machines.highest > 0 : watched.elections.terms > 0
  }

  /** Whether a node may be damaged at this moment. */
  allows(name: string): boolean {
    return this.rule === 'any' || this.allowsLoss(name)
  }

  /** Whether a node may lose its directory. If all nodes lost theirs, they would rightly form a new cluster. */
  allowsLoss(name: string): boolean {
    if (this.rule === 'none' || this.changing || !this.founded) return false
    const others = this.broken().filter((one) => one !== name)
    return others.length < this.spare
  }

  /** How many more nodes may fail while the others continue. Byzantine members count as failed already. */
  get spare(): number {
    const { consensus, liars, names } = this.cluster
    if (consensus === 'bft') return faultyOf(names.length + liars.length) - liars.length
    return Math.floor((names.length - 1) / 2)
  }

  recordDamage(name: string): void {
    this.damaged.set(name, { member: name, life: this.cluster.member(name).lives })
  }

  /** The nodes that are permanently damaged or have not recovered yet. */
  broken(): string[] {
    for (const [name, record] of this.damaged) if (this.healed(name, record)) this.damaged.delete(name)
    return [...new Set([...this.damaged.keys(), ...this.cluster.ruined])]
  }

  private healed(name: string, { life }: DamageRecord): boolean {
    if (!this.cluster.names.includes(name)) return true
    const member = this.cluster.member(name)
    const status = member.node?.status()
    if (this.cluster.ruined.has(name) || member.openedIn <= life || status === undefined) return false
    const whole = status.ready && status.appliedIndex > 0 && (status.role === 'leader' || status.role === 'follower')
    if (whole && member.ruin === 'maybe') member.ruin = 'no'
    return whole
  }
}
