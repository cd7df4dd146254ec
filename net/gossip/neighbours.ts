/**
 * Holds the direct links of a mesh member. All messages sent to one neighbour during a turn of the event loop are
 * batched into one frame.
 */
import { ByteWriter, NitroError, checksum32 } from '../../base/index.ts'
import type { Metrics } from '../../base/index.ts'
import { meshMessage } from './messages.ts'
import type { Message } from './messages.ts'
import { encode } from './shapes.ts'

/** A link, as the mesh uses it. */
export interface NeighbourLink {
  /** Returns false if the send buffer is full. */
  send(frame: Uint8Array): boolean
  close(error?: NitroError): void
}

export interface Neighbour {
  readonly id: string
  readonly wire: NeighbourLink
  /** Whether this end has dialed. */
  readonly isDialed: boolean
}

/** A frame that reaches this size is sent without waiting for the end of the turn. */
const fullBytes = 256 * 1024

export class Neighbours {
  readonly all = new Map<string, Neighbour>()
  private readonly unsent = new Map<Neighbour, ByteWriter>()
  private isFlushing = false
  private readonly metrics: Metrics
  /** Schedules {@link flush} for the end of the turn. */
  readonly wake: () => void

  constructor(metrics: Metrics, wake: () => void) {
    this.metrics = metrics
    this.wake = wake
  }

  /** Nothing happens if there is no link to that member. */
  send(to: string, message: Message): void {
    const neighbour = this.all.get(to)
    if (neighbour !== undefined) this.add(neighbour, encode(meshMessage, message))
  }

  /** Sends to every neighbour for which `knows` returns false. */
  flood(message: Message, knows: (id: string) => boolean): void {
    let bytes: Uint8Array | undefined
    for (const neighbour of this.all.values()) {
      if (!knows(neighbour.id)) {
        bytes ??= encode(meshMessage, message)
        this.add(neighbour, bytes)
      }
    }
  }

  private add(neighbour: Neighbour, message: Uint8Array): void {
    let out = this.unsent.get(neighbour)
    if (out === undefined) {
      out = new ByteWriter(message.length + 4)
      this.unsent.set(neighbour, out)
    }
    out.raw(message)
    if (out.length >= fullBytes) this.seal(neighbour, out)
    else if (!this.isFlushing) this.wake()
  }

  /** Lets `parts` add the messages that they deferred to the end of the turn, then sends all pending frames. */
  flush(parts: readonly { flush(): void }[]): void {
    this.isFlushing = true
    for (const part of parts) part.flush()
    this.isFlushing = false
    for (const [neighbour, out] of this.unsent) this.seal(neighbour, out)
  }

  private seal(neighbour: Neighbour, out: ByteWriter): void {
    this.unsent.delete(neighbour)
    out.u32(checksum32(out.view()))
    const frame = out.take()
    // Close rather than drop: protocols rely on no message being lost while a link is open.
    if (neighbour.wire.send(frame)) this.metrics.add('nitrostate_mesh_sent_bytes_total', frame.length)
    else neighbour.wire.close(new NitroError('Overloaded', 'the other end reads too slowly'))
  }
}
