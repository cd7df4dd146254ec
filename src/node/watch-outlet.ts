/**
 * A node's side of the watches of one client connection. The events that the watch hub delivers in one event loop turn
 * are sent in one frame, and events shared by several watches appear in it only once. When too much is unsent, the
 * outlet stops accepting events, and notifies the hub when it has room again.
 */
import { NitroError, fromLatin1 } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { boundsOf, defaultLimits, documentsBounds } from '../../execution/index.ts'
import type { Caller } from '../../execution/index.ts'
import type { EventBuffer, Watching, WatchOutlet, WatchSpec } from '../replica/index.ts'
import { frameKinds, readWatchRequests, WatchUpdateWriter } from '../wire/index.ts'
import type { WatchRequestHandler, WireWatchRequest } from '../wire/index.ts'

/** A frame that has grown to this size is sent before the turn ends. */
const frameBytes = 512 << 10
/** The outlet takes no more events at `roomBytes` unsent bytes, and takes events again below `roomAgainBytes`. */
const roomBytes = 4 << 20
const roomAgainBytes = 2 << 20
const drainPollMs = 10

export interface RemoteOutletOptions {
  readonly hub: () => Watching | undefined
  readonly scheduler: Scheduler
  /** The principal of the client. */
  readonly caller: () => Caller
  /** Why the client may open no watch at present. */
  readonly refusal?: () => NitroError | undefined
  /** Turns the error that has ended a watch into the one that the client is told. */
  readonly told?: (error: NitroError) => NitroError
  readonly client?: () => WatchOutlet['client']
  /** Sends one message without checking any bound: the outlet does that. */
  readonly send: (kind: number, payload: Uint8Array) => void
  /** Whether errors are sent with their messages. */
  readonly sendsMessages?: boolean
  readonly unsentBytes: () => number
}

export class RemoteOutlet implements WatchOutlet, WatchRequestHandler {
  private readonly options: RemoteOutletOptions
  private readonly updates = new WatchUpdateWriter()
  /** Events that go into the frame next, and the ids of the watches that see them. */
  private buffer: EventBuffer | undefined
  private ids: number[] = []
  private isPolling = false
  private gone = false

  constructor(options: RemoteOutletOptions) {
    this.options = options
  }

  /** Takes a frame of the client. Throws `MalformedFrame`. */
  message(payload: Uint8Array): void {
    readWatchRequests(payload, this)
  }

  /** Called by {@link readWatchRequests}. */
  open(id: number, request: WireWatchRequest): void {
    const hub = this.options.hub()
    if (hub?.has(this, id) === true) throw new NitroError('MalformedFrame', `watch ${id} is open already`)
    const spec = this.options.refusal?.() ?? specOf(request)
    if (hub === undefined) {
      this.ended(id, new NitroError('NotBootstrapped', 'this node has no configuration yet'))
      this.flush()
    } else if (spec instanceof NitroError) {
      this.ended(id, spec)
      this.flush()
    } else hub.open(this, id, spec, request.fromRevision, request.creditBytes, this.options.caller())
  }

  /** Called by {@link readWatchRequests}. */
  close(id: number): void {
    this.options.hub()?.close(this, id)
  }

  /** Called by {@link readWatchRequests}. */
  credit(id: number, bytes: number): void {
    this.options.hub()?.credit(this, id, bytes)
  }

  get client(): WatchOutlet['client'] {
    return this.options.client?.()
  }

  get hasRoom(): boolean {
    return this.options.unsentBytes() + this.updates.sizeBytes < roomBytes
  }

  opened(id: number, revision: number): void {
    this.endEvents()
    this.updates.opened(id, revision)
  }

  events(buffer: EventBuffer, id: number): void {
    if (buffer !== this.buffer) {
      this.endEvents()
      this.buffer = buffer
    }
    this.ids.push(id)
  }

  private endEvents(): void {
    const { buffer } = this
    if (buffer === undefined) return
    this.updates.events(this.ids, buffer.more, buffer.through, buffer.bytes)
    this.buffer = undefined
    this.ids = []
    if (this.updates.sizeBytes >= frameBytes) this.sendFrame()
  }

  /** Without a revision, this is the client requesting a progress mark. With one, it is the hub delivering the mark. */
  progress(id: number, revision?: number): void {
    if (revision === undefined) {
      this.options.hub()?.askProgress(this, id)
      return
    }
    this.endEvents()
    this.updates.progress(id, revision)
  }

  progressAll(revision: number, except: readonly number[]): void {
    this.endEvents()
    this.updates.progressAll(revision, except)
  }

  ended(id: number, error: NitroError): void {
    this.endEvents()
    this.updates.ended(id, this.options.told?.(error) ?? error, this.options.sendsMessages)
  }

  flush(): void {
    this.endEvents()
    if (this.updates.sizeBytes > 0) this.sendFrame()
    if (!this.hasRoom) this.pollDrain()
  }

  private sendFrame(): void {
    const payload = this.updates.take()
    if (!this.gone) this.options.send(frameKinds.watchEvents, payload)
  }

  private pollDrain(): void {
    if (this.isPolling || this.gone) return
    this.isPolling = true
    this.options.scheduler.after(drainPollMs, () => {
      this.isPolling = false
      if (this.gone) return
      if (this.options.unsentBytes() > roomAgainBytes) this.pollDrain()
      else this.options.hub()?.roomAgain(this)
    })
  }

  /** Called when the connection has ended. */
  drop(): void {
    this.gone = true
    this.options.hub()?.drop(this)
  }
}

/** Turns a request into the hub's form. Returns an error if a key is too long. */
export function specOf(request: WireWatchRequest): WatchSpec | NitroError {
  const { range, puts, deletes, emits, previous } = request
  // A range over a document has a tag in front of its name and a mark behind, and zero bytes of the name are written as two.
  const limit = isDocumentKey(range.start) ? 2 * defaultLimits.keyBytes + 4 : defaultLimits.keyBytes
  const longest = Math.max(range.start.length, range.end?.length ?? 0)
  if (longest > limit) {
    const details = { bytes: longest, limit }
    return new NitroError('KeyTooLarge', `${longest} bytes; the limit is ${limit}`, { details })
  }
  const [start, end] = boundsOf(range)
  return { start, end, puts, deletes, emits, previous }
}

const documentTag = fromLatin1(documentsBounds('')[0])

function isDocumentKey(key: Uint8Array): boolean {
  return documentTag.every((byte, at) => key[at] === byte)
}
