/** Follows the dashboard's changes of a document until they are committed, and keeps a copy of the document meanwhile. */
import type { LiveDocument, Receipt } from '../../../api/index.ts'
import { pause } from '../components/live.ts'
import { renderIntervalMs } from '../components/render-throttle.ts'
import type { UnsavedEdits } from '../components/unsaved.tsx'
import { valueText } from './fields.ts'

export class PendingChanges {
  private readonly doc: LiveDocument
  private readonly edits: UnsavedEdits
  private readonly id = Symbol('pending')
  private readonly refusedId = Symbol('refused')
  private receipts: Receipt[] = []
  private settling: Promise<void> | undefined

  constructor(doc: LiveDocument, edits: UnsavedEdits) {
    this.doc = doc
    this.edits = edits
  }

  /** Resolves when no change is pending. */
  add(receipt: Receipt): Promise<void> {
    this.sortOut()
    const value = this.doc.value()
    this.edits.set(this.id, { what: `the document ${this.doc.key}`, text: () => valueText(value) })
    this.receipts.push(receipt)
    return (this.settling ??= this.settle())
  }

  /** Closes the document when its changes have been sent, or the user has given them up. */
  async close(): Promise<void> {
    this.sortOut()
    this.edits.leave(this.id)
    await this.settling
    await this.doc.close()
  }

  /** Polls instead of awaiting receipts: awaited changes are sent one by one, and keystrokes should be batched. */
  private async settle(): Promise<void> {
    const never = new AbortController().signal
    while (this.edits.get(this.id) !== undefined) {
      await pause(renderIntervalMs, never)
      this.sortOut()
    }
    this.settling = undefined
  }

  private sortOut(): void {
    const { edits, id, refusedId } = this
    // The first copy stays, because later ones lack the changes that were refused.
    if (this.receipts.some(({ state }) => state === 'refused') && edits.get(refusedId) === undefined) {
      edits.set(refusedId, edits.get(id))
      edits.leave(refusedId)
    }
    this.receipts = this.receipts.filter(({ state }) => state === 'local')
    if (this.receipts.length === 0) edits.set(id, undefined)
  }
}
