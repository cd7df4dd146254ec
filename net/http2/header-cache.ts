/**
 * Caches decoded HTTP/2 header blocks. Clients repeat the same few blocks, which decode identically while the dynamic
 * table is unchanged.
 */
import type { HeaderList } from './header-list.ts'

interface CachedBlock {
  readonly bytes: Uint8Array
  readonly list: HeaderList
}

/** The last few blocks of one connection. */
export class HeaderCache {
  private readonly blocksMax: number
  private readonly blockBytesMax: number
  private blocks: CachedBlock[] = []
  /** Index of the oldest block, which is replaced next when the cache is full. */
  private oldest = 0

  /** Keeps at most `blocksMax` blocks, none of them longer than `blockBytesMax`. */
  constructor(blocksMax = 8, blockBytesMax = 256) {
    this.blocksMax = blocksMax
    this.blockBytesMax = blockBytesMax
  }

  /** The headers of the block `bytes[at, end)`, if that block is known. */
  find(bytes: Uint8Array, at: number, end: number): HeaderList | undefined {
    const { blocks } = this
    for (let i = 0; i < blocks.length; i++) {
      const one = blocks[i] as CachedBlock
      if (one.bytes.length === end - at && isSame(one.bytes, bytes, at)) return one.list
    }
    return undefined
  }

  keep(bytes: Uint8Array, at: number, end: number, list: HeaderList): void {
    if (end - at > this.blockBytesMax) return
    const one = { bytes: new Uint8Array(bytes.subarray(at, end)), list }
    if (this.blocks.length < this.blocksMax) {
      this.blocks.push(one)
      return
    }
    this.blocks[this.oldest] = one
    this.oldest = (this.oldest + 1) % this.blocksMax
  }

  /** Forgets all blocks. To be called when the table has changed. */
  clear(): void {
    if (this.blocks.length > 0) this.blocks = []
    this.oldest = 0
  }
}

function isSame(known: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < known.length; i++) if (known[i] !== bytes[at + i]) return false
  return true
}
