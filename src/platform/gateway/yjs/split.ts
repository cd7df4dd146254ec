/**
 * Splits a long update into several, because a provider reconnects when no whole message has arrived for 30 s.
 *
 * An editor must not show half a document: y-prosemirror deletes, for everybody, the nodes that do not fit its schema.
 * Yjs sets a writer's structs aside while an earlier one is missing. So the first struct of each writer comes in the last
 * update, which applies all the others in one transaction. Deletions of missing structs are set aside too, so only those
 * of content that the editor has must be in the last update.
 */
import * as Y from 'yjs'
import { ByteWriter } from '../../../../base/index.ts'

type Decoded = ReturnType<typeof Y.decodeUpdate>
type Struct = Decoded['structs'][number]
type Deletions = Decoded['ds']['clients']

/** Yjs encodes all that it has set aside again for each further update, so a longer update gets longer parts. */
const partsAimedAt = 12
/** A first struct of this length always waits for the last update. */
const shortBytes = 256
/** The usual length of a deleted range: a clock and a count. */
const rangeBytes = 5

/**
 * Returns updates of about `leastPartBytes` or more. A single value is never split. `theirs` is an update of the editor,
 * whose deletions need not be sent.
 */
export function splitUpdate(update: Uint8Array, leastPartBytes: number, theirs?: Uint8Array): Uint8Array[] {
  if (update.length <= leastPartBytes) return [update]
  const partBytes = Math.max(leastPartBytes, update.length / partsAimedAt)
  const { structs, ds } = Y.decodeUpdate(update)
  const [following, longFirst, last] = [new Parts(partBytes), new Parts(partBytes), new Parts(Infinity)]
  const encoder = new Y.UpdateEncoderV1()
  const add = (struct: Struct): void => {
    const isFirst = last.writer !== struct.id.client
    const bytes = encodeStruct(encoder, struct)
    const isLong = bytes.length > (isFirst ? shortBytes : partBytes / 4)
    const rest = isLong ? cut(struct, isFirst ? 1 : struct.length >> 1) : undefined
    if (rest !== undefined) [struct, rest].forEach(add)
    else if (!isFirst) following.add(struct.id, bytes)
    // If many writers begin with an image, these cannot all wait. Those that depend on nothing missing appear early.
    else if (isLong && last.sizeBytes + bytes.length > partBytes) longFirst.add(struct.id, bytes)
    else last.add(struct.id, bytes)
  }
  structs.forEach(add)
  const lacking = theirs === undefined ? ds.clients : without(ds.clients, Y.decodeUpdate(theirs).ds.clients)
  const { early, late } = divideDeletions(lacking, structs, partBytes / rangeBytes)
  const deletions = early.map((part) => new Parts(0).encode(part))
  return [...following.finish(), ...longFirst.finish(), ...deletions, last.encode(late)]
}

function without(deletions: Deletions, known: Deletions): Deletions {
  const rest: Deletions = new Map()
  for (const [client, ranges] of deletions) {
    const lengths = new Map(known.get(client)?.map(({ clock, len }) => [clock, len]))
    rest.set(
      client,
      ranges.filter(({ clock, len }) => len > (lengths.get(clock) ?? 0)),
    )
  }
  return rest
}

/** The `early` parts delete only among `structs`, and have at most `rangesMax` ranges each. A few ranges all stay `late`. */
function divideDeletions(
  deletions: Deletions,
  structs: readonly Struct[],
  rangesMax: number,
): { readonly early: Deletions[]; readonly late: Deletions } {
  const early: Deletions[] = []
  if ([...deletions.values()].reduce((sum, { length }) => sum + length, 0) < rangesMax / 4)
    return { early, late: deletions }
  const firstClocks = new Map<number, number>()
  for (const { id } of structs) if (!firstClocks.has(id.client)) firstClocks.set(id.client, id.clock)
  const late: Deletions = new Map()
  let count = 0
  for (const [client, ranges] of deletions) {
    for (const range of ranges) {
      const isEarly = range.clock >= (firstClocks.get(client) ?? Infinity)
      const part: Deletions = isEarly ? (early[Math.floor(count++ / Math.ceil(rangesMax))] ??= new Map()) : late
      if (!part.has(client)) part.set(client, [])
      part.get(client)?.push(range)
    }
  }
  return { early, late }
}

/** The result is valid until the next call. A new encoder for each struct would double the time. */
function encodeStruct(encoder: Y.UpdateEncoderV1, struct: Struct): Uint8Array {
  encoder.restEncoder.bufs = []
  encoder.restEncoder.cpos = 0
  struct.write(encoder, 0)
  const { bufs, cbuf, cpos } = encoder.restEncoder
  return bufs.length === 0 ? cbuf.subarray(0, cpos) : encoder.toUint8Array()
}

/** Shortens a run of text or of elements to about this length, and returns the rest. Undefined if there is none. */
function cut(struct: Struct, wanted: number): Y.Item | undefined {
  if (!(struct instanceof Y.Item)) return undefined
  const { id, content, rightOrigin } = struct
  const isInPair = content instanceof Y.ContentString && (content.str.codePointAt(wanted - 1) ?? 0) > 0xffff
  const length = isInPair ? wanted + 1 : wanted
  if (length === 0 || length >= struct.length) return undefined
  struct.length = length
  const restId = Y.createID(id.client, id.clock + length)
  return new Y.Item(restId, null, struct.lastId, null, rightOrigin, null, struct.parentSub, content.splice(length))
}

/** Packs encoded structs into updates. The structs of a writer must come together, and without a gap. */
class Parts {
  /** The length of the structs in the update that is being filled. */
  sizeBytes = 0
  private readonly bytesMax: number
  private readonly full: Uint8Array[] = []
  private runs: { readonly first: Y.ID; readonly structs: ByteWriter; count: number }[] = []

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  /** The writer of the struct that was added last. */
  get writer(): number | undefined {
    return this.runs.at(-1)?.first.client
  }

  add(id: Y.ID, struct: Uint8Array): void {
    if (this.sizeBytes + struct.length > this.bytesMax) this.finish()
    let run = this.runs.at(-1)
    if (run?.first.client !== id.client) {
      run = { first: id, structs: new ByteWriter(struct.length), count: 0 }
      this.runs.push(run)
    }
    run.structs.raw(struct)
    run.count++
    this.sizeBytes += struct.length
  }

  /** Ends the update that is being filled, and returns all so far. */
  finish(): Uint8Array[] {
    if (this.runs.length > 0) this.full.push(this.encode(new Map()))
    this.runs = []
    this.sizeBytes = 0
    return this.full
  }

  /** Encodes the update that is being filled. */
  encode(deletions: Deletions): Uint8Array {
    const writer = new ByteWriter(this.sizeBytes + shortBytes)
    writer.uint(this.runs.length)
    for (const { first, structs, count } of this.runs) {
      for (const number of [count, first.client, first.clock]) writer.uint(number)
      writer.raw(structs.view())
    }
    writer.uint(deletions.size)
    for (const [client, ranges] of deletions) {
      writer.uint(client)
      writer.uint(ranges.length)
      for (const { clock, len } of ranges) {
        writer.uint(clock)
        writer.uint(len)
      }
    }
    return writer.take()
  }
}
