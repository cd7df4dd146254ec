/**
 * Prepares values for JSON. Binary values are set aside, and what JSON would change is noted with its path, because a parser such as
 * socket.io-msgpack-parser passes that on to pages. A reader that ignores the notes gets what JSON gives.
 */
import { isArrayBuffer } from '../../../base/index.ts'

type Path = (string | number)[]
type Holder = Record<string | number, unknown>

/** `kind` is `undefined`, `number`, `Date`, or the class of a binary value. */
export type Note = readonly [path: Path, kind: string, text?: string]

export class JsonValues {
  readonly binaries: Uint8Array[] = []
  readonly notes: Note[] = []
  private readonly path: Path = []

  /**
   * A string that begins with a zero byte gets a second one, and a binary value becomes a zero byte and its number.
   * Only the objects that change are copied.
   */
  prepare(value: unknown): unknown {
    if (typeof value === 'string') return value.startsWith('\0') ? `\0${value}` : value
    if (typeof value === 'object' && value !== null) return this.prepareObject(value, true)
    if (value === undefined) this.note('undefined')
    else if (typeof value === 'number' && !Number.isFinite(value)) this.note('number', String(value))
    return value
  }

  private prepareObject(value: object, usesToJson: boolean): unknown {
    if (ArrayBuffer.isView(value) || isArrayBuffer(value)) return this.setAside(value)
    if (value instanceof Date) {
      this.note('Date', String(value.getTime()))
      return value
    }
    if (usesToJson && 'toJSON' in value && typeof value.toJSON === 'function') {
      const own: unknown = Reflect.apply(value.toJSON, value, [String(this.path.at(-1))])
      return typeof own === 'object' && own !== null ? this.prepareObject(own, false) : this.prepare(own)
    }
    let copy: object | undefined
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      const before = (value as Holder)[key]
      this.path.push(key)
      const after = this.prepare(before)
      this.path.pop()
      if (Object.is(after, before)) continue
      copy ??= Array.isArray(value) ? value.slice() : { ...value }
      ;(copy as Holder)[key] = after
    }
    return copy ?? value
  }

  private setAside(value: ArrayBufferView | ArrayBufferLike): string {
    if (!Buffer.isBuffer(value)) this.note(String(Reflect.get(value, Symbol.toStringTag)))
    const bytes = ArrayBuffer.isView(value)
      ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
      : new Uint8Array(value)
    return `\0${this.binaries.push(bytes) - 1}`
  }

  private note(kind: string, text = ''): void {
    this.notes.push([[...this.path], kind, text])
  }
}

/** Parses what {@link JsonValues} has prepared. */
export function parseJson(json: string, binaries: readonly Uint8Array[]): unknown {
  if (!json.includes('"\\u0000')) return JSON.parse(json)
  return JSON.parse(json, (_, value: unknown) => {
    if (typeof value !== 'string' || !value.startsWith('\0')) return value
    return value[1] === '\0' ? value.slice(1) : binaries[Number(value.slice(1))]
  })
}

/** Puts the noted values back. It follows only own properties, so that a note cannot reach a prototype. */
export function restore(root: object, notes: readonly Note[]): void {
  for (const [path, kind, text] of notes) {
    let holder: unknown = root
    for (const key of path.slice(0, -1)) {
      holder = isHolder(holder) && Object.hasOwn(holder, key) ? holder[key] : undefined
    }
    const key = path.at(-1) as string | number
    if (isHolder(holder)) holder[key] = original(holder[key], kind, text)
  }
}

function isHolder(value: unknown): value is Holder {
  return typeof value === 'object' && value !== null
}

function original(parsed: unknown, kind: string, text: string | undefined): unknown {
  if (kind === 'undefined') return undefined
  if (kind === 'number') return Number(text)
  if (kind === 'Date') return new Date(Number(text))
  if (!Buffer.isBuffer(parsed)) return parsed
  const { buffer } = new Uint8Array(parsed)
  if (kind === 'ArrayBuffer') return buffer
  const View = /^(\w+\d\w*Array|DataView)$/.test(kind) ? (globalThis as Holder)[kind] : undefined
  return typeof View === 'function' ? Reflect.construct(View, [buffer]) : parsed
}
