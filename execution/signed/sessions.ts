/**
 * The sessions of users who sign their commands. A session is found by user and id, and each user has a table of its own,
 * so no other user and no unsigned command can use, close or evict it.
 *
 * Any member can submit an old frame again, so a replay must change nothing:
 * - A repeated command gets its stored answer, and does not count as a use, or replays would choose the next eviction.
 * - The date of an `open` is a count of all sessions that were opened. When a session ends, its user's oldest date rises
 *   above that session's, so its `open` is refused from then on.
 *
 * An answer is stored with the SHA-256 of its command. Otherwise a user could send another command under a number that
 * has succeeded, and get a receipt for something that never ran.
 */
import { NitroError, concatBytes, equalBytes, hashText, latin1, portableSha256 } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import { answerBytes } from '../format/answer-codec.ts'
import type { Answer } from '../format/answer-codec.ts'
import { sessionIdBytes } from '../format/command.ts'
import type { CommandHeader } from '../format/command.ts'
import type { MachineLimits } from '../format/limits.ts'
import { errorResult } from '../format/result.ts'
import { signedLimits } from '../format/signed-codec.ts'
import type { FrameResult } from '../format/signed-codec.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { damaged } from '../keys/record.ts'
import { cancelled, evicted, limitExceeded, mayHoldData, superseded } from '../sessions/sessions.ts'
import {
  SignedSession,
  decodeSignedRecord,
  encodeOldestDate,
  encodeSession,
  oldestDateKey,
  sessionRecordKey,
} from './session-record.ts'

const digestBytes = 32
/** The record for a cancelled command number. No command has this digest, and the answer is right for any command. */
const storedCancel = concatBytes([new Uint8Array(digestBytes), cancelled])
/** The record for a command number whose answer was erased. */
const storedErasure = concatBytes([new Uint8Array(digestBytes), superseded])
const numberTaken = errorResult(new NitroError('InvalidArgument', '', { details: { reason: 'numberTaken' } }))

/** Bytes that a changed session adds to what the next flush writes, besides its answers. */
const recordBytes = 96

interface UserSessions {
  oldestDate: number
  /** By id, the least recently used first. */
  readonly open: Map<string, SignedSession>
}

/** The part of the signed sessions that is kept in the metadata. */
export type SignedSessionsMetadata = {
  readonly opens: number
  readonly uses: number
  readonly oldestDate: number
  readonly recordCount: number
  readonly recordSum: string
}

export class SignedSessions {
  /** How many sessions are open. */
  count = 0
  /** Roughly what the next seal will write, in bytes. */
  dirtyBytes = 0
  /** For billing: the stored answers of each session that an entry uses, since they are hashed and written again. */
  rewrittenBytes = 0
  private readonly limits: MachineLimits
  private readonly users = new Map<string, UserSessions>()
  private readonly records = new HashedRecords('signed sessions')
  /** The current date. */
  private opens = 0
  private uses = 0
  private usesBeforeEntry = 0
  /** That of a user who has no table. It outlives deleted users, whose name and key may come back. */
  private oldestDate = 0
  /** The open sessions whose records are out of date. */
  private readonly stale = new Set<SignedSession>()

  constructor(limits: MachineLimits) {
    this.limits = limits
  }

  startEntry(): void {
    this.usesBeforeEntry = this.uses
  }

  /**
   * Returns the session if the command must run, and {@link answer} must follow; otherwise what the command gets. A call
   * that was interrupted can be admitted again.
   */
  admit(user: string, command: Uint8Array, header: CommandHeader): SignedSession | FrameResult {
    const { sessionAt, seq, answeredUpTo } = header
    const session = this.users.get(user)?.open.get(latin1(command, sessionAt, sessionAt + sessionIdBytes))
    if (session === undefined) return notStored(evicted)
    if (answeredUpTo > session.answeredUpTo) {
      session.advance(answeredUpTo)
      this.touch(session)
    }
    if (seq <= session.answeredUpTo) return notStored(superseded)
    const known = storedAnswer(session, seq)
    if (known !== undefined && equalBytes(known, storedErasure)) return notStored(superseded)
    if (known !== undefined) {
      const isSame =
        equalBytes(known, storedCancel) || equalBytes(known.subarray(0, digestBytes), digestOf(command, header))
      return isSame ? { isStored: true, result: known.subarray(digestBytes) } : notStored(numberTaken)
    }
    const refusal = this.beyondWindow(session, seq) ?? this.beyondBytes(session, seq)
    return refusal === undefined ? session : notStored(refusal)
  }

