/**
 * The handlers of the built-in session program: open and close client sessions, and cancel commands by sequence number.
 */
import { NitroError, latin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { sessionIdBytes } from '../format/command.ts'
import { okResult } from '../format/result.ts'
import type { Sessions } from '../sessions/sessions.ts'

const yes = okResult(Uint8Array.of(1))
const no = okResult(Uint8Array.of(0))

interface SessionContext {
  readonly sessions: Sessions
}

export function openSession({ sessions }: SessionContext, args: ByteReader): Uint8Array {
  const id = latin1(args.raw(sessionIdBytes))
  // The member that proposed the command had no state, or did not yet know that it must add the count. It adds it on
  // the retry.
  if (sessions.opensOnce && args.remaining === 0) {
    throw new NitroError('Unavailable', 'the command does not say how often sessions were used')
  }
  const uses = sessions.opensOnce ? args.uint() : 0
  args.finish()
  return answer(sessions.add(id, uses))
}

export function closeSession({ sessions }: SessionContext, args: ByteReader): Uint8Array {
  const id = latin1(args.raw(sessionIdBytes))
  args.finish()
  return answer(sessions.close(id))
}

export function cancelCommand({ sessions }: SessionContext, args: ByteReader): Uint8Array {
  const id = latin1(args.raw(sessionIdBytes))
  const seq = args.uint()
  args.finish()
  if (seq === 0) throw new NitroError('InvalidArgument', 'numbers begin at 1')
  const outcome = sessions.cancel(id, seq)
  return typeof outcome === 'boolean' ? answer(outcome) : outcome
}

function answer(done: boolean): Uint8Array {
  return done ? yes : no
}
