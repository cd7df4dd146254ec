/**
 * Routes a node's watches to one of two hubs, for keys and for documents. Documents have their own event history, so
 * that typing does not shorten the history from which key watches can resume. Their hub is created with the first
 * document watch.
 */
import type { NitroError } from '../../../base/index.ts'
import { documentsBounds } from '../../../execution/index.ts'
import type { Caller } from '../../../execution/index.ts'
import { WatchHub } from './hub.ts'
import type { WatchHubOptions } from './hub.ts'
import type { EventSource, OpenWatch, Watching, WatchOutlet, WatchSpec } from './types.ts'

export interface WatchesOptions extends WatchHubOptions {
  /** The history of documents; undefined while there is no machine. */
  readonly documents: () => EventSource | undefined
}

export class Watches implements Watching {
  private readonly options: WatchesOptions
  private readonly keys: WatchHub
  private documents: WatchHub | undefined
  private stopped: NitroError | undefined

  constructor(options: WatchesOptions) {
    this.options = options
    this.keys = new WatchHub({ ...options, other: () => this.documents })
  }

  /** Open watches. */
  get watchers(): number {
    return this.keys.watchers + (this.documents?.watchers ?? 0)
  }

  /** Watches that were left behind and wait until their reader can take more. */
  get left(): number {
    return this.keys.left + (this.documents?.left ?? 0)
  }

  /** Events handed over, once for each watcher. */
  get events(): number {
    return this.keys.events + (this.documents?.events ?? 0)
  }

  /** How often a watch was left behind. */
  get timesLeft(): number {
    return this.keys.timesLeft + (this.documents?.timesLeft ?? 0)
  }

  *list(): Generator<OpenWatch, undefined> {
    yield* this.keys.list()
    yield* this.documents?.list() ?? []
  }

  open(
    outlet: WatchOutlet,
    id: number,
    spec: WatchSpec,
    fromRevision: number,
    creditBytes: number,
    caller?: Caller,
  ): void {
    const hub = isOfDocuments(spec) ? this.ofDocuments() : this.keys
    hub.open(outlet, id, spec, fromRevision, creditBytes, caller)
  }

  private ofDocuments(): WatchHub {
    if (this.documents === undefined) {
      this.documents = new WatchHub({ ...this.options, source: this.options.documents, other: () => this.keys })
      if (this.stopped !== undefined) this.documents.stop(this.stopped)
    }
    return this.documents
  }

  /** The hub that has a watch. */
  private of(outlet: WatchOutlet, id: number): WatchHub {
    return this.documents?.has(outlet, id) === true ? this.documents : this.keys
  }

  has(outlet: WatchOutlet, id: number): boolean {
    return this.of(outlet, id).has(outlet, id)
  }

  close(outlet: WatchOutlet, id: number): void {
    this.of(outlet, id).close(outlet, id)
  }

  credit(outlet: WatchOutlet, id: number, bytes: number): void {
    this.of(outlet, id).credit(outlet, id, bytes)
  }

  askProgress(outlet: WatchOutlet, id: number): void {
    this.of(outlet, id).askProgress(outlet, id)
  }

  roomAgain(outlet: WatchOutlet): void {
    this.keys.roomAgain(outlet)
    this.documents?.roomAgain(outlet)
  }

  drop(outlet: WatchOutlet, error?: NitroError): void {
    this.keys.drop(outlet, error)
    this.documents?.drop(outlet, error)
  }

  /** There may be new events, or another machine. */
  wake(): void {
    this.keys.wake()
    this.documents?.wake()
  }

  endAll(reason: NitroError): void {
    this.keys.endAll(reason)
    this.documents?.endAll(reason)
  }

  /** Ends every watch with a reason; no watch can be opened any more. */
  stop(reason: NitroError): void {
    this.stopped ??= reason
    this.keys.stop(reason)
    this.documents?.stop(reason)
  }
}

const [firstDocument, pastDocuments] = documentsBounds('')

function isOfDocuments({ start, end }: WatchSpec): boolean {
  return start >= firstDocument && end !== undefined && end <= pastDocuments
}