  /** Keeps the answer to an admitted command, unless that command has ended the session. */
  answer(session: SignedSession, command: Uint8Array, header: CommandHeader, answer: Answer): FrameResult {
    const result = answerBytes(answer)
    if (session.isOpen) this.keep(session, header.seq, concatBytes([digestOf(command, header), result]))
    return { isStored: session.isOpen, result }
  }

  /** Opens a session; false if it was open. Throws `Unavailable`, with the current date, if `date` is not valid. */
  add(user: string, id: string, date: number): boolean {
    const table = this.users.get(user) ?? { oldestDate: this.oldestDate, open: new Map<string, SignedSession>() }
    if (table.open.has(id)) return false
    if (date < table.oldestDate || date > this.opens)
      throw new NitroError('Unavailable', '', { details: { date: this.opens } })
    if (!this.users.has(user)) this.records.put(oldestDateKey(user), encodeOldestDate(table.oldestDate))
    this.users.set(user, table)
    const [oldest] = table.open.values()
    if (oldest !== undefined && table.open.size >= Math.min(signedLimits.sessionsOfUser, this.limits.sessions))
      this.remove(table, oldest)
    const session = new SignedSession(user, id, date)
    this.opens++
    this.count++
    this.touch(session)
    this.records.put(sessionRecordKey(session), encodeSession(session))
    return true
  }

  /** Closes a session. Returns false if it was not open. */
  close(user: string, id: string): boolean {
    const table = this.users.get(user)
    const session = table?.open.get(id)
    if (table === undefined || session === undefined) return false
    this.remove(table, session)
    return true
  }

  /** As `Sessions.cancel`. */
  cancel(user: string, id: string, seq: number): boolean | Uint8Array {
    const session = this.users.get(user)?.open.get(id)
    if (session === undefined) return evicted
    // The answer is gone, and may have been that of an earlier `cancel`.
    if (seq <= session.answeredUpTo) return superseded
    const known = storedAnswer(session, seq)
    if (known !== undefined) return equalBytes(known, storedCancel)
    const refusal = this.beyondWindow(session, seq)
    if (refusal === undefined) this.keep(session, seq, storedCancel)
    return refusal ?? true
  }

  /** As `Sessions.eraseAnswers`. */
  eraseAnswers(): void {
    const mustGo = (stored: Answer): boolean => mayHoldData((stored as Uint8Array).subarray(digestBytes))
    for (const { open } of this.users.values())
      for (const session of open.values()) if (session.replaceAnswers(storedErasure, mustGo)) this.stale.add(session)
  }

  /** Ends the sessions of a user who is deleted. */
  forget(user: string): void {
    const table = this.users.get(user)
    if (table === undefined) return
    for (const session of table.open.values()) this.remove(table, session)
    this.oldestDate = Math.max(this.oldestDate, table.oldestDate)
    this.users.delete(user)
    this.records.delete(oldestDateKey(user))
  }

  /** Ends all sessions. A cluster that is restored from a backup has another id, so no earlier frame is valid there. */
  forgetAll(): void {
    for (const user of this.users.keys()) this.forget(user)
  }

  /** Undefined until a session has been opened, so that other states are stored and hashed as before. */
  get standing(): SignedSessionsMetadata | undefined {
    const { opens, uses, oldestDate, records } = this
    if (opens === 0) return undefined
    this.refresh()
    return { opens, uses, oldestDate, recordCount: records.count, recordSum: hashText(records.sum) }
  }

