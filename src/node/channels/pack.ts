/** The messages of one batch of one sender, and the frames that carry them. A frame is encoded once, however many receivers get it. */
import { decode } from '../../../net/gossip/codec.ts'
import { decodeRequests, encodeLarge, encodeMessage, fromRelay } from '../../channels/index.ts'
import type { ChannelRequest } from '../../channels/index.ts'
import type { SharedFrame } from './outlet.ts'

/** For a client that gets only a part of the pack, a message of this size has a frame of its own, which other clients share. */
const largeBytes = 16 << 10

export class Pack {
  readonly messages: readonly ChannelRequest[]
  private readonly sender: string
  /** The frame in which the messages have arrived. It may be a view of a link's buffer. */
  private readonly received: Uint8Array | undefined
  private whole: SharedFrame | undefined
  /** By the positions of their messages. */
  private parts: Map<string, SharedFrame> | undefined

  constructor(sender: string, messages: readonly ChannelRequest[], received?: Uint8Array) {
    this.sender = sender
    this.messages = messages
    this.received = received
  }

  /** Reads a frame of the type `pack` or `message`. Returns undefined for any other bytes. */
  static decode(frame: Uint8Array): Pack | undefined {
    const decoded = decode(fromRelay, frame)
    if (decoded?.type === 'message') {
      const { name, sender, sequence, value } = decoded
      return new Pack(sender, decodeRequests([encodeMessage(name, sequence, value)]) ?? [])
    }
    const messages = decoded?.type === 'pack' ? decodeRequests(decoded.messages) : undefined
    if (decoded?.type !== 'pack' || messages?.every(({ type }) => type === 'publish') !== true) return undefined
    return new Pack(decoded.sender, messages, frame)
  }

  /** All messages in one frame. */
  get frame(): SharedFrame {
    const { received } = this
    return (this.whole ??= { bytes: received ? forKeeping(received) : this.packed(this.messages), holders: 0 })
  }

  /** The frames for the messages at these positions, which rise. */
  framesOf(positions: readonly number[], takesPacks: boolean): SharedFrame[] {
    if (!takesPacks) return positions.map((at) => this.part([at]))
    if (positions.length === this.messages.length) return [this.frame]
    const runs: number[][] = []
    let run: number[] | undefined
    for (const at of positions) {
      const isLarge = this.at(at).value.length >= largeBytes
      if (run === undefined || isLarge) runs.push((run = []))
      run.push(at)
      if (isLarge) run = undefined
    }
    return runs.map((one) => this.part(one))
  }

  /** Each message as a frame of the type `message`. */
  singles(): Uint8Array[] {
    return this.messages.map((message) => this.single(message))
  }

  private part(positions: readonly number[]): SharedFrame {
    const key = positions.join()
    const known = (this.parts ??= new Map<string, SharedFrame>()).get(key)
    if (known !== undefined) return known
    const messages = positions.map((at) => this.at(at))
    const bytes = messages.length === 1 ? this.single(messages[0] as ChannelRequest) : this.packed(messages)
    const frame = { bytes, holders: 0 }
    this.parts.set(key, frame)
    return frame
  }

  private at(position: number): ChannelRequest {
    return this.messages[position] as ChannelRequest
  }

  private single({ name, sequence, value, bytes }: ChannelRequest): Uint8Array {
    return encodeLarge(fromRelay, { type: 'message', name, sender: this.sender, sequence, value }, [bytes])
  }

  private packed(requests: readonly ChannelRequest[]): Uint8Array {
    const messages = requests.map(({ bytes }) => bytes)
    return encodeLarge(fromRelay, { type: 'pack', sender: this.sender, messages }, messages)
  }
}

/** A frame that waits for a client must not keep a much larger buffer. */
function forKeeping(view: Uint8Array): Uint8Array {
  return 2 * view.length < view.buffer.byteLength ? new Uint8Array(view) : view
}
