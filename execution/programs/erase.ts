/** The handler of a compaction that erases deleted data (ADR 0096). */
import type { ByteReader } from '../../base/index.ts'
import type { Documents } from '../documents/documents.ts'
import type { Answer } from '../format/answer-codec.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { Erasure } from '../keys/erasure.ts'
import { futureRevision } from '../keys/events.ts'
import type { State } from '../keys/state.ts'
import type { Sessions } from '../sessions/sessions.ts'
import type { SignedSessions } from '../signed/sessions.ts'

interface EraseContext {
  readonly state: State
  readonly documents: Documents
  readonly sessions: Sessions
  readonly signedSessions: SignedSessions
  readonly erasure: Erasure
  readonly meter: Meter
}

/**
 * Applies kv.compact with arguments for which `isErasure` holds. The events of the compact revision would keep the names of the keys
 * that it deleted, so the history begins one revision later. If there is none yet, a revision without changes is added.
 */
export function kvErase(context: EraseContext, reader: ByteReader): Answer {
  const { state, documents, sessions, signedSessions, erasure, meter } = context
  const revision = reader.uint()
  if (revision > state.revision) throw futureRevision(state.revision)
  if (revision === state.revision) state.revision++
  state.compact(revision + 1)
  if (documents.revisions > 0) documents.forgetBefore(revision + 1)
  meter.charge((sessions.count + signedSessions.count) * prices.visit)
  sessions.eraseAnswers()
  signedSessions.eraseAnswers()
  erasure.requested++
  return state.revision
}