  /** Returns the database writes for all changes since the last call. */
  seal(): KvChange[] {
    this.refresh()
    this.dirtyBytes = 0
    return this.records.seal()
  }

  /** Loads a stored record; they come in key order, so a user's date comes first. Throws `StateDamaged`, `UnsupportedFormat`. */
  load(key: Uint8Array, value: Uint8Array): void {
    const record = decodeSignedRecord(latin1(key), this.records.load(key, value))
    if (!(record instanceof SignedSession)) {
      this.users.set(record.user, { oldestDate: record.oldestDate, open: new Map() })
      return
    }
    const table = this.users.get(record.user)
    if (table === undefined) throw damaged('a signed session has no user')
    table.open.set(record.id, record)
    this.count++
  }

  /** Verifies the loaded records against the metadata, and restores the order by use. Throws `StateDamaged`. */
  finishLoad(metadata: SignedSessionsMetadata | undefined): void {
    this.records.check(metadata?.recordCount ?? 0, undefined)
    if (metadata === undefined) return
    if (hashText(this.records.sum) !== metadata.recordSum) throw damaged('signed sessions have a wrong hash')
    this.opens = metadata.opens
    this.uses = metadata.uses
    this.oldestDate = metadata.oldestDate
    for (const { open } of this.users.values()) {
      const sorted = [...open.values()].sort((a, b) => a.lastUse - b.lastUse)
      open.clear()
      for (const session of sorted) open.set(session.id, session)
    }
  }

  private beyondWindow({ answeredUpTo }: SignedSession, seq: number): Uint8Array | undefined {
    const { sessionWindow } = this.limits
    return seq > answeredUpTo + sessionWindow ? limitExceeded('sessionWindow', sessionWindow) : undefined
  }

  /** The lowest number always passes: a client can't renumber its command, or acknowledge the answers behind it. */
  private beyondBytes({ answeredUpTo, answerBytes: bytes }: SignedSession, seq: number): Uint8Array | undefined {
    const { sessionAnswerBytes: limit } = this.limits
    return bytes >= limit && seq > answeredUpTo + 1 ? limitExceeded('sessionAnswerBytes', limit) : undefined
  }

  private keep(session: SignedSession, seq: number, stored: Uint8Array): void {
    this.touch(session)
    session.keep(seq, stored)
    this.dirtyBytes += stored.length
  }

  /** Makes the session its user's most recently used one. */
  private touch(session: SignedSession): void {
    if (session.lastUse <= this.usesBeforeEntry) this.rewrittenBytes += session.answerBytes
    if (!this.stale.has(session)) this.dirtyBytes += recordBytes + session.answerBytes
    this.stale.add(session)
    const isLatest = session.lastUse === this.uses && this.uses > 0
    session.lastUse = ++this.uses
    if (isLatest) return
    const { open } = this.users.get(session.user) as UserSessions
    open.delete(session.id)
    open.set(session.id, session)
  }

  private remove(table: UserSessions, session: SignedSession): void {
    table.open.delete(session.id)
    table.oldestDate = Math.max(table.oldestDate, session.date + 1)
    session.isOpen = false
    this.count--
    this.stale.delete(session)
    this.records.delete(sessionRecordKey(session))
    this.records.put(oldestDateKey(session.user), encodeOldestDate(table.oldestDate))
    this.dirtyBytes += recordBytes
  }

  private refresh(): void {
    for (const session of this.stale) this.records.put(sessionRecordKey(session), encodeSession(session))
    this.stale.clear()
  }
}

/** Covers program, method and arguments. The header is left out, since a retry may acknowledge more answers. */
function digestOf(command: Uint8Array, { programAt, argsEnd }: CommandHeader): Uint8Array {
  return portableSha256(command.subarray(programAt, argsEnd))
}

function storedAnswer(session: SignedSession, seq: number): Uint8Array | undefined {
  return session.answerOf(seq) as Uint8Array | undefined
}

export function notStored(result: Uint8Array): FrameResult {
  return { isStored: false, result }
}
