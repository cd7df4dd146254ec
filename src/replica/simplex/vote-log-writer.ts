/**
 * Writes the Simplex core's records to the vote log, one write at a time, and then releases the votes that were waiting
 * for them to be durable.
 */
import type { Effects, Note } from '../../../consensus/simplex/index.ts'
import type { Batches } from './batches.ts'
import type { NoteWithBatches, Notes, RecoveryPoint } from './notes.ts'

/** Records that no message waits for are written once this many effects are queued. */
const waitingMax = 64

export interface VoteLogWriterEvents {
  /** The records of these effects are durable, so their held messages may be sent. */
  saved(effects: readonly Effects[]): void
  failed(error: unknown): void
}

export class VoteLogWriter {
  /** Resolves when the write in flight has ended. */
  writing: Promise<void> | undefined
  readonly notes: Notes
  private readonly batches: Batches
  private readonly events: VoteLogWriterEvents
  /** The effects queued for the next write. */
  private waiting: { readonly effects: Effects; readonly notes: readonly NoteWithBatches[] }[] = []
  private recoveryPoint: RecoveryPoint | undefined

  constructor(notes: Notes, batches: Batches, events: VoteLogWriterEvents) {
    this.notes = notes
    this.batches = batches
    this.events = events
  }

  /** Queues records. Their batches are captured now, because the mempool drops batches as soon as they are applied. */
  add(effects: Effects): void {
    if (effects.notes.length === 0) return
    this.waiting.push({ effects, notes: effects.notes.map((note) => ({ note, batches: this.batchesOf(note) })) })
  }

  private batchesOf(note: Note): readonly Uint8Array[] {
    if (note.type !== 'proposal') return []
    return note.proposal.block.batches.flatMap((id) => this.batches.get(id)?.bytes ?? [])
  }

  /** Reports how far the entry log is durable. The next write records it. */
  reached(recoveryPoint: RecoveryPoint): void {
    this.recoveryPoint = recoveryPoint
  }

  /**
   * Starts a write if a message is waiting for one, or the queue is long. Records that arrive meanwhile go into the
   * next write.
   */
  write(): void {
    const { events, notes, recoveryPoint, waiting } = this
    const isDue = waiting.length >= waitingMax || waiting.some(({ effects }) => effects.held.length > 0)
    if (this.writing !== undefined || !isDue) return
    this.waiting = []
    this.recoveryPoint = undefined
    const all = waiting.flatMap((one) => one.notes)
    this.writing = notes.write(all, recoveryPoint).then(
      () => {
        this.writing = undefined
        events.saved(waiting.map(({ effects }) => effects))
      },
      (error: unknown) => {
        this.writing = undefined
        events.failed(error)
      },
    )
  }

  /** Whether this member may have votes that are waiting for the disk. */
  get hasVotes(): boolean {
    return this.writing !== undefined || this.waiting.some(({ effects }) => effects.votes.length > 0)
  }

  /** Closes the vote log after the write in flight. */
  async close(): Promise<void> {
    await this.writing
    await this.notes.close()
  }
}
