/** The fast path by which a `Ledger` validates a single text edit, such as a keystroke, without a document. */
import { updateVersion } from '../codec/update.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { TypingReader } from './typing.ts'

export class LedgerTyping extends TypingReader {
  /**
   * Parses an update that depends only on its own replica's last event. Returns how far a deletion reaches, 0 for an
   * insertion, and -1 for any other update.
   */
  readAlone(bytes: Uint8Array, known: Pick<CausalGraph, 'nextSeq'>): number {
    if (this.place === undefined || bytes[0] !== updateVersion || bytes[1] !== 0 || bytes[2] !== 1) return -1
    this.bytes = bytes
    this.at = 3
    this.rid = this.replica()
    this.seq = this.uint() - 1
    if (this.rid < 0 || this.seq < 0 || known.nextSeq(this.rid) !== this.seq) return -1
    if (bytes[this.at++] !== 1 || bytes[this.at++] !== 0) return -1
    this.length = this.uint() + 1
    if (this.length < 1 || bytes[this.at++] !== (this.seq > 0 ? 1 : 0) || !this.samePlace()) return -1
    return this.readSize() && this.readRun() ? this.reach : -1
  }
}
