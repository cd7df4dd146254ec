/**
 * The sending half of a link over a socket: writes binary frames (RFC 6455 section 5.2) into few large chunks, so that
 * all frames of a turn leave in one socket write.
 *
 * Small pieces are copied into an arena that all links of a transport share: one chunk then holds hundreds of
 * frames, and an idle link holds no buffer. Large pieces are passed on without a copy, unless their owner wants to use them again.
 * Memory that the kernel has copied is used again, if nothing was written after it.
 *
 * A client's frames carry the mask key zero, which leaves the payload as it is. Section 5.3 asks for random keys, to
 * protect proxies from web pages that choose the bytes on the wire. That danger does not exist here: this code never runs in a browser,
 * which masks its own frames. And masking a megabyte in JavaScript twice costs more than everything else about sending it.
 */

/** Pieces up to this size are copied. Measured over loopback: limits of 512 and of 4,096 both cost more CPU per frame. */
const copyMaxBytes = 1024
/** The longest header: opcode, length in its longest form, mask key. */
const headerMaxBytes = 14

/** Memory shared by the links of one transport. Bytes that an outbox has handed out are not overwritten before they were sent. */
export class Arena {
  block: Buffer
  at = 0

  /** A block must have room for a header at least: 14 bytes. */
  constructor(blockBytes = 64 * 1024) {
    this.block = Buffer.allocUnsafeSlow(blockBytes)
  }

  /** Makes sure that `block` has room for `bytes` more from `at` on; `bytes` is at most the size of a block. */
  reserve(bytes: number): void {
    const { length } = this.block
    if (this.at + bytes <= length) return
    this.block = Buffer.allocUnsafeSlow(length)
    this.at = 0
  }
}

/** Frames waiting for the end of the turn. */
export class Outbox {
  /** Bytes in `chunks` and the open segment. */
  bytes = 0
  private readonly arena: Arena
  private readonly masked: boolean
  private chunks: Uint8Array[] = []
  /** The open segment: `[start, end)` of `block`. It grows while no other link writes to the arena in between. */
  protected block: Buffer
  private start = 0
  protected end = 0
  /** From this offset to `end`, only this outbox has written to `block`. */
  private first = 0

  constructor(arena: Arena, masked: boolean) {
    this.arena = arena
    this.masked = masked
    this.block = arena.block
  }

  /** Adds one frame of `length` bytes, given in `parts`. With `copy`, the parts are copied, so the caller may change them afterwards. */
  append(parts: readonly Uint8Array[], length: number, copy: boolean): void {
    this.header(length)
    const blockBytes = this.arena.block.length
    const copyMax = copy ? blockBytes : Math.min(copyMaxBytes, blockBytes)
    for (const part of parts) {
      if (part.length === 0) continue
      if (part.length > copyMax) {
        this.closeSegment()
        this.chunks.push(copy ? new Uint8Array(part) : part)
      } else {
        this.open(part.length)
        this.block.set(part, this.end)
        this.commit(part.length)
      }
      this.bytes += part.length
    }
  }

  /** Hands out the frames that were added, in order. */
  take(): Uint8Array[] {
    this.closeSegment()
    const chunks = this.chunks
    this.chunks = []
    this.bytes = 0
    return chunks
  }

  /** To be called when everything that was handed out has been sent: its memory may be used again. */
  written(): void {
    const { arena, first } = this
    if (this.bytes > 0 || this.block !== arena.block || this.end !== arena.at) return
    this.start = first
    this.end = first
    arena.at = first
  }

  /** Writes the header of a frame of `length` bytes. */
  protected header(length: number): void {
    this.open(headerMaxBytes)
    const block = this.block
    let at = this.end
    const mask = this.masked ? 0x80 : 0
    block[at++] = 0x82 // final fragment, binary
    if (length < 126) {
      block[at++] = mask | length
    } else if (length < 0x1_0000) {
      block[at++] = mask | 126
      at = block.writeUInt16BE(length, at)
    } else {
      block[at++] = mask | 127
      at = block.writeUInt32BE(Math.floor(length / 0x1_0000_0000), at)
      at = block.writeUInt32BE(length % 0x1_0000_0000, at)
    }
    if (this.masked) at = block.writeUInt32BE(0, at)
    const size = at - this.end
    this.commit(size)
    this.bytes += size
  }

  /** Makes sure that the open segment ends where the arena writes next, and that there is room for `bytes`. */
  protected open(bytes: number): void {
    const arena = this.arena
    arena.reserve(bytes)
    if (this.block === arena.block && this.end === arena.at) return
    this.closeSegment()
    this.block = arena.block
    this.first = arena.at
    this.start = arena.at
    this.end = arena.at
  }

  protected commit(bytes: number): void {
    this.end += bytes
    this.arena.at = this.end
  }

  private closeSegment(): void {
    if (this.end > this.start) this.chunks.push(this.block.subarray(this.start, this.end))
    this.start = this.end
  }
}
