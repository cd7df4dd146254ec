/**
 * The formats of the signed program, whose commands carry what a user has signed. A frame is one command of the log,
 * without session and caller. Voters verify its signature, and the machine checks that the key is the user's.
 *
 *   frame   u8 format 1, blob user, 64 bytes P-256 public key (x, y), uint count, count x blob command,
 *           64 bytes ECDSA signature (SHA-256, IEEE P1363) of {@link frameTextToSign}
 *           -> for each command: u8 isStored, blob result
 *   query   16 bytes nonce, latin1 program, latin1 method, the query's arguments -> the query's result
 *
 * The commands of a frame name no caller. Anybody can submit a frame again, so each needs a session, unless repeating it
 * does no harm: the session program, `query`, and the redeeming of an invite.
 *
 * A signed `session.open` carries a date, which keeps a replay from opening a session again that has ended. A client
 * begins with the date 0. If that is too old, the refusal has the current one ({@link dateForNextOpen}). The client must
 * take a new random id for each date that it signs; then no date, whoever made it up, can open an id twice.
 */
import { ByteReader, ByteWriter, NitroError, assert, concatBytes, isNitroError, utf8 } from '../../base/index.ts'
import { authLimits } from './auth-limits.ts'
import { builtins, signedMethods } from './command.ts'
import type { CommandHeader } from './command.ts'
import { maxEntryCommands } from './limits.ts'
import { okStatus } from './result.ts'
import { encodeSessionArgs } from './session-codec.ts'

const frameFormat = 1
const domain = 'nitrostate frame 1'
const publicKeyBytes = 64
const signatureBytes = 64
const digestBytes = 32
/** No session, no caller, program and method. */
const frameHeader = [0, builtins.signed, signedMethods.frame] as const

/** Bytes of the nonce of a verified read. */
export const queryNonceBytes = 16

/** The limits of signed commands. They decide answers, so other values need another flag. */
export const signedLimits = {
  /** Once the results of a frame have so many bytes, its other commands get `Overloaded`, and need a new frame. */
  frameAnswerBytes: 1_048_576,
  /** The sessions of one user, unless the limit `sessions` is lower; opening one more evicts that user's least recently used. */
  sessionsOfUser: 1000,
} as const

/** What a user signs. */
export interface FrameContent {
  readonly user: string
  /** The coordinates x and y of a P-256 key. */
  readonly publicKey: Uint8Array
  /** Encoded commands: at least one, and at most as many as an entry holds. */
  readonly commands: readonly Uint8Array[]
}

/** A decoded frame. Its bytes are views of the command. */
export interface SignedFrame extends FrameContent {
  /** The arguments before the signature. */
  readonly body: Uint8Array
  readonly signature: Uint8Array
}

/** What one command of a frame got. */
export interface FrameResult {
  /** Whether the session holds this result under the command's number, so that no other attempt can get another. */
  readonly isStored: boolean
  readonly result: Uint8Array
}

/** The arguments of a frame, up to its signature. */
export function encodeFrameBody({ user, publicKey, commands }: FrameContent): Uint8Array {
  assert(publicKey.length === publicKeyBytes, 'a public key has 64 bytes')
  const writer = new ByteWriter(512)
  writer.u8(frameFormat)
  writer.string(user)
  writer.raw(publicKey)
  writer.uint(commands.length)
  for (const command of commands) writer.blob(command)
  return writer.take()
}

/** The bytes that the signature of a frame covers. */
export function frameTextToSign(clusterId: Uint8Array, body: Uint8Array): Uint8Array {
  const writer = new ByteWriter(body.length + 64)
  writer.string(domain)
  writer.raw(clusterId)
  writer.raw(body)
  return writer.take()
}

/** The whole command `signed.frame`. */
export function encodeFrameCommand(body: Uint8Array, signature: Uint8Array): Uint8Array {
  assert(signature.length === signatureBytes, 'a signature has 64 bytes')
  return concatBytes([Uint8Array.from(frameHeader), body, signature])
}

/** Whether a decoded header is that of `signed.frame`. */
export function isFrame({ program, method }: Pick<CommandHeader, 'program' | 'method'>): boolean {
  return program === builtins.signed && method === signedMethods.frame
}

/** Whether an encoded command begins as a frame must: `signed.frame`, without session and caller. */
export function isFrameCommand(command: Uint8Array): boolean {
  return frameHeader.every((byte, at) => command[at] === byte)
}

