/** Finds the texts and lists that a range of events has changed, without asking each sequence of the document each time. */
import type { SequenceContent } from '../doc/sequence.ts'
import type { DocState, Place } from '../doc/state.ts'

type Sequences = readonly (readonly [Place, SequenceContent])[]

/** An index is valid until its document changes. */
export class SequenceIndex {
  private readonly state: DocState
  private readonly fanOut: number
  /** For aligned blocks of local versions, the sequences with operations in them. Filled on demand. */
  private readonly blocks = new Map<string, Sequences>()

  /** A block of the index consists of `fanOut` blocks of the level below it. */
  constructor(state: DocState, fanOut = 32) {
    this.state = state
    this.fanOut = fanOut
  }

  /** The sequences that have operations among the local versions `[start, end)`. */
  sequencesIn(start: number, end: number): Map<Place, SequenceContent> {
    const { fanOut } = this
    const found = new Map<Place, SequenceContent>()
    let size = fanOut
    while (size < end - start) size *= fanOut
    for (let block = Math.floor(start / size); block * size < end; block++)
      for (const [place, sequence] of this.inBlock(size, block))
        if (sequence.hasOperations(start, end)) found.set(place, sequence)
    return found
  }

  private inBlock(size: number, block: number): Sequences {
    const { fanOut } = this
    const key = `${size}:${block}`
    let found = this.blocks.get(key)
    if (found === undefined) {
      const among =
        size >= this.state.graph.length
          ? [...this.state.sequences()]
          : this.inBlock(size * fanOut, Math.floor(block / fanOut))
      found = among.filter(([, sequence]) => sequence.hasOperations(block * size, (block + 1) * size))
      this.blocks.set(key, found)
    }
    return found
  }
}
