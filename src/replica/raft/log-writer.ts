/**
 * Persists the entries, hard state and snapshots that the Raft core outputs, with group commit: one write runs at a
 * time, and everything queued meanwhile goes into the next.
 *
 * Messages that depend on a write are sent after it. Those are the responses that the core attached, and vote requests,
 * whose term must be on disk. Responses addressed to this node are stepped into the core like a peer's.
 */
import { assert } from '../../../base/index.ts'
import type { Entry, HardState, Message } from '../../../consensus/index.ts'
import type { DurableLog, LogBatch } from '../../disk/index.ts'

/** The storage work of one Ready, and the messages to send after it. */
interface Job {
  readonly message: Message | undefined
  readonly held: readonly Message[]
}

export interface LogWriterEvents {
  /** Durable: these messages may leave now. */
  release(messages: readonly Message[]): void
  /** A snapshot has to replace log and state; resolves when the state is switched durably. */
  install(message: Message): Promise<void>
  /** This batch is durable. */
  written(batch: LogBatch): void
  failed(error: unknown): void
}

export class LogWriter {
  private readonly log: DurableLog
  private readonly events: LogWriterEvents
  private jobs: Job[] = []
  private stopped = false
  /** Whether a write is in flight. */
  writing = false

  constructor(log: DurableLog, events: LogWriterEvents) {
    this.log = log
    this.events = events
  }

  /** The write in flight. */
  get pendingWrite(): object | undefined {
    return this.current
  }

  /** The number of Readys that wait for the next write. */
  get queued(): number {
    return this.jobs.length
  }

  /** Queues a `MsgStorageAppend`. The messages in `held` are released together with its responses. */
  push(message: Message | undefined, held: readonly Message[]): void {
    if (this.jobs.length === 0 && !this.writing && (message === undefined || this.takeCommit(message))) {
      this.release([{ message, held }])
      return
    }
    this.jobs.push({ message, held })
    if (!this.writing) this.start()
  }

  /** At low rates every second message only moves the commit index. Returns whether this one did, and so is done. */
  private takeCommit(message: Message): boolean {
    const { entries, snapshot } = message
    if (this.stopped || entries.length > 0 || snapshot !== undefined) return false
    const hardState = hardStateOf(message)
    if (hardState === undefined || !this.log.advanceCommit(hardState)) return false
    this.events.written({ entries, hardState })
    return true
  }

  /** Releases all messages together, so that they share a frame. */
  private release(batch: readonly Job[]): void {
    const messages: Message[] = []
    for (const { message, held } of batch) {
      if (message !== undefined) for (const response of message.responses) messages.push(response)
      for (const request of held) messages.push(request)
    }
    this.events.release(messages)
  }

  /** Starts no more writes. A write in flight still completes. */
  stop(): void {
    this.stopped = true
    this.jobs = []
  }

  /** Resolves when no write is in flight. */
  async idle(): Promise<void> {
    while (this.current !== undefined) await this.current
  }
  private current: Promise<void> | undefined

  private start(): void {
    if (this.stopped || this.jobs.length === 0) return
    const batch = this.takeBatch()
    this.writing = true
    this.current = this.write(batch).then(
      () => {
        this.current = undefined
        this.writing = false
        if (this.stopped) return
        this.release(batch)
        this.start()
      },
      (error: unknown) => {
        this.current = undefined
        this.writing = false
        this.stopped = true
        this.events.failed(error)
      },
    )
  }

  /** Takes all waiting jobs, but a snapshot is written alone. */
  private takeBatch(): Job[] {
    const at = this.jobs.findIndex((job) => job.message?.snapshot !== undefined)
    if (at < 0) return this.jobs.splice(0)
    return this.jobs.splice(0, at === 0 ? 1 : at)
  }

  private async write(batch: readonly Job[]): Promise<void> {
    const first = batch[0] as Job
    if (first.message?.snapshot !== undefined) {
      assert(batch.length === 1, 'a snapshot is written alone')
      const { meta } = first.message.snapshot
      await this.events.install(first.message)
      await this.persist({
        entries: first.message.entries,
        hardState: hardStateOf(first.message),
        snapshot: { index: meta.index, term: meta.term },
      })
      return
    }
    let entries: Entry[] | readonly Entry[] = []
    let hardState: HardState | undefined
    for (const { message } of batch) {
      if (message === undefined) continue
      entries = joinEntries(entries, message.entries)
      hardState = hardStateOf(message) ?? hardState
    }
    if (entries.length === 0 && hardState === undefined) return
    await this.persist({ entries, hardState })
  }

  private async persist(batch: LogBatch): Promise<void> {
    await this.log.write(batch)
    this.events.written(batch)
  }
}

/** Returns the hard state in a `MsgStorageAppend`; all zero means that there is none. */
function hardStateOf(message: Message): HardState | undefined {
  const { term, vote, commit } = message
  return term === 0 && vote === 0 && commit === 0 ? undefined : { term, vote, commit }
}

/** Joins `more` to `entries`. Where both have an index, `more` replaces `entries` from there on (it is a newer leader's suffix). */
function joinEntries(entries: readonly Entry[], more: readonly Entry[]): readonly Entry[] {
  if (more.length === 0) return entries
  if (entries.length === 0) return more
  const first = (more[0] as Entry).index
  const start = (entries[0] as Entry).index
  assert(first <= start + entries.length, () => `entries up to ${start + entries.length - 1}, then ${first}`)
  return [...entries.slice(0, Math.max(first - start, 0)), ...more]
}
