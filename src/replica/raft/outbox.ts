/**
 * Batches outgoing Raft messages per peer and channel, and sends each batch as one frame at the end of the driver's
 * turn.
 *
 * Appends use the bulk link and all other messages the control link, so that a megabyte of entries never delays a vote
 * or a heartbeat. Each frame begins with a time: a leader's log time, or the wall time of any other member as a negative
 * number.
 */
import { ByteReader, ByteWriter } from '../../../base/index.ts'
import { decodeMessage, encodeMessage } from '../../../consensus/index.ts'
import type { Message } from '../../../consensus/index.ts'
import type { PeerChannel } from '../members/links.ts'

/** Takes finished frames, in pieces; false when the link is down or full. */
export type FrameSender = (to: number, channel: PeerChannel, parts: readonly Uint8Array[]) => boolean

/** The frame that is being filled for one channel of a peer. */
class PendingFrame {
  readonly to: number
  readonly channel: PeerChannel
  readonly writer = new ByteWriter(512)
  count = 0
  /** Data that is sent without a copy. `places` has the writer's length at the point where each piece belongs. */
  private aside: Uint8Array[] = []
  private readonly places: number[] = []
  private asideBytes = 0
  readonly setAside = (data: Uint8Array): boolean => {
    if (data.length < this.asideBytesMin) return false
    this.aside.push(data)
    this.places.push(this.writer.length)
    this.asideBytes += data.length
    return true
  }

  private readonly asideBytesMin: number

  constructor(to: number, channel: PeerChannel, asideBytesMin: number) {
    this.to = to
    this.channel = channel
    this.asideBytesMin = asideBytesMin
  }

  get sizeBytes(): number {
    return this.writer.length + this.asideBytes
  }

  /** Hands out the frame's pieces in order; the next frame begins empty. */
  take(): Uint8Array[] {
    const written = this.writer.take()
    const parts: Uint8Array[] = []
    let at = 0
    for (let i = 0; i < this.aside.length; i++) {
      const place = this.places[i] as number
      parts.push(written.subarray(at, place), this.aside[i] as Uint8Array)
      at = place
    }
    parts.push(at === 0 ? written : written.subarray(at))
    this.writer.clear()
    this.aside = []
    this.places.length = 0
    this.asideBytes = 0
    this.count = 0
    return parts
  }
}

export class Outbox {
  private readonly pending = new Map<string, PendingFrame>()
  private readonly send: FrameSender
  private readonly lost: (to: number) => void
  private readonly frameTargetBytes: number
  private readonly asideBytesMin: number

  /**
   * A frame that has reached `frameTargetBytes` leaves at once. Entries of at least `asideBytesMin` are sent to each peer straight from
   * the log's memory, without a copy.
   */
  constructor(send: FrameSender, lost: (to: number) => void, frameTargetBytes = 2 << 20, asideBytesMin = 4096) {
    this.send = send
    this.lost = lost
    this.frameTargetBytes = frameTargetBytes
    this.asideBytesMin = asideBytesMin
  }

  add(message: Message, timeMs: number): void {
    const channel: PeerChannel = message.type === 'MsgApp' ? 'bulk' : 'control'
    const key = `${message.to}${channel}`
    let pending = this.pending.get(key)
    if (pending === undefined) {
      pending = new PendingFrame(message.to, channel, this.asideBytesMin)
      this.pending.set(key, pending)
    }
    const { writer } = pending
    if (pending.count === 0) writer.f64(timeMs)
    pending.count++
    const start = writer.length
    const before = pending.sizeBytes
    writer.u32(0)
    encodeMessage(writer, message, pending.setAside)
    patchU32(writer, start, pending.sizeBytes - before - 4)
    if (pending.sizeBytes >= this.frameTargetBytes) this.emit(pending)
  }

  flush(): void {
    for (const pending of this.pending.values()) if (pending.count > 0) this.emit(pending)
  }

  private emit(pending: PendingFrame): void {
    if (!this.send(pending.to, pending.channel, pending.take())) this.lost(pending.to)
  }
}

function patchU32(writer: ByteWriter, at: number, value: number): void {
  for (let i = 0; i < 4; i++) writer.bytes[at + i] = (value >>> (8 * i)) & 0xff
}

/** Reads a frame of messages: its time, then each message in order. Throws `MalformedFrame`. */
export function readMessages(payload: Uint8Array, each: (message: Message) => void): number {
  const reader = new ByteReader(payload)
  const timeMs = reader.f64()
  while (reader.remaining > 0) {
    const length = reader.u32()
    const start = reader.at
    reader.raw(length)
    each(decodeMessage(new ByteReader(payload, start, start + length)))
  }
  return timeMs
}
