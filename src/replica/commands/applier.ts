/**
 * Applies committed log entries to the state machine, in time slices.
 *
 * A slice ends after a command once `sliceMs` have passed, so that ticks and messages are not delayed. Commands stay
 * atomic to readers, because nothing else runs inside a command. A command's result is sent as soon as the command has
 * run. The consensus core delivers entries in runs (`CommittedRun`), and its applied index advances when a whole run is
 * applied.
 *
 * The machine can be absent while its state is being repaired, and a machine loaded from a snapshot can replace it. The
 * applier skips entries that the new machine already contains.
 *
 * A slice that calls a program in code runs within the interrupter. After an interruption the applier is blocked: its
 * entry stays open, and continues with the same call when it is unblocked.
 */
import { NitroError, assert } from '../../../base/index.ts'
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { answerBytes, callsUserProgram, readEntryHeader } from '../../../execution/index.ts'
import type { Answer, Machine, MethodCall, Trust } from '../../../execution/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import { ChangeSignal } from '../ports/change-signal.ts'
import { Interruption } from '../ports/interrupter.ts'
import type { Interrupter } from '../ports/interrupter.ts'
import type { CommittedRun, FrameRecorder } from './ordering.ts'
import type { Proposals, ProposedBatch } from './proposals.ts'
import { recover } from './recover.ts'

export interface ApplierEvents {
  /** Applies a configuration entry: updates the core and gives the new member table to the machine. */
  configuration(entry: Entry): void
  /** A configuration entry was skipped, because the machine already contains it. */
  passed(entry: Entry): void
  /** The machine has started an entry. Returns undefined unless the entry has signed frames. */
  started?(machine: Machine, entry: Entry): FrameRecorder | undefined
  /** The machine's applied index moved by one entry. */
  applied(entry: Entry): void
  /** A run is fully applied, and can be acknowledged to the core. */
  done(run: CommittedRun): void
  /** The machine or the log is broken; the node can't go on as it is. */
  failed(error: unknown): void
  /** A call was interrupted, and the applier is blocked. */
  interrupted?(call: MethodCall, interruption: Interruption): void
  /** Whether applying has to wait, because flushing is behind. */
  mustWait(): boolean
}

/** The entry that is being applied. */
interface OpenEntry {
  readonly batch: ProposedBatch | undefined
  readonly frames: FrameRecorder | undefined
  done: number
}

const sliceMs = 5
const commandsPerClockCheck = 16

export class Applier {
  machine: Machine | undefined
  /** Commands applied by this process. */
  commands = 0
  /**
   * The end of the last finished run; 0 before the first. The core may still read all later entries, even if a state
   * from a peer contains them already.
   */
  acknowledgedIndex = 0
  /** Whether applying waits in the middle of an entry, at a call that was interrupted. */
  isBlocked = false
  private readonly unblocked = new ChangeSignal()
  private readonly interrupter: Interrupter | undefined
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly proposals: Proposals
  private readonly events: ApplierEvents
  private readonly work: CommittedRun[] = []
  private position = 0
  private open: OpenEntry | undefined
  private scheduled = false
  private stopped = false
  /** The trust state of the last machine, while there is no machine. */
  private lastTrust: Trust | undefined
  /** Whether the last machine had authentication enabled; undefined if there has been none. */
  hadAuth: boolean | undefined
  /** The applied index of the last machine; undefined if there has been none. */
  private hadIndex: number | undefined
  /** The applied index at the last tick. */
  private tickedIndex = 0
  private readonly sink = (position: number, stored: Answer): void => {
    this.commands++
    const { open } = this
    if (open === undefined) return
    const { batch } = open
    open.done = position + 1
    const owner = batch?.owners[position]
    if (open.frames?.take(position, stored, owner, batch?.tags[position] ?? 0) === true) return
    if (batch === undefined || owner === undefined) return
    const answer = typeof stored === 'number' ? stored : (this.machine?.explained(stored) ?? stored)
    if (position > 0 && batch.owners[position - 1] !== owner) batch.owners[position - 1]?.runEnded?.()
    const tag = batch.tags[position] as number
    if (owner.completedWith === undefined) owner.completed(tag, answerBytes(answer))
    else owner.completedWith(tag, answer)
  }

