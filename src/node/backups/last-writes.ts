/** Drives `last-writes-step.ts`, which gets the last writes into the archive: shows it the member, and carries out its actions. */
import { Backoff } from '../../../base/index.ts'
import type { Group, Replica, ShippingStatus } from '../../replica/index.ts'
import { TaskLoop, Wakeup, pause } from '../../waiting/index.ts'
import type { Point } from './changes-file.ts'
import { initialState, step } from './last-writes-step.ts'
import type { Action, Input, LogPoint, State, View } from './last-writes-step.ts'
import { timeText } from './names.ts'
import type { BackupRecords } from './records.ts'

/** The chains of this member. */
export interface Shipper {
  readonly stage: ShippingStatus['stage']
  /** Whether changes can be shipped without a new full backup. */
  readonly hasChain: boolean
  readonly shipped: Point | undefined
  /** Ships what has been applied, without waiting for the interval. */
  hurry(): void
  /** Resolves when the base is shipped, or at once if one is under way. */
  beginChain(): Promise<void>
  /** Ends the chain, unless this member is the cluster's maker. */
  endUnclaimedChain(): void
}

const pollMs = { idle: 500, urgent: 100, closing: 10 }
const retryMs = { first: 500, max: 120_000 }

export class LastWrites {
  private readonly replica: Replica
  private readonly records: BackupRecords
  private readonly shipper: Shipper
  private readonly loop: TaskLoop
  private readonly wakeup: Wakeup
  private readonly backoff: Backoff
  private state: State = initialState
  private polling: Promise<void> | undefined

  constructor(replica: Replica, records: BackupRecords, shipper: Shipper) {
    const { random, scheduler } = replica.ports
    this.replica = replica
    this.records = records
    this.shipper = shipper
    this.wakeup = new Wakeup(scheduler)
    this.backoff = new Backoff(retryMs.first, retryMs.max, random)
    this.loop = new TaskLoop(scheduler, {
      firstWait: { ms: 0 },
      step: () => {
        const view = this.view()
        if (view !== undefined) this.take({ type: 'review', view })
        const ms = this.isUrgent ? pollMs.urgent : pollMs.idle
        return Promise.resolve({ ms: Infinity, wakeOn: this.wakeup.sleep(ms, this.loop.signal) })
      },
    })
    if (replica.discovery !== undefined) this.loop.start()
  }

  /** Whether this member or a peer needs the archive to be complete. */
  get isUrgent(): boolean {
    return this.state.isUrgent
  }

  beginClosing(): void {
    this.take({ type: 'close', nowMs: this.nowMs })
    this.wakeup.notify()
  }

  /** Without `mayWait`, this member only ships the changes of a chain that it has already. */
  async finishClosing(mayWait: boolean): Promise<void> {
    const view = this.view()
    if (view === undefined) return
    this.take({ type: 'finish', view, mayWait })
    await (this.polling ??= this.pollUntilDone())
  }

  stop(): void {
    this.loop.stop()
  }

  private get nowMs(): number {
    return this.replica.ports.clock.monotonicMs()
  }

  /** Undefined before the member has started, and after it has ended. */
  private view(): View | undefined {
    const { ended, group } = this.replica
    if (group === undefined || ended || this.loop.signal.aborted) return undefined
    const { autopilot, configuration, isLeader, ordering, selfId } = group
    const { hasChain, shipped, stage } = this.shipper
    return {
      nowMs: this.nowMs,
      selfId,
      isLeader,
      reachesLeader: ordering.reachesLeader,
      isSoleVoter: configuration.confState.voters.every((id) => id === selfId),
      majority: autopilot?.majority,
      hasServed: hasServed(group),
      applied: appliedPoint(group),
      stage,
      hasChain,
      shipped,
      peers: autopilot?.peersShipping ?? [],
    }
  }

  private async pollUntilDone(): Promise<void> {
    while (this.state.phase.name !== 'done') {
      await pause(this.replica.ports.scheduler, pollMs.closing)
      const view = this.view()
      if (view === undefined) return
      this.take({ type: 'poll', view })
    }
  }

  private take(input: Input): void {
    const { state, actions } = step(this.state, input)
    this.state = state
    for (const action of actions) this.perform(action)
  }

  private perform(action: Action): void {
    const { group } = this.replica
    switch (action.type) {
      case 'stopAnswering':
        this.backoff.reset()
        return group?.stopAnswering()
      case 'hurry':
        return this.shipper.hurry()
      case 'beginChain':
        return void this.beginChain()
      case 'endUnclaimedChain':
        return this.shipper.endUnclaimedChain()
      case 'report':
        if (group?.autopilot === undefined) return
        group.autopilot.onPeersChanged = this.wakeup.notify
        return group.autopilot.reportShipping(action.status)
      case 'logMissing':
        return this.logMissing(action.message, action.last, action.shipped)
    }
  }

  private async beginChain(): Promise<void> {
    try {
      await this.shipper.beginChain()
      this.backoff.reset()
      this.take({ type: 'chainBegun' })
    } catch {
      this.take({ type: 'chainFailed', retryAtMs: this.nowMs + this.backoff.nextMs() })
    }
  }

  private logMissing(message: string, last: LogPoint, shipped: LogPoint): void {
    const timeMs = this.records.current?.shipped?.timeMs
    const fields = {
      missingEntries: last.index - shipped.index,
      ...(shipped.index > 0 && { missingRevisions: last.revision - shipped.revision }),
      lastRecordedPoint: timeMs === undefined ? 'none' : timeText(timeMs),
    }
    this.replica.ports.logger.error(fields, message)
  }
}

/** A member that has never caught up may be of a cluster that was replaced long ago, and has acknowledged nothing since its start. */
function hasServed({ applier, catchUp, conflict, isLeader, machine }: Group): boolean {
  // The backup of a cluster that has only just been founded would make the next one a restored cluster, for nothing.
  const isUnused = applier.commands === 0 && machine?.activation.active.flags.length === 0
  return !isUnused && conflict === undefined && (catchUp.wasDone || isLeader)
}

/** The first commands of an entry are acknowledged before the whole entry is applied. */
function appliedPoint({ applier, flusher, machine }: Group): LogPoint {
  if (machine === undefined) return flusher.durable
  return { index: machine.appliedIndex + (applier.atBoundary ? 0 : 1), revision: machine.revision }
}
