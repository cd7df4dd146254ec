/**
 * A cache of the ledgers of recently changed documents. A ledger counts the events of each writer and is used to
 * validate new updates. It can be rebuilt from the stored document, so the contents of the cache affect no result.
 */
import { Ledger } from '../../crdt/index.ts'
import type { DocumentHead, Documents } from './documents.ts'

/** The ledger of a document that was folded, or of an empty one. Throws `NotCanonical`, `UnsupportedFormat`. */
export function ledgerOf(document: Uint8Array): Ledger {
  return document.length === 0 ? new Ledger() : Ledger.of(document)
}

/**
 * The ledger of a larger document is never evicted, because rebuilding it reads the whole document. No document is as
 * large without flag 16.
 */
export const evictableBytes: number = 2 * 1024 * 1024

/** The objects of one entry, beside the size that its ledger states. */
const entryBytes = 500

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
  private readonly pinned = new Map<string, Ledger>()
  private bytes = 0
  private readonly bytesMax: number

  constructor(bytesMax = 8 * 1024 * 1024) {
    this.bytesMax = bytesMax
  }

  /** About how much of the heap the ledgers take. */
  get heapBytes(): number {
    return this.bytes + (this.cached.size + this.pinned.size) * entryBytes
  }

  /** The ledger of a document. Throws `StateDamaged`. */
  of(documents: Documents, head: DocumentHead): Ledger {
    const { key, base, tail } = head
    const cached = this.cached.get(key)?.ledger ?? this.pinned.get(key)
    if (cached !== undefined) return cached
    const ledger = ledgerOf(documents.bytesOf(documents.baseContent(base)))
    for (const update of tail?.updates ?? []) ledger.readmit(documents.bytesOf(documents.updateContent(update)))
    // Otherwise each update that is refused would have the document read again.
    this.keep(key, ledger, documents.wholeBytes(head))
    return ledger
  }

  /** Caches a new or grown ledger, and evicts ledgers if the cache is too large. */
  keep(key: string, ledger: Ledger, documentBytes = 0): void {
    if (documentBytes > evictableBytes) {
      if (this.pinned.get(key) !== ledger) this.forget(key)
      this.pinned.set(key, ledger)
      return
    }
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
    this.pinned.delete(key)
    const cached = this.cached.get(key)
    if (cached === undefined) return
    this.cached.delete(key)
    this.bytes -= cached.bytes
  }
}
