/** A machine with a memory disk, driven the way the replica drives it. */
import { ByteWriter, fromLatin1, hashText, latin1, text, utf8 } from '../../base/index.ts'
import {
  EntryBuilder,
  Machine,
  answerBytes,
  blockKey,
  decodeDeleteResult,
  decodeGetResult,
  decodePutResult,
  decodeRangeResult,
  decodeResult,
  decodeSessionResult,
  encodeCancelArgs,
  encodeCommand,
  encodeDeleteArgs,
  encodeRangeArgs,
  encodeSessionArgs,
  writePut,
} from '../../execution/index.ts'
import { activateAll } from '../support/activation.ts'
import { capacityOfTest } from './capacities.ts'
import type {
  Flush,
  KeyRange,
  MachineOptions,
  RangeRequest,
  Result,
  Rewrite,
  SessionHeader,
} from '../../execution/index.ts'

export type Disk = Map<string, Uint8Array>
/**
 * Unless `activate` is false, the first entry activates the programs. For production sizes, pass `capacity: undefined`.
 */
export type Options = Omit<MachineOptions, 'readBlock'> & { readonly activate?: boolean }

export const bytesOf = (value: string | Uint8Array): Uint8Array => (typeof value === 'string' ? utf8(value) : value)

export const put = (key: string | Uint8Array, value: string | Uint8Array, header?: SessionHeader): Uint8Array => {
  const writer = new ByteWriter()
  writePut(writer, header, bytesOf(key), bytesOf(value))
  return writer.take()
}

export const del = (range: KeyRange, header?: SessionHeader): Uint8Array => {
  const writer = new ByteWriter()
  encodeCommand(writer, { ...header, program: 'kv', method: 'delete', args: encodeDeleteArgs(range) })
  return writer.take()
}

export const call = (program: string, method: string, args: Uint8Array, header?: SessionHeader): Uint8Array => {
  const writer = new ByteWriter()
  encodeCommand(writer, { ...header, program, method, args })
  return writer.take()
}

export const sessionId = (n: number): Uint8Array => new Uint8Array(16).fill(n)
export const open = (n: number) => call('session', 'open', encodeSessionArgs(sessionId(n)))
export const close = (n: number) => call('session', 'close', encodeSessionArgs(sessionId(n)))
export const cancel = (n: number, seq: number) => call('session', 'cancel', encodeCancelArgs(sessionId(n), seq))
export const numbered = (n: number, seq: number, answeredUpTo = 0): SessionHeader => ({
  session: sessionId(n),
  seq,
  answeredUpTo,
})

/** The error code of a result, or 'ok'. */
export const codeOf = (result: Uint8Array): string => {
  const decoded = decodeResult(result)
  return decoded.ok ? 'ok' : decoded.error.code
}

export const errorOf = (result: Uint8Array) => {
  const decoded = decodeResult(result)
  if (decoded.ok) throw new Error('no error')
  return decoded.error
}

export const payloadOf = (result: Uint8Array): Uint8Array => {
  const decoded: Result = decodeResult(result)
  if (!decoded.ok) throw decoded.error
  return decoded.payload
}

export const revisionOf = (result: Uint8Array): number => decodePutResult(payloadOf(result)).revision
export const deletedOf = (result: Uint8Array): number => decodeDeleteResult(payloadOf(result)).deleted
export const saidYes = (result: Uint8Array): boolean => decodeSessionResult(payloadOf(result))

export class MachineHarness {
  readonly options: Options
  readonly disk: Disk
  machine: Machine
  /** Whether entries come as Node's Buffers, as from a log that was read back. */
  entriesAsBuffers = false
  private inFlight: Flush | undefined
  private readonly builder = new EntryBuilder()

  constructor(options: Options = {}, disk: Disk = new Map()) {
    this.options = options
    this.disk = disk
    this.machine = this.load()
    if (disk.size > 0 || options.activate === false || (options.programs ?? []).length === 0) return
    // Flush at once, so that the activation survives restarts.
    activateAll(this.machine)
    this.flush()
  }

  /** Loads a machine from the disk. */
  load(): Machine {
    const readBlock = (id: number, offset = 0, length = Infinity): Uint8Array | undefined =>
      this.handOut(latin1(blockKey(id)))?.subarray(offset, offset + length)
    const machine = new Machine({ capacity: capacityOfTest(), ...this.options, readBlock })
    for (const key of [...this.disk.keys()].sort()) machine.load(fromLatin1(key), this.handOut(key) as Uint8Array)
    machine.finishLoad()
    return machine
  }

  /** Returns a Buffer, as a real database does. */
  private handOut(key: string): Uint8Array | undefined {
    const bytes = this.disk.get(key)
    return bytes === undefined ? undefined : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  /** Everything not flushed is gone. */
  restart(): void {
    this.inFlight = undefined
    this.machine = this.load()
  }

  apply(commands: readonly Uint8Array[], logTime = 0, wallTime = logTime): Uint8Array[] {
    const { builder } = this
    builder.clear()
    for (const command of commands) builder.add(command)
    return this.applyEntry(builder.finish(logTime, wallTime))
  }

  applyEntry(entry: Uint8Array): Uint8Array[] {
    const results: Uint8Array[] = []
    const bytes = this.entriesAsBuffers ? Buffer.from(entry) : entry
    this.machine.startEntry(this.machine.appliedIndex + 1, 1, bytes)
    while (this.machine.step((position, answer) => (results[position] = answerBytes(answer))));
    this.machine.finishEntry()
    return results
  }

  run(command: Uint8Array): Uint8Array {
    return this.apply([command])[0] as Uint8Array
  }

  seal(rewrite?: Rewrite): boolean {
    if (this.inFlight !== undefined) return false
    this.inFlight = this.machine.seal(rewrite)
    return this.inFlight !== undefined
  }

  /** Writes the batch to the disk, without notifying the machine yet. */
  write(): void {
    for (const { key, value } of this.inFlight?.changes ?? []) {
      if (value === undefined) this.disk.delete(latin1(key))
      else this.disk.set(latin1(key), value.slice())
    }
  }

  flushed(): void {
    if (this.inFlight !== undefined) this.machine.flushed(this.inFlight)
    this.inFlight = undefined
  }

  flush(): void {
    this.seal()
    this.write()
    this.flushed()
  }

  /** Flushes, and rewrites one block at a time until no dead record is left. That must take at most one pass. */
  reclaim(): void {
    this.flush()
    this.flush()
    const rewrite = { toleratedBytes: () => 0, stepBytes: 1, roomBytes: Infinity }
    for (let steps = this.disk.size; this.seal(rewrite); steps--) {
      if (steps === 0) throw new Error('reclaiming does not end')
      this.write()
      this.flushed()
    }
  }

  hash(): string {
    return hashText(this.machine.stateHash())
  }

  getRecord(key: string | Uint8Array) {
    return decodeGetResult(payloadOf(this.machine.query('kv', 'get', bytesOf(key)))).record
  }

  get(key: string | Uint8Array): string | undefined {
    const record = this.getRecord(key)
    return record === undefined ? undefined : text(record.value)
  }

  range(request: RangeRequest) {
    return decodeRangeResult(payloadOf(this.machine.query('kv', 'range', encodeRangeArgs(request))))
  }
}
