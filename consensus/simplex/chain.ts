/** The blocks that a member has, and how far they are final without a gap. */
import { NitroError } from '../../base/index.ts'
import type { FinalBlock } from './effects.ts'
import { nextIndexOf } from './types.ts'
import type { Base, Block, Certificate } from './types.ts'

/** The end of a chain of blocks. */
export type Tip = Omit<Base, 'certificate'>

export class Chain {
  /** The newest final block, and what made it final. */
  final: string
  certificate: Certificate | undefined
  /** The last final block whose ancestors are all here. */
  delivered: Tip
  /** The block that has ended the epoch: nothing is delivered behind it. */
  end: FinalBlock | undefined
  private readonly blocks = new Map<string, Block>()
  /** Told of blocks that are missing. */
  private readonly missing: (hash: string) => void

  constructor(delivered: Tip, certificate: Certificate | undefined, missing: (hash: string) => void) {
    this.delivered = delivered
    this.final = delivered.hash
    this.certificate = certificate
    this.missing = missing
  }

  /** Whether all that is final is here. */
  get isWhole(): boolean {
    return this.delivered.hash === this.final
  }

  get(hash: string): Block | undefined {
    return this.blocks.get(hash)
  }

  add(hash: string, block: Block): void {
    if (block.view > this.delivered.view) this.blocks.set(hash, block)
  }

  /** The end of the chain at a block; undefined if that is missing. */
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

  /** Whether a block is here with all its ancestors. Without them nobody can tell which batches come before it. */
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

  /** What made the newest block final by votes of this epoch. */
  get proof(): Certificate | undefined {
    return this.certificate?.epoch === this.delivered.epoch ? this.certificate : undefined
  }

  /** Whether a block, or one of its ancestors that are not delivered, ends the epoch. */
  isEndedBy(hash: string): boolean {
    for (let at = this.blocks.get(hash); at !== undefined; at = this.blocks.get(at.parentHash))
      if (at.change !== undefined) return true
    return false
  }

  /** The batches of a block and of its ancestors, as far as they are not delivered. */
  takenUpTo(hash: string): ReadonlySet<string> {
    const taken = new Set<string>()
    for (let at = this.blocks.get(hash); at !== undefined && at.view > this.delivered.view;) {
      for (const id of at.batches) taken.add(id)
      at = this.blocks.get(at.parentHash)
    }
    return taken
  }

  /**
   * The blocks up to a final one, by default the newest, in order; none if one of them is missing. Throws `StateDiverged` if it does not
   * follow from the last one.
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
      if (block.view <= this.delivered.view) throw twoLogs(block.view)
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

function twoLogs(view: number): NitroError {
  const message = `two blocks of view ${view} or before are final: more members lie than this cluster can bear`
  return new NitroError('StateDiverged', message, { details: { view } })
}
