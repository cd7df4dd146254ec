/**
 * The bytes of one log entry: a header with the leader's time stamps, then the commands exactly as clients encoded them.
 *
 *   0  u8   format 1, or 2 if the entry is signed
 *   1  u8   flags 0
 *   2  u16  reserved 0
 *   4  u32  count of commands
 *   8  u64  log time, ms
 *  16  u64  wall time, ms since 1970
 *  24  u32  body length
 *  28  u32  checksum over bytes 0..27 and all that follows
 *  32  body: count x { u32 length, command }
 *      in format 2: u32 id of the BFT member that made the entry, and 64 bytes of its signature
 *
 * Raft's own empty entry has no bytes at all and never reaches this module.
 */
import { NitroError, assert, hash128Into, isNitroError } from '../../base/index.ts'
import { CommandHeader, builtins, callsBuiltin, decodeCommandHeader, signedMethods } from './command.ts'
import { maxEntryBytes, maxEntryCommands } from './limits.ts'
import { decodeSignedQueryArgs, frameAt } from './signed-codec.ts'

/** The bytes before an entry's body. */
export const entryHeaderBytes = 32

const formats = { plain: 1, signed: 2 } as const
const signatureBytes = 64
const trailerBytes = 4 + signatureBytes
const two32 = 0x1_0000_0000

/** The decoded header of an entry. */
export interface EntryHeader {
  /** Commands in the body; 0 for an entry that only carries time. */
  readonly count: number
  /** The leader's log clock, in ms. */
  readonly logTime: number
  /** The leader's wall clock, in ms since 1970. */
  readonly wallTime: number
  readonly bodyLength: number
  /** The id of the member that signed the entry, if it is signed. */
  readonly maker?: number
}

/** Whether an entry may have so many commands and bytes, with its header. A single command is limited only by its own size. */
export function isWithinEntryLimits(count: number, sizeBytes: number): boolean {
  return count <= 1 || (count <= maxEntryCommands && sizeBytes - entryHeaderBytes <= maxEntryBytes)
}

/** Collects the commands of one turn into an entry. */
export class EntryBuilder {
  /** Commands added so far. */
  count = 0
  private bytes = new Uint8Array(16 * 1024)
  private data = new DataView(this.bytes.buffer)
  private end = entryHeaderBytes

  /** Bytes the finished entry would have. */
  get sizeBytes(): number {
    return this.end
  }

  /** Whether one more command fits the limits of an entry; the first command always fits. */
  fits(command: Uint8Array): boolean {
    return isWithinEntryLimits(this.count + 1, this.end + 4 + command.length)
  }

  /** Appends a command; the caller has asked {@link fits} first. */
  add(command: Uint8Array): void {
    assert(this.fits(command), 'the command fits the entry')
    const needed = this.end + 4 + command.length
    if (needed > this.bytes.length) this.grow(needed)
    this.data.setUint32(this.end, command.length, true)
    this.bytes.set(command, this.end + 4)
    this.end = needed
    this.count++
  }

  /** The entry's bytes, a copy. The builder keeps its commands until {@link clear}. */
  finish(logTime: number, wallTime: number): Uint8Array {
    this.data.setUint32(0, formats.plain, true)
    this.data.setUint32(4, this.count, true)
    writeTime(this.data, 8, logTime)
    writeTime(this.data, 16, wallTime)
    this.data.setUint32(24, this.end - entryHeaderBytes, true)
    this.data.setUint32(28, entryChecksum(this.bytes, this.end), true)
    return this.bytes.slice(0, this.end)
  }

  /** Empties the builder for the next entry. */
  clear(): void {
    this.count = 0
    this.end = entryHeaderBytes
  }

  private grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, this.bytes.length * 2))
    grown.set(this.bytes.subarray(0, this.end))
    this.bytes = grown
    this.data = new DataView(grown.buffer)
  }
}

/** A copy of an entry that carries other times. */
export function stampEntry(entry: Uint8Array, logTime: number, wallTime: number): Uint8Array {
  const bytes = new Uint8Array(entry)
  const data = new DataView(bytes.buffer)
  writeTime(data, 8, logTime)
  writeTime(data, 16, wallTime)
  data.setUint32(28, entryChecksum(bytes, bytes.length), true)
  return bytes
}

/** The commands of an entry whose header was read, with their lengths. */
export function bodyOf(entry: Uint8Array): Uint8Array {
  return entry.subarray(entryHeaderBytes, bodyEndOf(entry))
}

function bodyEndOf(entry: Uint8Array): number {
  return entry[0] === formats.signed ? entry.length - trailerBytes : entry.length
}

/** A copy of an entry that names its maker. The machine does not verify the signature: voters do. */
export function signedEntry(entry: Uint8Array, maker: number, signature: Uint8Array): Uint8Array {
  assert(signature.length === signatureBytes, 'a signature has 64 bytes')
  const end = bodyEndOf(entry)
  const bytes = new Uint8Array(end + trailerBytes)
  const data = new DataView(bytes.buffer)
  bytes.set(entry)
  bytes[0] = formats.signed
  data.setUint32(end, maker, true)
  bytes.set(signature, end + 4)
  data.setUint32(28, entryChecksum(bytes, bytes.length), true)
  return bytes
}

/** The signature of an entry that has a maker. */
export function signatureOfEntry(entry: Uint8Array): Uint8Array {
  return entry.subarray(entry.length - signatureBytes)
}

