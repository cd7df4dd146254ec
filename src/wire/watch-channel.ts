/**
 * The interfaces between the layer that resumes watches and the channel to a node. They describe one attempt of a watch
 * on one node.
 *
 * A channel calls an attempt's sink in event order. It never does so from inside `watch`, after `ended`, or after the
 * attempt was closed.
 */
import type { NitroError } from '../../base/index.ts'
import { decodeEvents } from '../../execution/codec.ts'
import type { DecodedRevision } from '../../execution/codec.ts'
import type { WatchDelivery } from '../api/index.ts'
import type { WireWatchRequest } from './watch-frames.ts'

/** A piece of a watch as it arrived. Watches on one node with the same events share a chunk, so that it is decoded only once. */
export class WatchChunk implements WatchDelivery {
  readonly bytes: Uint8Array
  /** Whether the last revision in this chunk goes on in the next one. */
  readonly more: boolean
  /** With this chunk, everything up to this revision has arrived. Has no meaning if `more` is true. */
  readonly through: number
  private decoded: readonly DecodedRevision[] | undefined

  constructor(bytes: Uint8Array, more: boolean, through: number) {
    this.bytes = bytes
    this.more = more
    this.through = through
  }

  get sizeBytes(): number {
    return this.bytes.length
  }

  revisions(): readonly DecodedRevision[] {
    this.decoded ??= decodeEvents(this.bytes)
    return this.decoded
  }
}

/** Receives the events of one attempt. */
export interface WatchSink {
  /** The watch is open: the events after this revision will come. */
  opened(revision: number): void
  chunk(chunk: WatchChunk): void
  /** Everything up to this revision has arrived; `asked` if this answers a request for progress. */
  progress(revision: number, asked: boolean): void
  /** This attempt has ended. */
  ended(error: NitroError): void
}

/** The owner's end of one attempt. */
export interface WatchPort {
  credit(bytes: number): void
  progress(): void
  close(): void
}

/** Opens watches on the node that is connected at the time. */
export interface WatchChannel {
  /** Begins an attempt and returns it, or the reason why there can be none at this moment. */
  watch(request: WireWatchRequest, sink: WatchSink): WatchPort | NitroError
}