  constructor(
    clock: Clock,
    scheduler: Scheduler,
    proposals: Proposals,
    events: ApplierEvents,
    interrupter?: Interrupter,
  ) {
    this.interrupter = interrupter
    this.clock = clock
    this.scheduler = scheduler
    this.proposals = proposals
    this.events = events
  }

  /** True between two entries: the only time at which the machine may be sealed or exchanged. */
  get atBoundary(): boolean {
    return this.open === undefined
  }

  /** Waits until the current entry is applied. Throws `Closed` if the applier stopped in the middle of that entry. */
  async boundary(): Promise<void> {
    while (!this.atBoundary) {
      if (this.stopped) throw new NitroError('Closed', 'the node stopped in the middle of an entry')
      await (this.isBlocked ? this.unblocked.next() : nextTurn(this.scheduler))
    }
  }

  /** As {@link boundary}, but also returns at an interrupted call, which may block the entry for long. */
  async boundaryOrBlocked(): Promise<void> {
    while (!this.atBoundary && !this.isBlocked && !this.stopped) await nextTurn(this.scheduler)
    if (this.stopped && !this.atBoundary) await this.boundary()
  }

  /** The number of entries that are queued and not yet applied. */
  get backlog(): number {
    return this.work.reduce((sum, run) => sum + run.entries.length, 0) - this.position
  }

  /** Queues a run of committed entries, and applies as much of it in this turn as the time slice allows. */
  push(run: CommittedRun): void {
    this.work.push(run)
    if (!this.scheduled) this.run()
  }

  /** Whether no entry was applied since the last tick, and none is open. */
  get isQuiet(): boolean {
    const { machine } = this
    return machine?.appliedIndex === this.tickedIndex && this.atBoundary && machine.damage === undefined
  }

  /** Whether a tick would find nothing to do. */
  get isIdle(): boolean {
    return this.isQuiet && this.machine?.isFreeingMemory === false
  }

  /** Called periodically. If no entry was applied since the last call, releases memory and returns true. */
  tick(): boolean {
    const { isQuiet, machine } = this
    if (machine === undefined || !this.atBoundary || machine.damage !== undefined) return false
    this.tickedIndex = machine.appliedIndex
    if (isQuiet) machine.rest()
    return isQuiet
  }

  /** Resumes applying after `mustWait`, or after a machine was installed or a module became ready. */
  resume(): void {
    if (!this.scheduled) this.run()
  }

  /** Continues with the call that was interrupted. */
  unblock(): void {
    this.isBlocked = false
    this.unblocked.fire()
    if (!this.scheduled) this.schedule()
  }

  /** Replaces the machine. Allowed only between entries. */
  exchange(machine: Machine | undefined): void {
    assert(this.open === undefined, 'the machine is exchanged between entries')
    this.lastTrust = machine === undefined ? this.trust : undefined
    this.hadAuth = this.machine?.auth.enabled ?? this.hadAuth
    this.hadIndex = this.machine?.appliedIndex ?? this.hadIndex
    this.machine = machine
  }

  /**
   * The error for requests that could need a right, until a member that joins has got its first state. In its empty
   * machine authentication is disabled, whatever holds in the cluster.
   */
  get joiningRefusal(): NitroError | undefined {
    if ((this.machine?.appliedIndex ?? this.hadIndex) !== 0) return undefined
    return new NitroError('Unavailable', 'this member waits for its first state, and does not know yet who may do what')
  }

  /**
   * The machine's trust state. While there is no machine the last known state applies, so that revoked access stays
   * revoked during a repair.
   */
  get trust(): Trust | undefined {
    return this.machine?.trust ?? this.lastTrust
  }

  /** Abandons the entry that could not be applied. Its remaining commands fail with `executed: 'maybe'`. */
  abandonEntry(): void {
    const { open } = this
    this.open = undefined
    this.stopped = false
    this.isBlocked = false
    this.unblocked.fire()
    if (open?.batch === undefined) return
    const error = new NitroError('Unavailable', 'this node replaces its state', { executed: 'maybe' })
    open.frames?.abandon(error)
    this.proposals.abandon(open.batch, open.done, error)
  }

  /** Stops applying. A partly applied entry stays open, and its remaining commands fail with `executed: 'maybe'`. */
  stop(): void {
    this.stopped = true
    this.unblocked.fire()
    const { open } = this
    if (open?.batch === undefined) return
    this.open = { batch: undefined, frames: undefined, done: 0 }
    const error = new NitroError('Closed', 'the node is stopping', { executed: 'maybe' })
    open.frames?.abandon(error)
    this.proposals.abandon(open.batch, open.done, error)
  }