/** Calls `each` for every command of an entry whose header was read. */
export function forEachCommandOf(entry: Uint8Array, each: (command: Uint8Array) => void): void {
  for (let at = entryHeaderBytes; at < bodyEndOf(entry);) {
    const end = at + 4 + commandLengthAt(entry, at)
    each(entry.subarray(at + 4, end))
    at = end
  }
}

/**
 * Reads the header of a whole entry. Verifies the framing of the commands and, unless this process wrote the entry, the checksum.
 * Throws `UnsupportedFormat` for another format or unknown flags, `DataCorrupt` for bytes that are not what was written.
 */
export function readEntryHeader(bytes: Uint8Array, isOwn = false): EntryHeader {
  if (bytes.length < entryHeaderBytes) throw corrupt(`an entry of ${bytes.length} bytes`)
  const data = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  if (!isOwn && data.getUint32(28, true) !== entryChecksum(bytes, bytes.length)) throw corrupt('entry checksum differs')
  const format = data.getUint32(0, true)
  if (format !== formats.plain && format !== formats.signed) {
    const details = { format: bytes[0] as number, flags: bytes[1] as number }
    throw new NitroError('UnsupportedFormat', `entry format ${details.format}, flags ${details.flags}`, { details })
  }
  const bodyLength = data.getUint32(24, true)
  const end = bodyEndOf(bytes)
  if (bodyLength !== end - entryHeaderBytes) throw corrupt(`body of ${bodyLength} bytes in ${bytes.length}`)
  const count = data.getUint32(4, true)
  let at = entryHeaderBytes
  for (let i = 0; i < count; i++) {
    if (at + 4 > end) throw corrupt('commands run past the entry')
    at += 4 + data.getUint32(at, true)
  }
  if (at !== end) throw corrupt('commands do not fill the entry')
  const header = { count, logTime: readTime(data, 8), wallTime: readTime(data, 16), bodyLength }
  return format === formats.plain ? header : { ...header, maker: data.getUint32(end, true) }
}

/** Reads the u32 length prefix of a command at offset `at`. */
export function commandLengthAt(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24)) >>>
    0
  )
}

/**
 * Scans an entry before it is applied, so that the node can stop before any command has an effect. Throws
 * `UnsupportedFormat` for a command of a later version, also in a frame, and any error that `check` throws; `check` sees
 * no command in a frame. Malformed commands are skipped here and get their error as a result when they are applied.
 */
export function refuseUnknown(entry: Uint8Array, count: number, check: (header: CommandHeader) => void): void {
  let at = entryHeaderBytes
  for (let i = 0; i < count; i++) {
    const end = at + 4 + commandLengthAt(entry, at)
    try {
      decodeCommandHeader(entry, at + 4, end, scratchHeader)
      check(scratchHeader)
    } catch (thrown) {
      if (!isNitroError(thrown, 'MalformedFrame')) throw thrown
    }
    frameAt(entry, at + 4, end)?.commands.forEach(refuseUnknownInFrame)
    at = end
  }
}
const scratchHeader = new CommandHeader()

function refuseUnknownInFrame(command: Uint8Array): void {
  try {
    decodeCommandHeader(command, 0, command.length, scratchHeader)
  } catch (thrown) {
    if (!isNitroError(thrown, 'MalformedFrame')) throw thrown
  }
}

/** Whether an entry has a command or a verified read for a user's program. One that cannot be read has none. */
export function callsUserProgram(entry: Uint8Array): boolean {
  for (let at = entryHeaderBytes; at < bodyEndOf(entry);) {
    const end = at + 4 + commandLengthAt(entry, at)
    if (end > entry.length) return false
    try {
      decodeCommandHeader(entry, at + 4, end, scratchHeader)
      if (scratchHeader.program === 0) return true
    } catch (thrown) {
      if (!isNitroError(thrown)) throw thrown
    }
    if (frameAt(entry, at + 4, end)?.commands.some(isForUserProgram) === true) return true
    at = end
  }
  return false
}

/** For a command of a frame. */
function isForUserProgram(command: Uint8Array): boolean {
  try {
    decodeCommandHeader(command, 0, command.length, scratchHeader)
    const { program, method, argsAt } = scratchHeader
    if (program !== builtins.signed || method !== signedMethods.query) return program === 0
    return !callsBuiltin(decodeSignedQueryArgs(command.subarray(argsAt)).program)
  } catch (thrown) {
    if (!isNitroError(thrown)) throw thrown
    return false
  }
}

/** The header is the seed of the body's hash, so that one pass covers both sides of the checksum field. */
function entryChecksum(bytes: Uint8Array, end: number): number {
  hash128Into(lanes, 0, bytes, 0, entryHeaderBytes - 4)
  hash128Into(lanes, 0, bytes, entryHeaderBytes, end, lanes[0])
  return lanes[0] as number
}
const lanes = new Uint32Array(4)

function writeTime(data: DataView, at: number, ms: number): void {
  assert(Number.isSafeInteger(ms) && ms >= 0, () => `time stamp ${ms}`)
  data.setUint32(at, ms % two32, true)
  data.setUint32(at + 4, Math.floor(ms / two32), true)
}

function readTime(data: DataView, at: number): number {
  const ms = data.getUint32(at + 4, true) * two32 + data.getUint32(at, true)
  if (!Number.isSafeInteger(ms)) throw corrupt('time stamp above 2^53')
  return ms
}

function corrupt(what: string): NitroError {
  return new NitroError('DataCorrupt', `log entry: ${what}`)
}
