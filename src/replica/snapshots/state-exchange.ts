/**
 * Replacing the state of a running member: by a snapshot that the core accepted, or to repair damaged state.
 *
 * The order is: no entry is open; nothing is being flushed; one durable write chooses the new database; only then do
 * machine and flusher go on with the new state. The log learns of the new state afterwards. So after a crash in between, the next start
 * finds a state that is ahead of the log, and can handle that.
 */
import { assert, messageOf } from '../../../base/index.ts'
import type { Message } from '../../../consensus/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Applier } from '../commands/applier.ts'
import type { Flusher } from '../data/flusher.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { ReceivedState, Snapshots } from './snapshots.ts'

export interface StateExchangeOptions {
  readonly ports: ReplicaPorts
  readonly applier: Applier
  readonly flusher: Flusher
  readonly snapshots: Snapshots
  /** The new machine is in place; `repaired` if the core does not know of the new state. */
  readonly exchanged: (machine: Machine, repaired: boolean, chosenFrom: number | undefined) => void
  /** The spare state of this peer was dropped, because it cannot take the place of this member's. */
  readonly overtaken: (from: number) => void
}

export class StateExchange {
  private readonly options: StateExchangeOptions
  /** The machine that is out of use while its database is closed. */
  private detached: Machine | undefined
  private last: Promise<unknown> = Promise.resolve()

  constructor(options: StateExchangeOptions) {
    this.options = options
  }

  /** The machine, whether it is in use or not. */
  get machine(): Machine | undefined {
    return this.options.applier.machine ?? this.detached
  }

  /**
   * Takes the machine out of use while `reopen` runs, because it reads from the database without waiting. After a failure
   * it stays out of use until a later call succeeds, or the state is replaced.
   */
  whileDetached(reopen: () => Promise<void>): Promise<void> {
    const { applier } = this.options
    return this.enqueue(async () => {
      while (!applier.atBoundary) await applier.boundary()
      this.detached = this.machine
      if (this.detached === undefined) return
      applier.exchange(undefined)
      await reopen()
      applier.exchange(this.detached)
      this.detached = undefined
    })
  }

  /** Switches durably to the received snapshot that the core has accepted, before the log records that snapshot. */
  async installForCore(message: Message): Promise<void> {
    const index = message.snapshot?.meta.index ?? 0
    const received = this.options.snapshots.take(index)
    assert(received !== undefined, () => `the snapshot at ${index} was received`)
    await this.install(received)
  }

  /** Switches to a received state, after any replacement still in progress. */
  install(received: ReceivedState): Promise<void> {
    return this.enqueue(() => this.switchTo(received))
  }

  /** Resolves when the replacements in progress have ended. */
  async idle(): Promise<void> {
    await this.last
  }

  private enqueue(run: () => Promise<void>): Promise<void> {
    const done = this.last.then(run)
    this.last = done.catch(() => undefined)
    return done
  }

  private async switchTo(received: ReceivedState): Promise<void> {
    const { applier, flusher, ports, exchanged, snapshots } = this.options
    await applier.boundaryOrBlocked()
    const { spareFrom } = received
    if (spareFrom !== undefined && !this.mayTakeSpare(received)) {
      snapshots.drop(received)
      return this.options.overtaken(spareFrom)
    }
    const isAsked = received.message === undefined && received.chosenFrom === undefined && spareFrom === undefined
    // Applying the log has overtaken the requested state.
    if (isAsked && received.machine.appliedIndex <= (this.machine?.appliedIndex ?? -1)) return snapshots.drop(received)
    // The operator has chosen another state meanwhile.
    if (received.chosenFrom !== undefined && received !== snapshots.chosenState) return snapshots.drop(received)
    if (applier.isBlocked) applier.abandonEntry()
    this.detached = undefined
    applier.exchange(undefined)
    await flusher.pause()
    await received.replacement.commit()
    const { machine } = received
    flusher.replace(machine)
    applier.exchange(machine)
    ports.metrics.add('nitrostate_snapshots_received_total')
    ports.logger.info({ index: machine.appliedIndex }, 'state replaced by a snapshot')
    exchanged(machine, received.message === undefined, received.chosenFrom)
  }

  /** The core hands out every entry only once, so a spare state must contain all that this member has begun to apply. */
  private mayTakeSpare({ machine }: ReceivedState): boolean {
    const { applier } = this.options
    return applier.atBoundary && machine.appliedIndex >= (applier.machine?.appliedIndex ?? Infinity)
  }

  /**
   * The state on disk is damaged: stops serving and fetches the state from a peer. The log is whole, so this node may still vote. The core
   * hands out every entry only once, so the new state must contain all entries that were applied, not only those that were flushed.
   */
  repair(reason: unknown): Promise<void> {
    this.options.ports.logger.error({ reason: messageOf(reason) }, 'state damaged: fetching it from a peer')
    return this.fetchAnew()
  }

  /** Drops the machine from memory, and fetches the state from a peer. */
  async fetchAnew(): Promise<void> {
    const { applier, flusher, snapshots } = this.options
    const reached = Math.max(this.machine?.appliedIndex ?? 0, flusher.durable.index)
    this.detached = undefined
    applier.abandonEntry()
    applier.exchange(undefined)
    const paused = flusher.pause()
    await this.enqueue(async () => {
      await paused
      // A snapshot that was on its way may have replaced the damaged state already.
      if (applier.machine !== undefined) return
      flusher.release()
      snapshots.fetch(reached)
    })
  }
}
