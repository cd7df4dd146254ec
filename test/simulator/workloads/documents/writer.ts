/**
 * One writer of the simulator's document workload, for one life of its process. It opens documents, makes changes with
 * unique ids, and reports the outcome of each change to the checkers.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { DocumentChanges, LiveDocument, Receipt, RefusedChange } from '../../../../src/api/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import type { DocumentFact } from '../../checkers/documents/facts.ts'
import { changesIn, fillDocument, hasChange, markChange } from '../../checkers/documents/change-markers.ts'
import type { DocumentCheckers } from '../../checkers/documents/standard.ts'
import type { ClientProcess } from '../../../../src/testing/cluster/client-process.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { Coverage } from '../../coverage-table/coverage.ts'

export const documentNames: readonly string[] = ['notes/a', 'notes/b', 'plan']

/** The parts that all writers of a run share. */
export interface DocumentWorld {
  readonly random: SeededRandom
  readonly coverage: Coverage
  readonly checkers: DocumentCheckers
  tell(fact: DocumentFact): void
  /** A number that is given out only once. */
  fresh(): number
}

/** No lease has this id. */
const unknownLease = 1

/** Errors of requests that any fault can cause. */
const transientCodes: ReadonlySet<string> = new Set([
  'Closed',
  'Conflict',
  'DocumentGone',
  'LeaseNotFound',
  'NoSpace',
  'Overloaded',
  'Timeout',
  'Unavailable',
  // Until all members support documents.
  'UnknownProgram',
])

export class DocumentWriter {
  readonly name: string
  readonly client: ClientProcess
  readonly connection: Client
  readonly world: DocumentWorld
  private readonly life: Life
  private readonly handles = new Map<string, Promise<LiveDocument | undefined>>()
  private readonly closings = new Set<Promise<void>>()

  constructor(client: ClientProcess, connection: Client, world: DocumentWorld) {
    this.name = client.name
    this.client = client
    this.life = client.life
    this.connection = connection
    this.world = world
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.life.scheduler.after(ms, resolve))
  }

  /** Makes a request; undefined if it failed, as requests do under faults. */
  async attempt<T>(run: () => Promise<T>): Promise<T | undefined> {
    try {
      return await run()
    } catch (error) {
      if (isNitroError(error) && transientCodes.has(error.code)) return undefined
      throw error
    }
  }

  /** Opens a document, unless it is open; undefined if that fails. */
  async open(document: string): Promise<LiveDocument | undefined> {
    const opening = this.handles.get(document) ?? this.begin(document)
    this.handles.set(document, opening)
    const handle = await opening
    if (handle === undefined) this.forget(document, opening)
    return handle
  }

  private async begin(document: string): Promise<LiveDocument | undefined> {
    const { random } = this.world
    const initial = random.chance(0.5) ? fillDocument : undefined
    // If the document does not exist yet, the log refuses to create it on an unknown lease.
    const lease = random.chance(0.03) ? unknownLease : undefined
    const handle = await this.attempt(() => this.connection.store.doc(document, { initial, lease }))
    if (handle === undefined) return undefined
    handle.on('refused', (refused) => this.refused(document, handle, refused))
    handle.on('deleted', () => {
      this.world.coverage.hit('document: deleted while open')
      this.handles.delete(document)
    })
    return handle
  }

  private forget(document: string, opening: Promise<LiveDocument | undefined>): void {
    if (this.handles.get(document) === opening) this.handles.delete(document)
  }

  async close(document: string): Promise<void> {
    const opening = this.handles.get(document)
    this.handles.delete(document)
    const closing = opening
      ?.then((handle) => handle?.close())
      .catch((error: unknown) => {
        // The receipts of the unsaved changes report them.
        if (!isNitroError(error) || error.executed !== 'maybe') throw error
      })
    if (closing === undefined) return
    this.closings.add(closing)
    await closing
    this.closings.delete(closing)
  }

  /** Resolves when nothing is being closed any more. Until then a closed document may still send changes. */
  async closed(): Promise<void> {
    await Promise.all(this.closings)
  }

  /** A unique id for a change. */
  number(): string {
    return `${this.name}/${this.world.fresh()}`
  }

  /** Changes an open document. */
  change(handle: LiveDocument, run: (doc: DocumentChanges, change: string) => void): void {
    const change = this.number()
    const made = (doc: DocumentChanges): void => {
      run(doc, change)
      markChange(doc, change)
    }
    this.make(handle, change, () => handle.change(made))
  }

  /** Makes a change, unless the document no longer accepts any. */
  private make(handle: LiveDocument, change: string, make: () => Receipt): void {
    try {
      this.follow(handle, change, make())
    } catch (error) {
      if (!isNitroError(error) || !transientCodes.has(error.code)) throw error
    }
  }

  /** Reports that a change was made, and later that it is committed. */
  private follow(handle: LiveDocument, change: string, receipt: Receipt): void {
    const { name: by, world } = this
    const { key: document, createRevision: created } = handle
    world.tell({ kind: 'document changed', by, document, created, change })
    const anchored = (): void => {
      world.coverage.hit('document: change anchored')
      world.tell({ kind: 'change anchored', by, document, created: handle.createRevision, change })
    }
    // Only a close without a disk is reported here. Refusals arrive with the `refused` event, and a device keeps its
    // pending changes when the document is closed.
    const given = (error: unknown): void => {
      if (this.client.disk !== undefined || !isNitroError(error, 'Closed')) return
      world.tell({ kind: 'changes refused', by, document, code: error.code, changes: [change] })
    }
    receipt.anchored().then(anchored, given)
  }

  private refused(document: string, handle: LiveDocument, refusal: RefusedChange): void {
    const { copy, error } = refusal
    const { name: by, world } = this
    const code = isNitroError(error) ? error.code : 'Internal'
    const isGone = code === 'DocumentGone'
    const changes = changesIn(copy).filter((one) => one.startsWith(`${by}/`) && (isGone || !hasChange(handle, one)))
    world.coverage.hit(isGone ? 'document: refused after its end' : 'document: change refused')
    world.tell({ kind: 'changes refused', by, document, code, changes })
    const [change] = changes
    if (isGone || change === undefined || changes.length > 1 || world.random.chance(0.3)) return
    this.make(handle, change, () => {
      const receipt = refusal.retry()
      // A change that still cannot be placed is reported by its receipt alone.
      receipt.anchored().catch((again: unknown) => {
        if (code === 'PastMissing' && isNitroError(again, code))
          world.tell({ kind: 'changes refused', by, document, code, changes })
      })
      return receipt
    })
  }
}
