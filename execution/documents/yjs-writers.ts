/**
 * Finds the ids of the writers (`clientID`) in updates of Yjs, format 1, by passing over their content. The result is
 * replicated, so it must stay the same for all bytes.
 *
 *   update    uint writers, then for each: uint structs, uint id, uint clock, the structs; then the deletions
 *   struct    u8 info; for an item its neighbours, or without any its parent and key; then the content
 */
import { ByteReader, NitroError, isNitroError } from '../../base/index.ts'

const bits = { left: 0x80, right: 0x40, key: 0x20, kind: 0x1f } as const
const kinds = {
  collected: 0,
  deleted: 1,
  json: 2,
  bytes: 3,
  text: 4,
  embed: 5,
  format: 6,
  type: 7,
  values: 8,
  doc: 9,
  gap: 10,
} as const
/** The types `XmlElement` and `XmlHook`. */
const namedTypes: readonly number[] = [3, 5]
const tags = { bytes: 116, array: 117, object: 118, string: 119, integer: 125 } as const
/** The lengths of true, false, bigint, float64, float32, null and undefined, by their tags. */
const fixedLengths: Readonly<Record<number, number>> = { 120: 0, 121: 0, 122: 8, 123: 8, 124: 4, 126: 0, 127: 0 }
const depthMax = 256

export class WriterSearch {
  readonly writers = new Set<number>()
  /** How many writers, structs and values were passed. */
  private steps = 0
  private readonly stepsMax: number

  constructor(stepsMax: number) {
    this.stepsMax = stepsMax
  }

  /** Adds the writers of an update, as far as it is intact and steps are left. */
  read(update: Uint8Array): void {
    const reader = new ByteReader(update)
    try {
      for (let left = reader.uint(); left > 0; left--) {
        const structs = reader.uint()
        this.writers.add(reader.uint())
        if (left === 1) return
        this.step()
        reader.uint()
        this.repeat(structs, () => this.passStruct(reader))
      }
    } catch (thrown) {
      if (!isNitroError(thrown, 'MalformedFrame')) throw thrown
    }
  }

  private step(): void {
    if (++this.steps > this.stepsMax) throw unreadable()
  }

  private repeat(count: number, pass: () => void): void {
    for (let left = count; left > 0; left--) {
      this.step()
      pass()
    }
  }

  private passStruct(reader: ByteReader): void {
    const info = reader.u8()
    const kind = info & bits.kind
    if (kind !== kinds.collected && kind !== kinds.gap) passPlace(reader, info)
    switch (kind) {
      case kinds.collected:
      case kinds.gap:
      case kinds.deleted:
        return void reader.uint()
      case kinds.bytes:
      case kinds.text:
      case kinds.embed:
        return passBlob(reader)
      case kinds.format:
        return this.repeat(2, () => passBlob(reader))
      case kinds.json:
        return this.repeat(reader.uint(), () => passBlob(reader))
      case kinds.type:
        return namedTypes.includes(reader.uint()) ? passBlob(reader) : undefined
      case kinds.values:
        return this.repeat(reader.uint(), () => this.passValue(reader, 0))
      case kinds.doc:
        passBlob(reader)
        return this.passValue(reader, 0)
      default:
        throw unreadable()
    }
  }

  private passValue(reader: ByteReader, depth: number): void {
    const tag = reader.u8()
    const length = fixedLengths[tag]
    if (length !== undefined) reader.pass(length)
    else if (tag === tags.integer) while (reader.u8() >= 0x80) this.step()
    else if (tag === tags.string || tag === tags.bytes) passBlob(reader)
    else if ((tag === tags.array || tag === tags.object) && depth < depthMax) {
      this.repeat(reader.uint(), () => {
        if (tag === tags.object) passBlob(reader)
        this.passValue(reader, depth + 1)
      })
    } else throw unreadable()
  }
}

function passPlace(reader: ByteReader, info: number): void {
  if ((info & bits.left) !== 0) passId(reader)
  if ((info & bits.right) !== 0) passId(reader)
  if ((info & (bits.left | bits.right)) !== 0) return
  const isInRoot = reader.uint() === 1
  if (isInRoot) passBlob(reader)
  else passId(reader)
  if ((info & bits.key) !== 0) passBlob(reader)
}

function passId(reader: ByteReader): void {
  reader.uint()
  reader.uint()
}

function passBlob(reader: ByteReader): void {
  reader.pass(reader.uint())
}

function unreadable(): NitroError {
  return new NitroError('MalformedFrame', 'an update of Yjs that is damaged or too long')
}
