/**
 * Waits for keys to reach a state, for a client that trusts no member. Watches are one member's word, so a watch only says
 * when to read, and every result comes from a verified read. Such a read is also made every two seconds, because the member
 * may withhold events.
 *
 * A state that passes, such as a barrier that is lifted and raised again, may be gone by the next read. It is confirmed by a
 * read at the revision that the watch names. No read can show that such a moment was withheld, so the watch is repeated
 * from its beginning at other members, with growing pauses.
 */
import { Backoff, concatBytes, isNitroError, latin1 } from '../../base/index.ts'
import { decodeRangeResult, encodeRangeArgs } from '../../execution/codec.ts'
import type { KeyRange, KvEntry } from '../../execution/codec.ts'
import { atMost, pause } from '../waiting/index.ts'
import { watchKeys } from './key-watch.ts'
import type { SyncPorts } from './ports.ts'

const pollMs = 2_000
/** The pause after a failed read or a false hint. It bounds the reads that a member can cause. */
const retryMs = 250
const doubtMsMax = 60_000
/** How many keys a watch may add before they are read again. */
const unconfirmedKeysMax = 10_000

/** The entries of a range, by their keys in latin1. */
export type KeyEntries = ReadonlyMap<string, KvEntry>

export interface ConfirmedWait {
  readonly range: KeyRange
  readonly signal: AbortSignal
  /** Whether the wait is over. It is also called with entries that are not confirmed, so it must have no effects. */
  readonly isOver: (entries: KeyEntries) => boolean
  /** If given, a state that has passed counts, from this revision on; 0 for the current revision. */
  readonly everSince?: number
}

interface Snapshot {
  readonly revision: number
  readonly entries: KeyEntries
}

/** Resolves with confirmed entries for which the wait is over. Rejects with `signal.reason`, `Closed`, or what `isOver` throws. */
export async function untilConfirmed(ports: SyncPorts, wait: ConfirmedWait): Promise<KeyEntries> {
  const { clock, scheduler } = ports
  const { everSince, isOver, signal } = wait
  const mayPass = everSince !== undefined
  let base = (await readAt(ports, wait, everSince ?? 0)) ?? (await readLatest(ports, wait))
  if (isOver(base.entries)) return base.entries
  let hint = new Hint(ports, wait, base)
  const doubts = new Backoff(2 * pollMs, doubtMsMax)
  let doubtAtMs = clock.monotonicMs() + doubts.nextMs()
  try {
    for (;;) {
      await atMost(scheduler, pollMs, hint.given, signal)
      const { revision } = hint
      const then = mayPass && revision !== undefined ? await readAt(ports, wait, revision) : undefined
      if (then !== undefined && isOver(then.entries)) return then.entries
      const latest = await readLatest(ports, wait)
      if (isOver(latest.entries)) {
        if (hint.revision === undefined) ports.doubtWatches?.()
        return latest.entries
      }
      const isSpent = revision !== undefined || hint.hasFailed
      const isDoubted = (isSpent || mayPass) && clock.monotonicMs() >= doubtAtMs
      if (!isSpent && !isDoubted) continue
      hint.close()
      if (isDoubted) {
        ports.doubtWatches?.()
        doubtAtMs = clock.monotonicMs() + doubts.nextMs()
      }
      await pause(scheduler, retryMs, signal)
      // Only a verified read may say that the history is gone.
      base = (mayPass ? await readAt(ports, wait, base.revision) : undefined) ?? latest
      hint = new Hint(ports, wait, base)
    }
  } finally {
    hint.close()
  }
}

/** A watch that notes the first revision at which the wait is over, if its events are true. */
class Hint {
  revision: number | undefined
  hasFailed = false
  /** Resolves when there is a revision, or when the client is closed. */
  readonly given: Promise<void>
  private readonly stop = new AbortController()

  constructor(ports: SyncPorts, { range, isOver }: ConfirmedWait, base: Snapshot) {
    const entries = new Map(base.entries)
    const watched = watchKeys(ports, range, base.revision + 1, this.stop.signal, ({ key, entry }, revision) => {
      // An earlier revision could be confirmed, too, and would end the wait by a state from before it began.
      if (revision <= base.revision) return false
      if (entry === undefined) entries.delete(latin1(key))
      else entries.set(latin1(key), entry)
      if (entries.size <= base.entries.size + unconfirmedKeysMax && !needsRead(isOver, entries)) return false
      this.revision = revision
      return true
    })
    this.given = new Promise((resolve) => {
      watched.then(resolve, (error: unknown) => {
        this.hasFailed = true
        if (isNitroError(error, 'Closed')) resolve()
      })
    })
  }

  close(): void {
    this.stop.abort()
  }
}

/** An error about entries that are not confirmed must not reach the caller. The read decides. */
function needsRead(isOver: ConfirmedWait['isOver'], entries: KeyEntries): boolean {
  try {
    return isOver(entries)
  } catch {
    return true
  }
}

async function readLatest(ports: SyncPorts, wait: ConfirmedWait): Promise<Snapshot> {
  for (;;) {
    const snapshot = await readAt(ports, wait, 0)
    if (snapshot !== undefined) return snapshot
  }
}

/** Reads the range at a revision, or now for 0, and waits for the end of outages. Undefined if the cluster has no such revision. */
async function readAt(ports: SyncPorts, wait: ConfirmedWait, revision: number): Promise<Snapshot | undefined> {
  for (;;) {
    wait.signal.throwIfAborted()
    try {
      return await readPages(ports, wait, revision)
    } catch (error) {
      wait.signal.throwIfAborted()
      if (isNitroError(error, 'Compacted') || isNitroError(error, 'FutureRevision')) return undefined
      if (!isNitroError(error) || !error.retryable) throw error
      await pause(ports.scheduler, retryMs, wait.signal)
    }
  }
}

async function readPages({ engine }: SyncPorts, { range, signal }: ConfirmedWait, revision: number): Promise<Snapshot> {
  const entries = new Map<string, KvEntry>()
  for (let { start } = range; ;) {
    const args = encodeRangeArgs({ ...range, start, revision })
    const page = decodeRangeResult(await engine.query('kv', 'range', args, { signal }))
    revision ||= page.revision
    for (const record of page.records) entries.set(latin1(record.key), record)
    const last = page.records.at(-1)
    if (!page.more || last === undefined) return { revision, entries }
    start = concatBytes([last.key, Uint8Array.of(0)])
  }
}
