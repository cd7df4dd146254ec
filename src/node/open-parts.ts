/** The interfaces that a node must close. Each login can have its own, so those that nothing uses any more are forgotten. */
import { NitroError } from '../../base/index.ts'
import type { Engine } from '../api/index.ts'
import type { LazyDocuments } from '../store/index.ts'

export class OpenParts<Part extends object> {
  /** Every waiter, grant, job, timer and open document refers to its engine, and so keeps its part here. */
  private readonly byEngine = new WeakMap<Engine, Part>()
  private readonly all = new Set<WeakRef<Part>>()
  private readonly collected = new FinalizationRegistry<WeakRef<Part>>((reference) => this.all.delete(reference))

  add(part: Part, engine: Engine): void {
    if (this.byEngine.has(engine)) return
    const reference = new WeakRef(part)
    this.byEngine.set(engine, part)
    this.all.add(reference)
    this.collected.register(part, reference)
  }

  [Symbol.iterator](): Iterator<Part> {
    return [...this.all].flatMap((reference) => reference.deref() ?? []).values()
  }
}

export class OpenDocuments extends OpenParts<LazyDocuments> {
  private isClosed = false

  override add(documents: LazyDocuments, engine: Engine): void {
    if (this.isClosed) throw new NitroError('Closed', 'the node was closed')
    super.add(documents, engine)
  }

  /** Closes the documents of all logins, and then the node. If changes are not saved, it throws after that. */
  async closeBefore(closeNode: () => Promise<void>): Promise<void> {
    this.isClosed = true
    const closed = [...this].map((documents) => documents.close())
    // Without documents, the node begins to close within this call.
    if (closed.length > 0) await Promise.allSettled(closed)
    await closeNode()
    await Promise.all(closed)
  }
}
