/** Reassembles HTTP/2 header blocks from HEADERS and CONTINUATION frames, skipping padding and priority fields. */
import { ByteWriter } from '../../base/index.ts'
import { ConnectionError, errorCodes, flags, largestWindowBytes, protocolError } from './frames.ts'
import type { Http2Limits } from './limits.ts'

/** Takes a complete block, which is `bytes[at, end)`. */
export type BlockHandler = (stream: number, isEnd: boolean, bytes: Uint8Array, at: number, end: number) => void

/** A block that is not complete yet. */
interface OpenBlock {
  readonly stream: number
  readonly isEnd: boolean
  readonly bytes: ByteWriter
  frames: number
}

/** Reads the frames of one connection that hold headers. All methods may throw ConnectionError. */
export class HeaderFrames {
  private readonly limits: Pick<Http2Limits, 'headerListBytes' | 'continuations'>
  private readonly take: BlockHandler
  private open: OpenBlock | undefined

  constructor(limits: Pick<Http2Limits, 'headerListBytes' | 'continuations'>, take: BlockHandler) {
    this.limits = limits
    this.take = take
  }

  /** The stream of the incomplete block, which must be continued before any other frame may come; undefined if there is none. */
  get openStream(): number | undefined {
    return this.open?.stream
  }

  begin(flag: number, id: number, bytes: Buffer, at: number, end: number): void {
    if (id === 0) throw protocolError('there is no stream 0')
    let from = at
    let to = end
    if ((flag & flags.padded) !== 0) {
      to = end - paddingOf(bytes, at, end) + 1
      from++
    }
    const hasPriority = (flag & flags.priority) !== 0
    if (from + (hasPriority ? 5 : 0) > to) throw protocolError('there is less than the frame says')
    if (hasPriority) from += priorityOf(id, bytes, from)
    const isEnd = (flag & flags.endStream) !== 0
    if ((flag & flags.endHeaders) !== 0) return this.take(id, isEnd, bytes, from, to)
    this.open = { stream: id, isEnd, bytes: new ByteWriter(to - from), frames: 0 }
    this.open.bytes.raw(bytes.subarray(from, to))
  }

  continuation(flag: number, bytes: Buffer, at: number, end: number): void {
    const { open } = this
    if (open === undefined) throw protocolError('there is no block of headers to continue')
    const isTooLong = open.bytes.length + end - at > this.limits.headerListBytes
    if (isTooLong || ++open.frames > this.limits.continuations) {
      throw new ConnectionError(errorCodes.enhanceYourCalm, 'a block of headers is too long')
    }
    open.bytes.raw(bytes.subarray(at, end))
    if ((flag & flags.endHeaders) === 0) return
    this.open = undefined
    this.take(open.stream, open.isEnd, open.bytes.bytes, 0, open.bytes.length)
  }
}

/** Number of padding bytes in a frame, including the byte that holds their number. */
export function paddingOf(bytes: Buffer, at: number, end: number): number {
  const padding = 1 + (bytes[at] ?? 0)
  if (at === end || padding > end - at) throw protocolError('the filling is longer than the frame')
  return padding
}

/** Priorities are ignored, except that a stream must not depend on itself. Returns the length of a priority. */
export function priorityOf(id: number, bytes: Buffer, at: number): number {
  if ((bytes.readUInt32BE(at) & largestWindowBytes) === id) throw protocolError('a stream depends on itself')
  return 5
}
