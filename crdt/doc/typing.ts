/**
 * A fast path for applying the most common document update, a few keystrokes. It handles one span of new events with no
 * missing dependencies, holding one run of ASCII edits to the same text as the previous update. If only the operations
 * differ (several runs, other characters), the text's own decoder reads them. Any other update, including an invalid
 * one, falls through to the general reader without side effects.
 *
 * The layout is that of `docs/reference/crdt-encoding.md`, with everything but the numbers fixed. A single span names
 * each other replica once, and so always by the last event that is listed for that replica:
 *
 *   1 0 | replicas: own: id seq+1, others: id 0 seq | 1 place length-1 parents, others: place 0 | 1 0 12 name epoch | 0
 *   size | 1 head cursor 0 0 content 0
 */
import { ByteReader, ByteWriter, emptyBytes, isNitroError } from '../../base/index.ts'
import { writeText } from '../codec/text.ts'
import type { Update } from '../codec/update.ts'
import { updateVersion } from '../codec/update.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { parentsFor } from '../graph/ancestry.ts'
import type { Dot } from '../kernel/dot.ts'
import { opKind } from '../text/op-log.ts'
import type { OpKind } from '../text/op-log.ts'
import type { CompactionFrontier } from './compaction-frontier.ts'
import type { Patcher } from './patches.ts'
import type { TouchedSequences } from './receive.ts'
import { TextContent, textTag } from './sequence-types.ts'
import type { DocState, Place } from './state.ts'

/** With more replicas in one bundle the general reader is as fast. */
const replicasMax = 8

export class TypingReader {
  protected bytes: Uint8Array = emptyBytes
  protected at = 0
  /** The text that the last update was about, and the bytes that name this text in an update. */
  protected place: Place | undefined
  private epoch = 0
  private placeBytes: Uint8Array = emptyBytes

  // The contents of the update, once it is read.
  rid = 0
  seq = 0
  length = 0
  /** Whether the update builds only on the last event of its replica; otherwise `parents` are the events it builds on. */
  private follows = false
  private parents: readonly number[] = []
  private kind = 0
  private position = 0
  /** Where its content begins in `bytes`. */
  private start = 0
  /** LVs of the parents of other replicas, by index in the list of replicas. */
  private readonly named: number[] = []

  /** Remembers the text that an update was about, if the update was about a single text that is a root. */
  remember(places: readonly Place[], update: Update): void {
    const [place] = places
    if (place === undefined || places.length > 1 || place.tag !== textTag || place.parent !== undefined) return
    const epoch = update.places[0]?.epoch ?? 0
    if (place === this.place && epoch === this.epoch) return
    const writer = new ByteWriter(64)
    writer.u8(1)
    writer.u8(0)
    writer.u8(textTag)
    writeText(writer, place.name)
    writer.uint(epoch)
    writer.u8(0)
    this.placeBytes = writer.take()
    this.place = place
    this.epoch = epoch
  }

  /** Applies an update, or returns false and changes nothing. */
  take(
    { graph, floor }: DocState,
    bytes: Uint8Array,
    patcher: Patcher | undefined,
    touched: TouchedSequences,
  ): boolean {
    const { place } = this
    if (place === undefined || bytes[0] !== updateVersion || bytes[1] !== 0) return false
    this.bytes = bytes
    this.at = 2
    const { content } = place
    if (!this.readSpan(graph) || !this.samePlace()) return false
    if (floor !== undefined && !this.isAbove(graph, floor)) return false
    if (place.epoch !== this.epoch || !(content instanceof TextContent)) return false
    if (!this.readSize()) return false
    const section = this.at
    const isOneRun = this.readRun()
    const operations = isOneRun ? undefined : this.readSection(content, section)
    const { rid, seq, length, kind, position, start } = this
    // A deletion of more than there can be is left to the general reader.
    if (isOneRun ? this.reach > content.log.inserted : operations === undefined) return false
    if (touched.get(place) !== content) {
      patcher?.noteEdits(place, content)
      touched.set(place, content)
    }
    const lv = this.follows ? graph.follow(rid, length) : graph.add(rid, seq, length, this.parents)
    if (operations !== undefined) content.receive(operations, (event) => lv + event)
    else if (kind === opKind.insert) content.receiveUnits(position, bytes, start, start + length, lv)
    else content.receiveDelete(kind as OpKind, position, length, lv)
    return true
  }

  /**
   * Decodes the operations from `start` on; undefined if they are invalid, contain an undo, or delete more than was
   * ever inserted.
   */
  private readSection(text: TextContent, start: number): ReturnType<TextContent['readOperations']> | undefined {
    try {
      const reader = new ByteReader(this.bytes, start)
      const operations = text.readOperations(reader, this.length)
      const { takesBack, furthest, inserted } = operations.runs
      return reader.remaining > 0 || takesBack || furthest > inserted + text.log.inserted ? undefined : operations
    } catch (error) {
      if (isNitroError(error)) return undefined
      throw error
    }
  }

  /** How far the single run deletes; 0 for an insertion. */
  protected get reach(): number {
    if (this.kind === opKind.insert) return 0
    return this.position + (this.kind === opKind.delete ? this.length : 1)
  }

