/**
 * The handlers of the built-in session program: open and close client sessions, and cancel commands by sequence number.
 * A signed command reaches only the sessions of its signer, and an unsigned one none of those.
 */
import { NitroError, latin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { sessionIdBytes } from '../format/command.ts'
import { okResult } from '../format/result.ts'
import type { Sessions } from '../sessions/sessions.ts'
import type { Sender } from '../signed/sender.ts'
import type { SignedSessions } from '../signed/sessions.ts'

const yes = okResult(Uint8Array.of(1))
const no = okResult(Uint8Array.of(0))

interface SessionContext {
  readonly sender: Sender
  readonly sessions: Sessions
  readonly signedSessions: SignedSessions
}

export function openSession(
  { sender: { signer }, sessions, signedSessions }: SessionContext,
  args: ByteReader,
): Uint8Array {
  const id = latin1(args.raw(sessionIdBytes))
  if (signer !== undefined) {
    const date = args.uint()
    args.finish()
    return answer(signedSessions.add(signer.name, id, date))
  }
  // The member that proposed the command had no state, or did not yet know that it must add the count. It adds it on
  // the retry.
  if (sessions.opensOnce && args.remaining === 0) {
    throw new NitroError('Unavailable', 'the command does not say how often sessions were used')
  }
  const uses = sessions.opensOnce ? args.uint() : 0
  args.finish()
  return answer(sessions.add(id, uses))
}

export function closeSession(
  { sender: { signer }, sessions, signedSessions }: SessionContext,
  args: ByteReader,
): Uint8Array {
  const id = latin1(args.raw(sessionIdBytes))
  args.finish()
  return answer(signer === undefined ? sessions.close(id) : signedSessions.close(signer.name, id))
}

export function cancelCommand(
  { sender: { signer }, sessions, signedSessions }: SessionContext,
  args: ByteReader,
): Uint8Array {
  const id = latin1(args.raw(sessionIdBytes))
  const seq = args.uint()
  args.finish()
  if (seq === 0) throw new NitroError('InvalidArgument', 'numbers begin at 1')
  const outcome = signer === undefined ? sessions.cancel(id, seq) : signedSessions.cancel(signer.name, id, seq)
  return typeof outcome === 'boolean' ? answer(outcome) : outcome
}

function answer(done: boolean): Uint8Array {
  return done ? yes : no
}
