/**
 * The stored form of signed sessions, which is also what is hashed. `HashedRecords` appends a hash to each value.
 *
 *   'u', 's', 16 bytes id, user   u8 format 1, uint date, uint last use, uint answeredUpTo, uint n, n x (uint seq, blob answer)
 *   'u', 'd', user                u8 format 1, uint the oldest date with which the user may open a session
 */
import { ByteReader, ByteWriter, NitroError, isNitroError } from '../../base/index.ts'
import { writeAnswer } from '../format/answer-codec.ts'
import { sessionIdBytes } from '../format/command.ts'
import { damaged } from '../keys/record.ts'
import { ClientSession } from '../sessions/session.ts'

const recordFormat = 1
const tags = { session: 'us', oldestDate: 'ud' } as const
const tagLength = 2

/** A session of a user who signs. Each of its answers begins with the SHA-256 of the command that got it. */
export class SignedSession extends ClientSession {
  /** As latin1. */
  readonly user: string
  /** The date in the command that opened the session. */
  readonly date: number

  constructor(user: string, id: string, date: number) {
    super(id)
    this.user = user
    this.date = date
  }
}

export type SignedRecord = SignedSession | { readonly user: string; readonly oldestDate: number }

/** Whether a stored record belongs to the signed sessions. */
export function isSignedSessionKey(key: Uint8Array): boolean {
  return key[0] === tags.session.charCodeAt(0)
}

export function sessionRecordKey({ id, user }: SignedSession): string {
  return tags.session + id + user
}

export function oldestDateKey(user: string): string {
  return tags.oldestDate + user
}

export function encodeSession(session: SignedSession): ByteWriter {
  const { date, lastUse, answeredUpTo, answers, answerBytes, highest } = session
  const writer = new ByteWriter(64 + answerBytes + 8 * answers)
  writer.u8(recordFormat)
  for (const number of [date, lastUse, answeredUpTo, answers]) writer.uint(number)
  for (let seq = answeredUpTo + 1; seq <= highest; seq++) {
    const answer = session.answerOf(seq)
    if (answer === undefined) continue
    writer.uint(seq)
    writeAnswer(writer, answer)
  }
  return writer
}

export function encodeOldestDate(date: number): ByteWriter {
  const writer = new ByteWriter(32)
  writer.u8(recordFormat)
  writer.uint(date)
  return writer
}

/** A record from its content. Throws `StateDamaged`, or `UnsupportedFormat` for an intact record of another version. */
export function decodeSignedRecord(key: string, content: Uint8Array): SignedRecord {
  try {
    const reader = new ByteReader(content)
    const format = reader.u8()
    if (format !== recordFormat) throw new NitroError('UnsupportedFormat', `signed session of format ${format}`)
    const name = key.slice(tagLength)
    const isSession = key.startsWith(tags.session) && name.length >= sessionIdBytes
    if (!isSession && !key.startsWith(tags.oldestDate)) throw damaged('a signed session under an impossible key')
    const record = isSession ? readSession(name, reader) : { user: name, oldestDate: reader.uint() }
    reader.finish()
    return record
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) throw damaged(`a signed session: ${thrown.message}`)
    throw thrown
  }
}

function readSession(name: string, reader: ByteReader): SignedSession {
  const session = new SignedSession(name.slice(sessionIdBytes), name.slice(0, sessionIdBytes), reader.uint())
  session.lastUse = reader.uint()
  session.advance(reader.uint())
  for (let left = reader.uint(); left > 0; left--) session.keep(reader.uint(), reader.blob().slice())
  return session
}
