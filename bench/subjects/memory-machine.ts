/** An in-memory state machine without log or disk, to which benchmarks apply entries directly. */
import { ByteWriter, fromLatin1, latin1 } from '../../base/index.ts'
import type { KvRecord } from '../../base/index.ts'
import { EntryBuilder, Machine, answerLength, blockKey, metadataKey } from '../../execution/index.ts'
import type { Flush, MachineOptions, Program } from '../../execution/index.ts'
import { activateAll } from '../../test/support/activation.ts'

const overlayBytesMax = 4 << 20
const commandsPerEntry = 100

/** An entry with so many commands, each written by `command`. */
export function entryOf(count: number, command: (writer: ByteWriter) => void, logTime = 1_000): Uint8Array {
  const builder = new EntryBuilder()
  const writer = new ByteWriter(512)
  for (let i = 0; i < count; i++) {
    writer.clear()
    command(writer)
    builder.add(writer.view())
  }
  return builder.finish(logTime, 1_700_000_000_000)
}

/** A machine with its blocks in a Map. */
export class MemoryMachine {
  readonly machine: Machine
  private readonly blocks = new Map<string, Uint8Array>()
  private results = 0

  constructor(programs: readonly Program[] = [], options: Pick<MachineOptions, 'guard' | 'modules'> = {}) {
    const readBlock = (id: number, offset = 0, length = Infinity): Uint8Array | undefined =>
      this.blocks.get(latin1(blockKey(id)))?.subarray(offset, offset + length)
    this.machine = new Machine({ ...options, programs, readBlock })
    this.machine.finishLoad()
    activateAll(this.machine)
  }

  apply(entry: Uint8Array): void {
    const { machine } = this
    machine.startEntry(machine.appliedIndex + 1, 1, entry)
    while (machine.step((_, result) => void (this.results += answerLength(result))));
    machine.finishEntry()
  }

  /** Applies so many commands, each written by `command`. */
  fill(count: number, command: (writer: ByteWriter, at: number) => void): this {
    let at = 0
    for (let left = count; left > 0; left -= commandsPerEntry) {
      this.apply(entryOf(Math.min(left, commandsPerEntry), (writer) => command(writer, at++)))
      this.flushWhenFull()
    }
    return this
  }

  /** Flushes, and returns the records in the order in which a start loads them. */
  stored(): KvRecord[] {
    this.flush()
    const keys = [latin1(metadataKey), ...[...this.blocks.keys()].sort()]
    return keys.map((key) => [fromLatin1(key), this.blocks.get(key) as Uint8Array])
  }

  flushWhenFull(): void {
    if (this.machine.overlayBytes > overlayBytesMax) this.flush()
  }

  flush(): void {
    this.store(this.machine.seal())
  }

  store(flush: Flush | undefined): void {
    if (flush === undefined) return
    for (const { key, value } of flush.changes) {
      if (value === undefined) this.blocks.delete(latin1(key))
      else this.blocks.set(latin1(key), value.slice())
    }
    this.machine.flushed(flush)
  }
}
