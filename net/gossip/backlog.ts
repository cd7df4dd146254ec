/**
 * A bounded buffer of the document changes that a relay has forwarded and that may not be in the log yet. They are
 * replayed to clients that enter the document's room later.
 */
import { overheadBytes } from './limits.ts'

interface BacklogEntry {
  readonly room: string
  readonly frame: Uint8Array
}

export class Backlog {
  bytes = 0
  private readonly capacityBytes: number
  /** Oldest first, from `first` on. */
  private all: (BacklogEntry | undefined)[] = []
  private first = 0
  private readonly rooms = new Map<string, Set<Uint8Array>>()

  constructor(capacityBytes: number) {
    this.capacityBytes = capacityBytes
  }

  /** Stores a copy of the frame. Returns the number of older frames that were evicted. */
  add(room: string, borrowed: Uint8Array): number {
    const frame = new Uint8Array(borrowed)
    this.all.push({ room, frame })
    this.rooms.set(room, (this.rooms.get(room) ?? new Set<Uint8Array>()).add(frame))
    this.bytes += overheadBytes + room.length + frame.length
    let dropped = 0
    for (; this.bytes > this.capacityBytes; dropped++) this.dropOldest()
    return dropped
  }

  private dropOldest(): void {
    const { room, frame } = this.all[this.first] as BacklogEntry
    this.all[this.first++] = undefined
    this.bytes -= overheadBytes + room.length + frame.length
    const frames = this.rooms.get(room)
    frames?.delete(frame)
    if (frames?.size === 0) this.rooms.delete(room)
    if (2 * this.first < this.all.length) return
    this.all = this.all.slice(this.first)
    this.first = 0
  }

  /** Oldest first. */
  of(room: string): Iterable<Uint8Array> {
    return this.rooms.get(room) ?? []
  }

  clear(): void {
    while (this.bytes > 0) this.dropOldest()
  }
}
