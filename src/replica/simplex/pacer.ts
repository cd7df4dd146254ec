/**
 * Holds back the commands of this member's clients while its fuel is low, so that they wait here instead of being refused
 * in the log. A command's price is known only afterwards, so it is estimated from the latest ones, and half of the bucket
 * is kept for errors of the estimate.
 */
import type { Metrics } from '../../../base/index.ts'
import {
  CommandHeader,
  basePrice,
  decodeCommandHeader,
  decodeFrameCommand,
  isFrameCommand,
  mayOverdraw,
  noFuel,
} from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { errorOfResult } from '../../wire/index.ts'
import { commandsIn } from '../commands/frames.ts'
import type { Proposals, ProposedBatch } from '../commands/proposals.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { BatchBuilder } from './batch-builder.ts'

export interface PacerOptions {
  readonly memberStatus: Pick<MemberStatus, 'machine' | 'selfId'>
  readonly proposals: Proposals
  readonly metrics: Metrics
  /** Log time by this member's clock. */
  readonly now: () => number
}

export class Pacer {
  private readonly options: PacerOptions
  private readonly header = new CommandHeader()
  /** The estimated fuel of a command. */
  private price = basePrice(1024)
  private seen = { commands: 0, fuel: 0, refused: 0 }
  /** Searching the queues takes time, so it is done once a tick. */
  private maySearch = false

  constructor(options: PacerOptions) {
    this.options = options
  }

  /** Called once a tick. */
  tick(): void {
    const { memberStatus, metrics } = this.options
    const { machine } = memberStatus
    this.maySearch = true
    if (machine === undefined || machine.buckets.rate === 0) return
    this.learn(machine)
    metrics.set('nitrostate_bft_fuel_left_ratio', Math.max(0, this.leftIn(machine)) / machine.buckets.rate)
  }

  /**
   * Fills an entry with the waiting commands that this member can pay for. Keep-alives overtake those that must wait.
   * `hidden`: the commands in flight that `proposals` does not count, because it counts a frame as one.
   */
  fill(builder: BatchBuilder, hidden: number): ProposedBatch {
    const { proposals } = this.options
    builder.enough = Math.max(0, this.affordable() - hidden)
    if (builder.enough >= proposals.queued || !this.maySearch) return proposals.fill(builder, 0)
    this.maySearch = false
    proposals.promote((command) => {
      const isUrgent = this.isUrgent(command)
      if (isUrgent) builder.enough += commandsIn(command)
      return isUrgent
    })
    const batch = proposals.fill(builder, 0)
    // Clients send them again, and can then name the cause if they time out.
    if (this.isDeepInDebt) proposals.failWaiting(errorOfResult(noFuel))
    return batch
  }

  private isUrgent(command: Uint8Array): boolean {
    if (isFrameCommand(command)) return decodeFrameCommand(command).commands.every((inner) => this.isUrgent(inner))
    decodeCommandHeader(command, 0, command.length, this.header)
    return mayOverdraw(this.header)
  }

  /** Whether commands would have to wait for seconds. */
  private get isDeepInDebt(): boolean {
    const { machine } = this.options.memberStatus
    return machine !== undefined && this.leftIn(machine) < -2 * machine.buckets.rate
  }

  /** How many more commands may be sent now. */
  private affordable(): number {
    const { memberStatus, proposals } = this.options
    const { machine } = memberStatus
    if (machine === undefined || !machine.buckets.limitsAll || machine.buckets.rate === 0) return Infinity
    this.learn(machine)
    const spare = this.leftIn(machine) - machine.buckets.rate / 2
    return Math.max(0, Math.ceil(spare / this.price) - (proposals.pending - proposals.queued))
  }

  private leftIn({ buckets, logTime }: Machine): number {
    return buckets.leftOf(this.options.memberStatus.selfId, this.options.now() - logTime)
  }

  /** The estimate rises at once and falls slowly, so that a few cheap commands do not release many dear ones. */
  private learn({ billing }: Machine): void {
    const { memberStatus, metrics } = this.options
    const { commands, fuel, refused } = billing.spendingOf(memberStatus.selfId)
    const { seen } = this
    if (commands > seen.commands)
      this.price = Math.max((fuel - seen.fuel) / (commands - seen.commands), 0.7 * this.price)
    if (refused > seen.refused) metrics.add('nitrostate_bft_fuel_refusals_total', refused - seen.refused)
    this.seen = { commands, fuel, refused }
  }
}
