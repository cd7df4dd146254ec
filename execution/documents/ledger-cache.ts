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

interface CachedLedger {
  readonly ledger: Ledger
  /** The size charged against `bytesMax`. */
  bytes: number
  /** Whether the ledger was used since eviction last considered it. */
  isUsed: boolean
}

export class LedgerCache {
  /** By base key, in second-chance order: the first entry is evicted next, or moved to the end if `isUsed` is set. */
  private readonly cached = new Map<string, CachedLedger>()
  private bytes = 0
  private readonly bytesMax: number

  constructor(bytesMax = 8 * 1024 * 1024) {
    this.bytesMax = bytesMax
  }

  /** The ledger of a document. Throws `StateDamaged`. */
  of(state: State, { key, base, tail }: DocumentHead): Ledger {
    const cached = this.cached.get(key)
    if (cached !== undefined) return cached.ledger
    const { document } = decodeDocumentBase(state.readValue(base))
    const ledger = ledgerOf(document)
    for (const update of tail?.updates ?? []) ledger.readmit(state.readValue(update))
    // Otherwise each update that is refused would have the document read again.
    this.keep(key, ledger)
    return ledger
  }

  /** Caches a new or grown ledger, and evicts ledgers if the cache is too large. */
  keep(key: string, ledger: Ledger): void {
    const bytes = ledger.sizeBytes + 2 * key.length
    const cached = this.cached.get(key)
    if (cached?.ledger === ledger) {
      this.bytes += bytes - cached.bytes
      cached.bytes = bytes
      cached.isUsed = true
    } else {
      this.forget(key)
      this.cached.set(key, { ledger, bytes, isUsed: false })
      this.bytes += bytes
    }
    if (this.bytes > this.bytesMax) this.evict()
  }

  private evict(): void {
    for (const [key, cached] of this.cached) {
      if (this.bytes <= this.bytesMax) return
      if (cached.isUsed) {
        cached.isUsed = false
        this.cached.delete(key)
        this.cached.set(key, cached)
      } else this.forget(key)
    }
  }

  /** Drops the ledger of a document that was folded or deleted. */
  forget(key: string): void {
    const cached = this.cached.get(key)
    if (cached === undefined) return
    this.cached.delete(key)
    this.bytes -= cached.bytes
  }
}
