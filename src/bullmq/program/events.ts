/** The event stream of a queue. The events of one call are stored in blocks, and old blocks are dropped whole. */
import { type QueueKeys, under } from './keys.ts'
import { type Header, setting } from './records.ts'
import type { Storage } from './storage.ts'

const blockEventsMax = 100
const blockCharsMax = 16_384
const keptByDefault = 10_000

/** A stream may exceed its length by this many events before it is trimmed. */
const slack = 32

/** Events carry results, which would otherwise outlast their jobs and could fill the cluster. */
const charsPerEvent = 1024

/** How many events a stored block counts as towards the length of its stream. */
export function lengthOfBlock(count: number, text: string): number {
  return Math.max(count, Math.floor(text.length / charsPerEvent))
}

interface Block {
  readonly position: number
  readonly events: string[]
  chars: number
}

export class Events {
  private readonly storage: Storage
  private readonly keys: QueueKeys
  private blocks: Block[] = []
  private added = 0
  private lengthMax = Infinity

  constructor(storage: Storage, keys: QueueKeys) {
    this.storage = storage
    this.keys = keys
  }

  /** Adds an event, and returns its position among those of this call. `fields` alternates names and values; `payload` is JSON. */
  add(event: string, fields: readonly (string | number)[], payload?: string): number {
    const described = JSON.stringify([event, fields])
    const text = payload === undefined ? described : `${described.slice(0, -1)},${payload}]`
    let block = this.blocks.at(-1)
    if (block === undefined || block.events.length >= blockEventsMax || block.chars + text.length > blockCharsMax) {
      block = { position: this.added, events: [], chars: 0 }
      this.blocks.push(block)
    }
    block.events.push(text)
    block.chars += text.length
    return this.added++
  }

  /** Makes this call trim the stream to a shorter length than the queue's setting. */
  limitTo(length: number): void {
    this.lengthMax = Math.min(this.lengthMax, length)
  }

  /** Forgets the events of this call. */
  discard(): void {
    this.blocks = []
  }

  /** Drops old blocks while the stream keeps at least this length, and returns the number of dropped events. Large blocks count as several. */
  trim(header: Header, keep: number, blocksMax: number): number {
    let dropped = 0
    let left = blocksMax
    // Most calls drop a block or two, so the first reads are short.
    for (let step = 2; left > 0 && header.events > keep; step *= 2) {
      const blocks = this.storage.scan(under(this.keys.events), Math.min(step, left))
      if (blocks.length === 0) break
      for (const { key, value } of blocks) {
        const { count } = this.keys.describeEventBlock(key)
        const length = lengthOfBlock(count, value)
        if (header.events - length < keep) return dropped
        this.storage.delete(key)
        header.events -= length
        dropped += count
        left -= Math.ceil(value.length / blockCharsMax)
      }
    }
    return dropped
  }

  /** Trims first, so that listeners get the events of this call even if they are more than the stream keeps. */
  save(header: Header): void {
    if (this.blocks.length === 0) return
    const length = Math.min(setting(header, 'opts.maxLenEvents') ?? keptByDefault, this.lengthMax)
    const blocks = this.blocks.map(({ position, events }) => ({
      position,
      count: events.length,
      text: `[${events.join(',')}]`,
    }))
    const added = blocks.reduce((sum, { count, text }) => sum + lengthOfBlock(count, text), 0)
    const keep = Math.max(length - added, 0)
    // A call may drop more blocks than it adds events, so the stream returns to its length.
    if (header.events > keep + slack) this.trim(header, keep, Math.min(added + 2 * slack, 1000))
    for (const { position, count, text } of blocks)
      this.storage.put(this.keys.eventBlock({ revision: this.storage.revision, position }, count), text)
    header.events += added
  }
}
