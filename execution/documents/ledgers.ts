/**
 * A cache of the ledgers of recently changed documents. A ledger counts the events of each writer and is used to
 * validate new updates. It can be rebuilt from the stored document, so the contents of the cache affect no result.
 */
import { Ledger } from '../../crdt/index.ts'
import { decodeDocumentBase } from '../format/document-codec.ts'
import type { State } from '../keys/state.ts'
import type { DocumentHead } from './documents.ts'

/** The class `Ledger` of `crdt`. */
export interface LedgerType {
  new (): Ledger
  of(document: Uint8Array): Ledger
}

/**
 * Does nothing. Programs for release 0.2.0 had to call it before a machine applied commands about documents.
 * @deprecated The machine imports `Ledger` itself.
 */
export function provideLedgers(_type: LedgerType): void {}

/** The ledger of a document that was folded, or of an empty one. Throws `NotCanonical`, `UnsupportedFormat`. */
export function ledgerOf(document: Uint8Array): Ledger {
  return document.length === 0 ? new Ledger() : Ledger.of(document)
}

interface Known {
  readonly ledger: Ledger
  /** The size charged against `bytesMax`. */
  bytes: number
  /** Whether the ledger was used since eviction last considered it. */
  isUsed: boolean
}

export class Ledgers {
  /** By base key, in second-chance order: the first entry is evicted next, or moved to the end if `isUsed` is set. */
  private readonly known = new Map<string, Known>()
  private bytes = 0
  private readonly bytesMax: number

  constructor(bytesMax = 8 * 1024 * 1024) {
    this.bytesMax = bytesMax
  }

  /** The ledger of a document. Throws `StateDamaged`. */
  of(state: State, { base, tail }: DocumentHead): Ledger {
    const known = this.known.get(base.key)
    if (known !== undefined) return known.ledger
    const { document } = decodeDocumentBase(state.readValue(base))
    const ledger = ledgerOf(document)
    for (const update of tail?.updates ?? []) ledger.readmit(state.readValue(update))
    return ledger
  }

  /** Caches a new or grown ledger, and evicts ledgers if the cache is too large. */
  keep(key: string, ledger: Ledger): void {
    const bytes = ledger.sizeBytes + 2 * key.length
    const known = this.known.get(key)
    if (known?.ledger === ledger) {
      this.bytes += bytes - known.bytes
      known.bytes = bytes
      known.isUsed = true
    } else {
      this.forget(key)
      this.known.set(key, { ledger, bytes, isUsed: false })
      this.bytes += bytes
    }
    if (this.bytes > this.bytesMax) this.giveUp()
  }

  private giveUp(): void {
    for (const [key, known] of this.known) {
      if (this.bytes <= this.bytesMax) return
      if (known.isUsed) {
        known.isUsed = false
        this.known.delete(key)
        this.known.set(key, known)
      } else this.forget(key)
    }
  }

  /** Drops the ledger of a document that was folded or deleted. */
  forget(key: string): void {
    const known = this.known.get(key)
    if (known === undefined) return
    this.known.delete(key)
    this.bytes -= known.bytes
  }
}