  /** Reads a single span that is all new and lacks nothing. */
  private readSpan(graph: CausalGraph): boolean {
    const { bytes, named } = this
    const replicas = this.uint()
    if (replicas < 1 || replicas > replicasMax) return false
    let own = -1
    let before = -1
    for (let i = 0; i < replicas; i++) {
      const rid = this.replica()
      const first = this.uint()
      if (rid <= before || first < 0 || (first > 0 && own >= 0)) return false
      before = rid
      if (first > 0) {
        own = i
        this.rid = rid
        this.seq = first - 1
      } else {
        const seq = this.uint()
        if (seq < 0 || seq >= graph.nextSeq(rid)) return false
        named[i] = graph.lvOf(rid, seq)
      }
    }
    if (own < 0 || graph.nextSeq(this.rid) !== this.seq || bytes[this.at++] !== 1 || bytes[this.at++] !== own)
      return false
    this.length = this.uint() + 1
    const code = this.uint() - 2 * (replicas - 1)
    if (this.length < 1 || code < 0 || code > 1 || (code === 1 && this.seq === 0)) return false
    for (let i = 0; i < replicas; i++) {
      if (i !== own && (bytes[this.at++] !== i || bytes[this.at++] !== 0)) return false
    }
    this.follows = replicas === 1 && code === 1
    if (this.follows) return true
    const parents: number[] = []
    for (let i = 0; i < replicas; i++) if (i !== own) parents.push(named[i] as number)
    if (code === 1) parents.push(graph.lvOf(this.rid, this.seq - 1))
    parents.sort((a, b) => a - b)
    this.parents = parentsFor(graph, this.rid, this.seq, parents)
    return true
  }

  /** Whether the update has seen the whole compaction frontier and has no discarded event as a parent. */
  private isAbove(graph: CausalGraph, floor: CompactionFrontier): boolean {
    const isBelow = this.follows
      ? graph.isForgotten(this.rid, this.seq - 1)
      : this.parents.some((lv) => lv < graph.base)
    return !isBelow && floor.isSeenBy(this.parentDots(graph))
  }

  private parentDots(graph: CausalGraph): Dot[] {
    return this.follows ? [{ rid: this.rid, seq: this.seq - 1 }] : this.parents.map((lv) => graph.dotOf(lv))
  }

  /** Reads the size of a section, which has to be all the rest. */
  protected readSize(): boolean {
    const size = this.uint()
    return size > 0 && size === this.bytes.length - this.at
  }

  /** Reads the section of a text after its size: one run of all events, with the content that it inserts. */
  protected readRun(): boolean {
    const { bytes, length } = this
    if (bytes[this.at++] !== 1) return false
    const head = this.uint()
    const cursor = this.uint()
    const kind = head & 3
    const back = kind === opKind.deleteBack
    if (head < 0 || (head >> 2) + 1 !== length || kind > opKind.deleteBack || cursor < 0 || cursor % 2 === 1)
      return false
    const position = (cursor >> 1) - (back ? 1 : 0)
    if (position < 0 || (back && (length === 1 || position - length + 1 < 0))) return false
    if (bytes[this.at++] !== 0 || bytes[this.at++] !== 0) return false
    this.kind = kind
    this.position = position
    return this.readContent(kind === opKind.insert ? length : 0)
  }

  /** A number below 2^28 in its shortest form, or -1. */
  protected uint(): number {
    const { bytes } = this
    let byte = bytes[this.at++]
    if (byte === undefined) return -1
    if (byte < 0x80) return byte
    let value = byte & 0x7f
    for (let shift = 7; shift < 28; shift += 7) {
      byte = bytes[this.at++]
      if (byte === undefined || byte === 0) return -1
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    return -1
  }

  /** The id of a replica in its shortest form, or -1. Ids are drawn from 32 bits, so nearly all of them take five bytes. */
  protected replica(): number {
    const { bytes, at } = this
    let low = 0
    for (let i = 0; i < 4; i++) {
      const byte = bytes[at + i] ?? 0
      if (byte < 0x80) return this.uint()
      low |= (byte & 0x7f) << (7 * i)
    }
    const high = bytes[at + 4] ?? 0
    this.at = at + 5
    return high === 0 || high > 0xf ? -1 : high * 0x1000_0000 + low
  }

  /** Skips the table of places and the empty table of rows, if both are as in the last update. */
  protected samePlace(): boolean {
    const { bytes, at, placeBytes } = this
    const { length } = placeBytes
    for (let i = 0; i < length; i++) if (bytes[at + i] !== placeBytes[i]) return false
    this.at = at + length
    return true
  }

  /** Reads `count` ASCII characters. No marks and nothing else may come after them. */
  private readContent(count: number): boolean {
    const { bytes } = this
    if (this.uint() !== count) return false
    const start = this.at
    const end = start + count
    if (end + 1 !== bytes.length || bytes[end] !== 0) return false
    for (let i = start; i < end; i++) if ((bytes[i] as number) > 0x7f) return false
    this.start = start
    return true
  }
}
