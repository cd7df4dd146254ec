/**
 * The core that is at work. Each epoch has one of its own, and so has the order behind a state that came from a peer.
 *
 * What proves the end of an epoch is on disk before the members change, and all that before the next epoch begins: a member that starts
 * again knows in which epoch it has voted.
 */
import { latin1 } from '../../../base/index.ts'
import { Simplex } from '../../../consensus/simplex/index.ts'
import type { Base, FinalBlock, Message, Note, SimplexPorts } from '../../../consensus/simplex/index.ts'
import type { ReplicaSizes } from '../ports/ports.ts'
import type { Batches } from './batches.ts'
import type { Committer } from './committer.ts'
import type { Electorate } from './electorate.ts'
import { baseBehind } from './ends.ts'
import type { FinalLog } from './final-log.ts'
import { Gathering } from './gathering.ts'
import type { Jump } from './jump.ts'

export interface CourseOptions {
  readonly selfId: number
  readonly delayMs: number
  readonly sizes: Pick<ReplicaSizes, 'manyCommands'>
  readonly nowMs: () => number
  readonly ports: SimplexPorts
  readonly electorate: Electorate
  readonly batches: Batches
  readonly committer: Committer
  readonly finalLog: FinalLog
  readonly jump: Jump
  /** Whether own votes are on their way to the disk. */
  readonly hasVotes: () => boolean
  /** Something was written, or another core is at work: does what follows. */
  readonly goOn: (core: Simplex) => void
  readonly failed: (error: unknown) => void
}

export class Course {
  core: Simplex | undefined
  readonly gathering: Gathering
  private readonly options: CourseOptions
  private isWriting = false
  /** Where an earlier process may have voted, which no core may forget. */
  private readonly reserves: Note[] = []
  /** What an earlier process has signed, for the first core. */
  private ownVotes: readonly Note[] = []

  constructor(options: CourseOptions) {
    this.options = options
    this.gathering = new Gathering(options.batches, options.nowMs, options.sizes.manyCommands)
  }

  /**
   * Goes on after a start. Whoever was let in lately may have a state from before that, and know the order only from then on: it has to ask
   * for the blocks between.
   */
  resume(base: Base, notes: readonly Note[]): void {
    const { committer, jump } = this.options
    this.ownVotes = notes.filter(({ type }) => type === 'vote' || type === 'reserve')
    if (base.nextIndex > committer.index + 1) jump.landedAt = committer.index
    else this.begin(base, notes)
  }

  /** Begins at a place of the log, with what this member has noted since. */
  begin(base: Base, notes: readonly Note[]): Simplex {
    const { batches, delayMs, electorate, nowMs, ports, selfId: self } = this.options
    const members = electorate.epochs.votersOf(base.epoch)
    const content = electorate.changes.with(batches, this.gathering)
    this.reserves.push(...notes.filter(({ type }) => type === 'reserve'))
    const known = [...this.reserves, ...notes]
    this.core = new Simplex({ self, members, base, delayMs, ports, content }, known, nowMs())
    return this.core
  }

  /** Whether final blocks may be applied. */
  mayCommit({ end }: Simplex): boolean {
    return end === undefined || this.options.electorate.isProven(end)
  }

  /** Goes on towards the next epoch, if this one is over. */
  turn(core: Simplex): void {
    const { committer, electorate, failed, finalLog, goOn } = this.options
    const { end } = core
    if (end === undefined || this.isWriting || core !== this.core) return
    const isProven = electorate.isProven(end)
    if (isProven && committer.index < end.block.index) return
    this.isWriting = true
    const written = (): void => {
      this.isWriting = false
      goOn(isProven ? this.beginBehind(end) : core)
    }
    const writing = isProven ? finalLog.flush() : electorate.prove(end)
    writing.then(written).catch(failed)
  }

  private beginBehind(end: FinalBlock): Simplex {
    this.options.electorate.changes.ended()
    const core = this.begin(baseBehind(end), [])
    // Whoever knows more answers that.
    core.greet(0)
    core.contentChanged(this.options.nowMs())
    return core
  }

  /** The blocks behind a state that came from a peer: the core begins anew with them, unless it can follow them as it is. */
  goOnBehind(from: number, message: Extract<Message, { type: 'chain' }>): void {
    const { core } = this
    const { batches, committer, electorate, hasVotes, jump, nowMs } = this.options
    const base = jump.baseOf(message)
    if (base === undefined || hasVotes()) return
    jump.landedAt = undefined
    if (core === undefined || base.view > core.chain.delivered.view) {
      committer.clear()
      // Nothing was ordered before the founding.
      const isFirst = base.hash === latin1(electorate.epochs.clusterId)
      batches.missed(isFirst ? undefined : base.view)
      const next = this.begin(base, core?.ballots.ownVotes ?? this.ownVotes)
      // It remembers no votes of views that were final for the one before, so it must not vote there.
      if (core?.epoch === base.epoch) next.skipTo(core.view)
    }
    this.core?.step(from, message, nowMs())
    // Not all that is behind the state may have fitted into one answer.
    this.core?.greet(0)
  }
}
