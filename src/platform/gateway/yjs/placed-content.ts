/**
 * The content of an open Yjs document, wherever it is: on the gateway's main thread while it is small, which is
 * quickest, and in a worker thread from then on.
 */
import { NitroError } from '../../../../base/index.ts'
import { Content, callContent } from './content.ts'
import type { Method } from './content.ts'
import type { GatewayContext } from './context.ts'
import type { RemoteContent } from './threads.ts'

export class PlacedContent {
  private readonly context: GatewayContext
  private readonly onLost: (error: NitroError) => void
  private place: Content | RemoteContent
  private isClosed = false

  /** `onLost` is called if the content is lost with its thread. */
  constructor(context: GatewayContext, onLost: (error: NitroError) => void) {
    this.context = context
    this.onLost = onLost
    this.place = new Content(context.gcChoice.gc)
  }

  get isLarge(): boolean {
    return !(this.place instanceof Content)
  }

  /** Must be called before any work that can take the content to this size. */
  expect(sizeBytes: number): void {
    const { place, context } = this
    if (!(place instanceof Content) || sizeBytes <= context.limits.smallBytesMax || this.isClosed) return
    const base = { revision: 0, bytes: place.missing() }
    this.place = context.threads.documents.open(context.gcChoice.gc, this.onLost)
    this.call('open', { createRevision: 0, revision: 0, base, updates: [] }).catch(this.onLost)
  }

  /** Calls run in their order. */
  async call<M extends Method>(method: M, ...args: Parameters<Content[M]>): Promise<ReturnType<Content[M]>> {
    const { place } = this
    if (this.isClosed) throw new NitroError('Unavailable', 'the document was closed')
    return place instanceof Content ? callContent(place, method, args) : place.call(method, ...args)
  }

  close(): void {
    this.isClosed = true
    if (!(this.place instanceof Content)) this.place.close()
  }
}
