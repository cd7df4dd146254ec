/** Stores a Simplex member's blocks, and delivers the finalized ones in order and without gaps. */
import { NitroError } from '../../base/index.ts'
import type { FinalBlock } from './effects.ts'
import { nextIndexOf } from './types.ts'
import type { Base, Block, Certificate } from './types.ts'

/** The end of a chain of blocks. */
export type Tip = Omit<Base, 'certificate'>

export class Chain {
  /** The hash of the newest final block. `certificate` is its finalization. */
  final: string
  certificate: Certificate | undefined
  /** The newest final block that has been delivered, with all its ancestors. */
  delivered: Tip
  /** The block that ended the epoch. No later block is delivered. */
  end: FinalBlock | undefined
  private readonly blocks = new Map<string, Block>()
  /** Called with the hash of a block that is needed but missing. */
  private readonly missing: (hash: string) => void

  constructor(delivered: Tip, certificate: Certificate | undefined, missing: (hash: string) => void) {
    this.delivered = delivered
    this.final = delivered.hash
    this.certificate = certificate
    this.missing = missing
  }

  /** Whether every block known to be final has been delivered. */
  get isCaughtUp(): boolean {
    return this.delivered.hash === this.final
  }

  get(hash: string): Block | undefined {
    return this.blocks.get(hash)
  }

  add(hash: string, block: Block): void {
    if (block.view > this.delivered.view) this.blocks.set(hash, block)
  }

  /** Returns the tip of the chain that ends at this block, or undefined if the block is missing. */
  tipOf(hash: string): Tip | undefined {
    if (hash === this.delivered.hash) return this.delivered
    const block = this.blocks.get(hash)
    if (block === undefined) {
      this.missing(hash)
      return undefined
    }
    const { epoch, view, logTime, wallTime } = block
    return { epoch, view, hash, nextIndex: nextIndexOf(block), logTime, wallTime }
  }

  /**
   * Whether a block and all its ancestors are stored. The ancestors are needed to know which batches are already
   * ordered.
   */
  hasAllUpTo(hash: string): boolean {
    for (let at = hash; at !== this.delivered.hash;) {
      const block = this.blocks.get(at)
      if (block === undefined) {
        this.missing(at)
        return false
      }
      at = block.parentHash
    }
    return true
  }

  /** The finalization of the newest final block, if its votes belong to the current epoch. */
  get proof(): Certificate | undefined {
    return this.certificate?.epoch === this.delivered.epoch ? this.certificate : undefined
  }

  /** Whether a block, or one of its ancestors that are not delivered, ends the epoch. */
  isEndedBy(hash: string): boolean {
    for (let at = this.blocks.get(hash); at !== undefined; at = this.blocks.get(at.parentHash))
      if (at.change !== undefined) return true
    return false
  }

  /** Returns the ids of the batches in a block and its undelivered ancestors. */
  takenUpTo(hash: string): ReadonlySet<string> {
    const taken = new Set<string>()
    for (let at = this.blocks.get(hash); at !== undefined && at.view > this.delivered.view;) {
      for (const id of at.batches) taken.add(id)
      at = this.blocks.get(at.parentHash)
    }
    return taken
  }

  /**
   * Returns the undelivered blocks up to a final one (by default the newest) in order, or none if one is missing.
   * Throws `StateDiverged` if that block does not descend from the last delivered one.
   */
  deliver(upTo?: Certificate): readonly FinalBlock[] {
    const certificate = upTo ?? this.certificate
    const hash = upTo?.hash ?? this.final
    const path: FinalBlock[] = []
    for (let at = hash; at !== this.delivered.hash;) {
      const block = this.blocks.get(at)
      if (block === undefined) {
        this.missing(at)
        return []
      }
      if (block.view <= this.delivered.view) throw forkError(block.view)
      path.push({ block, hash: at, certificate: path.length === 0 ? certificate : undefined, tail: [] })
      at = block.parentHash
    }
    path.reverse()
    const at = path.findIndex(({ block }) => block.change !== undefined)
    const last = path[at]
    if (last !== undefined) {
      const tail = path.splice(at).slice(1)
      this.end = { ...last, certificate, tail: tail.map(({ block }) => block) }
      path.push(this.end)
    }
    this.delivered = this.tipOf(path.at(-1)?.hash ?? hash) ?? this.delivered
    for (const [old, { view }] of this.blocks) if (view < this.delivered.view) this.blocks.delete(old)
    return path
  }
}

function forkError(view: number): NitroError {
  const message = `two blocks of view ${view} or before are final: more members are Byzantine than this cluster tolerates`
  return new NitroError('StateDiverged', message, { details: { view } })
}