  private schedule(): void {
    this.scheduled = true
    this.scheduler.endOfTurn(() => {
      this.scheduled = false
      this.run()
    })
  }

  private run(): void {
    if (this.stopped) return
    try {
      this.slice(this.interrupter)
    } catch (error) {
      this.failed(error)
    }
  }

  private runWithin(interrupter: Interrupter): void {
    this.scheduled = true
    interrupter.run(() => {
      this.scheduled = false
      this.slice(undefined)
    }, this.failed)
  }

  private readonly failed = (error: unknown): void => {
    const { machine } = this
    if (error instanceof Interruption && machine?.interruptedCall !== undefined) {
      recover(machine, this.interrupter, this.failed)
      this.isBlocked = true
      this.open?.batch?.owners[this.open.done - 1]?.runEnded?.()
      this.events.interrupted?.(machine.interruptedCall, error)
    } else {
      this.stopped = true
      this.events.failed(error)
    }
  }

  /** With `interrupter`, the slice ends before an entry that calls a program, and the next one runs within it. */
  private slice(interrupter: Interrupter | undefined): void {
    const untilMs = this.clock.monotonicMs() + sliceMs
    while (this.work.length > 0 && !this.stopped && !this.isBlocked) {
      const machine = this.machine
      if (machine === undefined) return
      const run = this.work[0] as CommittedRun
      while (this.position < run.entries.length) {
        if (this.open === undefined && this.events.mustWait()) return
        const entry = run.entries[this.position] as Entry
        if (entry.index <= machine.appliedIndex) this.pass(entry)
        else if (this.open === undefined && awaitsModule(machine, entry)) return
        else if (interrupter !== undefined && runsProgramInCode(machine, entry)) return this.runWithin(interrupter)
        else if (!this.applyEntry(machine, entry, run, untilMs)) return this.schedule()
        this.position++
        if (this.machine !== machine) break
        if (this.clock.monotonicMs() >= untilMs) return this.schedule()
      }
      if (this.position < run.entries.length) continue
      this.position = 0
      this.work.shift()
      this.acknowledgedIndex = run.entries.at(-1)?.index ?? this.acknowledgedIndex
      this.events.done(run)
    }
  }

  private pass(entry: Entry): void {
    if (entry.type !== 'normal') this.events.passed(entry)
  }

  /** Starts or continues applying an entry. Returns false if the time slice ends first. */
  private applyEntry(machine: Machine, entry: Entry, { isOwn }: CommittedRun, untilMs: number): boolean {
    if (this.open === undefined) {
      assert(
        entry.index === machine.appliedIndex + 1,
        () => `entry ${entry.index} follows applied index ${machine.appliedIndex}`,
      )
      const batch = this.proposals.applying(entry.index, entry.term)
      if (entry.type !== 'normal') {
        this.events.configuration(entry)
        this.events.applied(entry)
        return true
      }
      if (entry.data.length === 0) {
        machine.skipEntry(entry.index, entry.term)
        this.events.applied(entry)
        return true
      }
      machine.startEntry(entry.index, entry.term, entry.data, batch !== undefined || isOwn === true)
      this.open = { batch, frames: this.events.started?.(machine, entry), done: 0 }
    }
    const { modules } = machine
    for (let sinceClockCheck = 1; machine.step(this.sink); sinceClockCheck++) {
      if (sinceClockCheck % commandsPerClockCheck !== 0 && !modules.hasRun) continue
      modules.hasRun = false
      if (this.clock.monotonicMs() >= untilMs) return false
    }
    machine.finishEntry()
    this.open.frames?.finish()
    this.open.batch?.owners.at(-1)?.runEnded?.()
    this.open = undefined
    this.events.applied(entry)
    return true
  }
}

/** Whether the entry could call a module that is not ready yet. Throws like `startEntry` if the entry is malformed. */
function awaitsModule({ logTime, modules }: Machine, { data, type }: Entry): boolean {
  if (modules.unprepared.length === 0 || type !== 'normal' || data.length === 0) return false
  return modules.lateFor(Math.max(logTime, readEntryHeader(data).logTime))
}

function runsProgramInCode(machine: Machine, entry: Entry): boolean {
  return machine.hasProgramsInCode && entry.type === 'normal' && callsUserProgram(entry.data)
}
