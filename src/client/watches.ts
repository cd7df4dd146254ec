/** Tracks the watches on one client connection, and routes the node's watch messages to their sinks by id. */
import type { NitroError } from '../../base/index.ts'
import { readWatchUpdates, WatchRequestWriter, WatchChunk } from '../wire/index.ts'
import type { WatchPort, WatchSink, WatchUpdateHandler, WireWatchRequest } from '../wire/index.ts'

export class ConnectionWatches implements WatchUpdateHandler {
  /** Messages about watches that are sent to the node in this turn. */
  readonly asks = new WatchRequestWriter()
  private readonly sinks = new Map<number, WatchSink>()
  /** Watches that the node has opened. A progress mark for all watches concerns only these. */
  private readonly openIds = new Set<number>()
  private readonly askLater: () => void
  private nextId = 1

  /** `askLater` makes sure that {@link asks} is sent at the end of the turn. */
  constructor(askLater: () => void) {
    this.askLater = askLater
  }

  open(request: WireWatchRequest, sink: WatchSink): WatchPort {
    const id = this.nextId++
    this.sinks.set(id, sink)
    this.ask(() => this.asks.open(id, request))
    return {
      credit: (bytes) => this.askOf(id, () => this.asks.credit(id, bytes)),
      progress: () => this.askOf(id, () => this.asks.progress(id)),
      close: () => {
        this.askOf(id, () => this.asks.close(id))
        this.forget(id)
      },
    }
  }

  private askOf(id: number, write: () => void): void {
    if (this.sinks.has(id)) this.ask(write)
  }

  private ask(write: () => void): void {
    write()
    this.askLater()
  }

  private forget(id: number): void {
    this.sinks.delete(id)
    this.openIds.delete(id)
  }

  /** Takes a frame of the node. Throws `MalformedFrame`. */
  message(payload: Uint8Array): void {
    readWatchUpdates(payload, this)
  }

  /** Called by {@link readWatchUpdates}. */
  opened(id: number, revision: number): void {
    const sink = this.sinks.get(id)
    if (sink === undefined) return
    this.openIds.add(id)
    sink.opened(revision)
  }

  /** Called by {@link readWatchUpdates}. */
  events(ids: readonly number[], more: boolean, through: number, events: Uint8Array): void {
    // The frame's memory belongs to the link, so events that may wait for a slow reader are copied.
    const chunk = new WatchChunk(new Uint8Array(events), more, through)
    for (const id of ids) this.sinks.get(id)?.chunk(chunk)
  }

  /** Called by {@link readWatchUpdates}. */
  progress(id: number, revision: number): void {
    this.sinks.get(id)?.progress(revision, true)
  }

  /** Called by {@link readWatchUpdates}. */
  progressAll(revision: number, except: readonly number[]): void {
    const behind = new Set(except)
    for (const id of this.openIds) if (!behind.has(id)) this.sinks.get(id)?.progress(revision, false)
  }

  /** Called by {@link readWatchUpdates}. */
  ended(id: number, error: NitroError): void {
    const sink = this.sinks.get(id)
    this.forget(id)
    sink?.ended(error)
  }

  /** Ends all watches because the connection is closed or retiring. Each resumes on another connection. */
  endAll(error: NitroError): void {
    const sinks = [...this.sinks.values()]
    this.sinks.clear()
    this.openIds.clear()
    for (const sink of sinks) sink.ended(error)
  }
}
