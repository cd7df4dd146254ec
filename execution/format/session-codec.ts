/**
 * Arguments and results of the session program. Its commands carry the session's id as an argument and have no session header:
 * each command is idempotent, and a full window can't block it.
 *
 *   open    16 bytes id [, uint]   -> u8 1 created, 0 it was open; the number is that of {@link datedOpen}
 *   close   16 bytes id            -> u8 1 closed, 0 it was unknown
 *   cancel  16 bytes id, uint seq  -> u8 1 the number will never execute, 0 it has executed
 */
import { ByteReader, ByteWriter, assert, concatBytes } from '../../base/index.ts'
import { CommandHeader, builtins, decodeCommandHeader, sessionIdBytes, sessionMethods } from './command.ts'

/** Arguments of session.open and session.close. */
export function encodeSessionArgs(session: Uint8Array): Uint8Array {
  assert(session.length === sessionIdBytes, 'session id of 16 bytes')
  return session.slice()
}

const header = /* @__PURE__ */ new CommandHeader()

/**
 * Stamps a `session.open` command with the machine's count of session uses at the time of the request. Returns other
 * commands unchanged.
 */
export function datedOpen(command: Uint8Array, uses: number): Uint8Array {
  decodeCommandHeader(command, 0, command.length, header)
  if (header.program !== builtins.session || header.method !== sessionMethods.open) return command
  const writer = new ByteWriter(9)
  writer.uint(uses)
  return concatBytes([command, writer.take()])
}

/** Arguments of session.cancel, which consumes `seq`: if its command arrives later, it is already answered with `Cancelled`. */
export function encodeCancelArgs(session: Uint8Array, seq: number): Uint8Array {
  const writer = new ByteWriter(32)
  writer.raw(encodeSessionArgs(session))
  writer.uint(seq)
  return writer.take()
}

/** The payload of a session method's result: whether the session was created or closed, or the number cancelled before it executed. */
export function decodeSessionResult(payload: Uint8Array): boolean {
  const reader = new ByteReader(payload)
  const done = reader.u8() === 1
  reader.finish()
  return done
}