/** Decodes a whole command `signed.frame`, but not the commands in it, and verifies nothing. Throws `MalformedFrame`. */
export function decodeFrameCommand(command: Uint8Array): SignedFrame {
  if (!isFrameCommand(command)) throw malformed('it must have neither session nor caller')
  const reader = new ByteReader(command, frameHeader.length)
  const format = reader.u8()
  if (format !== frameFormat) throw malformed(`format ${format}`)
  const user = reader.string()
  if (utf8(user).length > authLimits.nameBytes) throw malformed("the user's name is too long")
  const publicKey = reader.raw(publicKeyBytes)
  const length = reader.uint()
  if (length === 0 || length > maxEntryCommands) throw malformed(`${length} commands`)
  const commands: Uint8Array[] = []
  while (commands.length < length) commands.push(reader.blob())
  const body = reader.bytes.subarray(frameHeader.length, reader.at)
  const signature = reader.raw(signatureBytes)
  reader.finish()
  return { user, publicKey, commands, body, signature }
}

/** The frame in `bytes[start, end)`; undefined for any other command, and for a frame that is malformed. */
export function frameAt(bytes: Uint8Array, start: number, end: number): SignedFrame | undefined {
  if (bytes[start] !== 0 || bytes[start + 1] !== builtins.signed) return undefined
  try {
    return decodeFrameCommand(bytes.subarray(start, end))
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) return undefined
    throw thrown
  }
}

/** Builds the answer to a frame. */
export class FrameAnswerWriter {
  private readonly writer = new ByteWriter(256)

  constructor() {
    this.writer.u8(okStatus)
  }

  get sizeBytes(): number {
    return this.writer.length
  }

  add(isStored: boolean, result: Uint8Array): void {
    this.writer.u8(isStored ? 1 : 0)
    this.writer.blob(result)
  }

  /** The ok result with all that was added. */
  take(): Uint8Array {
    return this.writer.take()
  }
}

/** Reads the payload of a frame's ok result; the results are views of it. Throws `MalformedFrame`. */
export function decodeFrameResults(payload: Uint8Array): FrameResult[] {
  const reader = new ByteReader(payload)
  const results: FrameResult[] = []
  while (reader.remaining > 0) {
    const stored = reader.u8()
    if (stored > 1 || results.length === maxEntryCommands) throw malformed('no answer to a frame')
    results.push({ isStored: stored === 1, result: reader.blob() })
  }
  return results
}

/** A read that goes through the log. */
export interface SignedQuery {
  /** Random bytes, so that no receipt of an earlier read fits this one. */
  readonly nonce: Uint8Array
  /** The names by which the query is asked outside the log. */
  readonly program: string
  readonly method: string
  readonly args: Uint8Array
}

/** The arguments of `signed.query`, a command without a session. */
export function encodeSignedQueryArgs({ nonce, program, method, args }: SignedQuery): Uint8Array {
  assert(nonce.length === queryNonceBytes, 'a nonce has 16 bytes')
  const writer = new ByteWriter(args.length + 64)
  writer.raw(nonce)
  writer.latin1(program)
  writer.latin1(method)
  writer.raw(args)
  return writer.take()
}

/** Throws `MalformedFrame`. */
export function decodeSignedQueryArgs(args: Uint8Array): SignedQuery {
  const reader = new ByteReader(args)
  return { nonce: reader.raw(queryNonceBytes), program: reader.latin1(), method: reader.latin1(), args: reader.rest() }
}

/** The arguments of a signed `session.open`. */
export function encodeSignedOpenArgs(session: Uint8Array, date: number): Uint8Array {
  const writer = new ByteWriter(32)
  writer.raw(encodeSessionArgs(session))
  writer.uint(date)
  return writer.take()
}

/** The date for the next attempt, if this error refused a signed `session.open` for its date. */
export function dateForNextOpen({ code, details }: NitroError): number | undefined {
  const { date } = details
  return code === 'Unavailable' && typeof date === 'number' ? date : undefined
}

/** Whether commands must be signed by their users. */
export interface SignatureRule {
  readonly isRequired: boolean
  /** The role whose permissions unsigned commands keep. */
  readonly except?: string | undefined
  /** In an order: the digest of the users, roles and keys that the operators have seen. It fails if they have changed. */
  readonly reviewed?: Uint8Array | undefined
}

/** The arguments of `auth.requireSignatures`, and the payload of the query `signed.rule`: u8 isRequired, string role, [digest]. */
export function encodeSignatureRule({ isRequired, except = '', reviewed }: SignatureRule): Uint8Array {
  const writer = new ByteWriter(64)
  writer.u8(isRequired ? 1 : 0)
  writer.string(except)
  if (reviewed !== undefined) writer.raw(reviewed)
  return writer.take()
}

/** Throws `MalformedFrame`. */
export function decodeSignatureRule(bytes: Uint8Array): SignatureRule {
  const reader = new ByteReader(bytes)
  const required = reader.u8()
  const except = reader.string()
  const reviewed = required === 1 && reader.remaining > 0 ? { reviewed: reader.raw(digestBytes) } : {}
  reader.finish()
  if (required > 1 || (required === 0 && except !== '')) throw new NitroError('MalformedFrame', 'no rule of signatures')
  return { isRequired: required === 1, ...(except !== '' && { except }), ...reviewed }
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `signed frame: ${what}`)
}
