/** Tells whether the entries that a leased read of one key needs leave that key as it is. The read then does not wait for them. */
import { latin1 } from '../../../base/index.ts'
import type { RawNode } from '../../../consensus/index.ts'
import { writesOf } from '../../../execution/index.ts'
import type { EntryWrites, Machine } from '../../../execution/index.ts'

/** Beyond these bounds, looking through the entries would cost more than it saves. */
const entriesMax = 32
const entryBytesMax = 65_536

const noWrites: EntryWrites = { keys: new Set(), logTime: 0 }

export class UnappliedWrites {
  private readonly core: RawNode
  /** By index. Within one term, the entries of a log that ends in that term never change. */
  private readonly known = new Map<number, EntryWrites | undefined>()
  private term = 0

  constructor(core: RawNode) {
    this.core = core
  }

  /** Whether the key is the same in every state from the machine's to that at this index. */
  leaveAlone(key: Uint8Array, index: number, machine: Machine): boolean {
    const { core } = this
    const { appliedIndex } = machine
    // The end of a log that has no entry of this term may differ from what the leader has committed.
    if (core.lastTerm !== core.term || index > core.lastIndex || index - appliedIndex > entriesMax) return false
    this.forgetUpTo(appliedIndex)
    const name = latin1(key)
    let logTime = 0
    for (let at = appliedIndex + 1; at <= index; at++) {
      const writes = this.writesAt(at)
      if (writes === undefined || writes.keys.has(name)) return false
      logTime = Math.max(logTime, writes.logTime)
    }
    return machine.outlasts(key, logTime)
  }

  private forgetUpTo(appliedIndex: number): void {
    if (this.term !== this.core.term) this.known.clear()
    this.term = this.core.term
    for (const index of this.known.keys()) if (index <= appliedIndex) this.known.delete(index)
  }

  private writesAt(index: number): EntryWrites | undefined {
    if (!this.known.has(index)) this.known.set(index, this.read(index))
    return this.known.get(index)
  }

  private read(index: number): EntryWrites | undefined {
    const entry = this.core.entryAt(index)
    if (entry?.type !== 'normal' || entry.data.length > entryBytesMax) return undefined
    return entry.data.length === 0 ? noWrites : writesOf(entry.data)
  }
}
