/** The setting `foundUntil` of a simulated service, and the check that no empty cluster is founded after it. */
import { membersIn } from '../../../src/replica/members/configuration.ts'
import type { Founder } from '../../../src/replica/members/configuration.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { World } from './world.ts'

/** A founder reads its clock before it writes the founding list to its disk. */
const writeMsMax = 1_000

export class Permission {
  /** Whether the replicas were permitted to found the newest cluster. */
  coversLastFounding = true
  private untilMs = 0
  private readonly world: World
  private readonly trueWallMs: () => number
  /** The founding lists with which a replica has begun to form a cluster. */
  private readonly formed = new Set<string>()

  constructor(world: World) {
    this.world = world
    this.trueWallMs = new VirtualProcess('operator', world.time).begin().clock.wallMs
    this.grant(world.settings.permissionMs)
  }

  get foundUntil(): string {
    return new Date(this.untilMs).toISOString()
  }

  /** How much is left of it, by the clocks of new pods; negative once it has lapsed. */
  get leftMs(): number {
    return this.untilMs - this.wallMs
  }

  /** Whether the replicas need it to found an empty cluster. */
  get isNeeded(): boolean {
    const { hasArchive, listed, onQuorumLoss } = this.world.settings
    return onQuorumLoss === 'wait' && (listed === 0 || hasArchive === true)
  }

  private get wallMs(): number {
    return this.trueWallMs() + this.world.wallOffsetMs
  }

  /** The operator writes a new time into the settings, for the replicas that start from now on. */
  grant(forMs: number): void {
    this.untilMs = this.wallMs + forMs
  }

  /** A replica whose clock shows `wallMs` forms a cluster. Only the first to do so decides, and the other founders follow it. */
  forms(founders: readonly Founder[], wallMs: number): void {
    const list = JSON.stringify(founders)
    if (this.formed.has(list)) return
    this.formed.add(list)
    const isRestored = membersIn(founders).length === 1
    const lateMs = Math.round(wallMs - this.untilMs)
    this.coversLastFounding = isRestored || !this.isNeeded || lateMs <= writeMsMax
    if (!this.coversLastFounding)
      this.world.reportOf('no empty cluster is founded late')(`a cluster is formed ${lateMs} ms after foundUntil`)
  }
}
