/**
 * Prepares values for JSON. Binary values are set aside, and what JSON would change is noted, because a parser such as
 * socket.io-msgpack-parser passes that on to pages. A reader that ignores the notes gets what JSON gives.
 */
import { NitroError, isArrayBuffer } from '../../../base/index.ts'

type Key = string | number
type Holder = Record<Key, unknown>

/**
 * `kind` is `undefined`, `number`, `Date`, or the class of a binary value. Notes are nested like their values, since a path
 * for each would let a page with a megabyte of data make gigabytes of notes.
 */
export type Note = readonly [key: Key, kind: string, text: string] | readonly [key: Key, inner: readonly Note[]]

/** Deeper values could overflow the stack of a receiver, although the sender has encoded them. */
const depthMax = 500

export class JsonValues {
  readonly binaries: Uint8Array[] = []
  readonly notes: Note[] = []

  /**
   * A string that begins with a zero byte gets a second one, and a binary value becomes a zero byte and its number.
   * Only the objects that change are copied.
   */
  prepare(value: unknown, key: Key, depth: number, usesToJson = true): unknown {
    if (typeof value === 'string') return value.startsWith('\0') ? `\0${value}` : value
    if (typeof value === 'object' && value !== null) return this.prepareObject(value, key, depth, usesToJson)
    if (value === undefined) this.notes.push([key, 'undefined', ''])
    else if (typeof value === 'number' && !Number.isFinite(value)) this.notes.push([key, 'number', String(value)])
    return value
  }

  private prepareObject(value: object, key: Key, depth: number, usesToJson: boolean): unknown {
    if (ArrayBuffer.isView(value) || isArrayBuffer(value)) return this.setAside(value, key)
    if (value instanceof Date) {
      this.notes.push([key, 'Date', String(value.getTime())])
      return value
    }
    if (usesToJson && 'toJSON' in value && typeof value.toJSON === 'function')
      return this.prepare(Reflect.apply(value.toJSON, value, [String(key)]), key, depth, false)
    if (depth > depthMax) throw new NitroError('InvalidArgument', `a value is circular, or has over ${depthMax} levels`)
    const noted = this.notes.length
    let copy: object | undefined
    for (const inner of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      const before = (value as Holder)[inner]
      const after = this.prepare(before, inner, depth + 1)
      if (Object.is(after, before)) continue
      copy ??= Array.isArray(value) ? value.slice() : { ...value }
      ;(copy as Holder)[inner] = after
    }
    if (this.notes.length > noted) this.notes.push([key, this.notes.splice(noted)])
    return copy ?? value
  }

  private setAside(value: ArrayBufferView | ArrayBufferLike, key: Key): string {
    if (!Buffer.isBuffer(value)) this.notes.push([key, String(Reflect.get(value, Symbol.toStringTag)), ''])
    const bytes = ArrayBuffer.isView(value)
      ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
      : new Uint8Array(value)
    return `\0${this.binaries.push(bytes) - 1}`
  }
}

/** Whether the value can be a part of a message, which takes a few levels itself. */
export function isEncodable(value: unknown): boolean {
  try {
    JSON.stringify(new JsonValues().prepare(value, '', 8))
    return true
  } catch {
    return false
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
export function restore(holder: unknown, notes: readonly Note[]): void {
  if (typeof holder !== 'object' || holder === null) return
  for (const [key, kind, text] of notes) {
    const parsed = Object.hasOwn(holder, key) ? (holder as Holder)[key] : undefined
    if (typeof kind === 'string') (holder as Holder)[key] = original(parsed, kind, text)
    else restore(parsed, kind)
  }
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
