/**
 * Signs and casts a Simplex member's votes, and enforces the voting rules across restarts. In a view the member
 * notarizes at most one block, and never votes both to finalize and to nullify.
 *
 * Only `finalize` always waits for the disk. Other votes are sent at once in *reserved* views, for which the vote log
 * already records that this member may have voted. Losing those votes in a crash is harmless, because after the restart
 * the member votes for no block in those views.
 *
 * For example, the write of a finalize vote in view 10 reserves the views up to 14. The member notarizes a block in
 * view 11 and crashes before that vote is durable. After the restart it can only nullify views 11 to 14, so it can't
 * contradict the lost vote.
 */
import type { Ballots } from './ballots.ts'
import type { Effects } from './effects.ts'
import type { SimplexOptions } from './options.ts'
import type { Certificate, Message, Note, Vote, VoteKind } from './types.ts'

/**
 * How many views are reserved ahead. After a restart, up to this many views pass in which this member neither proposes
 * nor votes for a block.
 */
const viewsReserved = 4

export class Voter {
  /** While old votes are read from the disk, no new ones are cast. */
  isRestoring = true
  /** Own votes that were sent without waiting for the disk, and that the core has yet to count. */
  readonly uncounted: Vote[] = []
  /** Up to this view, this member may have cast votes that were lost in a restart. */
  private forgottenUntil = 0
  private reservedUntil = 0
  /** A node that is not a member of the epoch follows the chain without voting. */
  private readonly isMember: boolean
  private readonly options: SimplexOptions
  private readonly ballots: Ballots
  private readonly effects: () => Effects

  constructor(options: SimplexOptions, ballots: Ballots, effects: () => Effects) {
    this.options = options
    this.ballots = ballots
    this.effects = effects
    this.isMember = options.members.includes(options.self)
  }

  /** Restores a reservation from the vote log. */
  restoreReservation(note: Note): void {
    this.saved([note])
    this.forgottenUntil = this.reservedUntil
  }

  /** Call when these records are durable. */
  saved(notes: readonly Note[]): void {
    for (const note of notes) if (note.type === 'reserve') this.reservedUntil = Math.max(this.reservedUntil, note.view)
  }

  private get isReady(): boolean {
    return this.isMember && !this.isRestoring
  }

  /** Whether this member may have voted in this view before a restart, and lost the record. */
  hasForgotten(view: number): boolean {
    return view <= this.forgottenUntil
  }

  mayNotarize(view: number): boolean {
    const { own } = this.ballots.of(view)
    return this.isReady && !this.hasForgotten(view) && own.notarize === undefined && own.nullify === undefined
  }

  /** Votes to nullify a view. Returns false if that is not allowed or was already done. */
  nullify(view: number): boolean {
    const { own } = this.ballots.of(view)
    if (!this.isReady || view < this.ballots.firstView || own.finalize !== undefined || own.nullify !== undefined)
      return false
    const vote = this.signed('nullify', view, '')
    this.cast(vote, { type: 'vote', vote })
    return true
  }

  finalize({ view, hash }: Certificate): void {
    const { own, leaderEquivocated: isSplit } = this.ballots.of(view)
    if (!this.isReady || view < this.ballots.firstView || this.hasForgotten(view)) return
    if (isSplit || own.finalize !== undefined || own.nullify !== undefined) return
    if (own.notarize !== undefined && own.notarize.hash !== hash) return
    const vote = this.signed('finalize', view, hash)
    this.cast(vote, { type: 'vote', vote })
  }

  signed(kind: VoteKind, view: number, hash: string): Vote {
    const { base, ports, self } = this.options
    const subject = { kind, epoch: base.epoch, view, hash, ...ports.times() }
    return { ...subject, signer: self, signature: ports.sign(subject) }
  }

  /**
   * Logs a vote. It is sent and counted at once in a reserved view, unless it is a `finalize`; otherwise once it is
   * durable.
   */
  cast(vote: Vote, message: Message): void {
    const effects = this.effects()
    this.ballots.of(vote.view).own[vote.kind] = vote
    effects.notes.push({ type: 'vote', vote })
    if (vote.kind !== 'finalize' && vote.view <= this.reservedUntil) {
      effects.messages.push({ to: 0, message })
      this.uncounted.push(vote)
      return
    }
    effects.notes.push({ type: 'reserve', view: vote.view + viewsReserved })
    effects.votes.push(vote)
    effects.held.push({ to: 0, message })
  }
}
