/**
 * Combinators that declare the binary layout of gossip and room messages. One declaration yields the encoder, the
 * bounds-checked decoder and the TypeScript type.
 */
import { ByteReader, ByteWriter, NitroError, isNitroError } from '../../base/index.ts'

export interface Shape<T> {
  write(out: ByteWriter, value: T): void
  /** Throws `MalformedFrame`. */
  read(from: ByteReader): T
}

export type ValueOfShape<S> = S extends Shape<infer T> ? T : never
type Fields = Readonly<Record<string, Shape<unknown>>>
type FieldValues<F extends Fields> = { readonly [Name in keyof F]: ValueOfShape<F[Name]> }
type Tagged<Kinds extends Record<string, Fields>> = {
  [Type in keyof Kinds]: { readonly type: Type } & FieldValues<Kinds[Type]>
}[keyof Kinds]

export function atMost(count: number, most: number): number {
  if (count > most) throw new NitroError('MalformedFrame', `${count} where ${most} is the most`)
  return count
}

/** An unsigned integer, limited to well below 2^53 so that incrementing a received value stays exact. */
export const uint: Shape<number> = {
  write: (out, value) => out.uint(value),
  read: (from) => atMost(from.uint(), 2 ** 50),
}

export const flag: Shape<boolean> = {
  write: (out, value) => out.u8(value ? 1 : 0),
  read: (from) => atMost(from.u8(), 1) === 1,
}

export function boundedString(lengthMax: number): Shape<string> {
  return {
    write: (out, value) => out.string(value),
    read(from) {
      const value = from.string()
      atMost(value.length, lengthMax)
      return value
    },
  }
}

/** A byte string. Decoding returns a copy, which the caller may retain. */
export function blob(lengthMax: number): Shape<Uint8Array> {
  return {
    write: (out, value) => out.blob(value),
    read: (from) => new Uint8Array(from.raw(atMost(from.uint(), lengthMax))),
  }
}

/** As {@link blob}, but decoding returns a view of the frame. A caller that retains it must copy it. */
export function blobView(lengthMax: number): Shape<Uint8Array> {
  return { ...blob(lengthMax), read: (from) => from.raw(atMost(from.uint(), lengthMax)) }
}

export function list<T>(item: Shape<T>, lengthMax: number): Shape<readonly T[]> {
  return {
    write(out, values) {
      out.uint(values.length)
      for (const value of values) item.write(out, value)
    },
    read(from) {
      const values: T[] = []
      for (let left = atMost(from.uint(), lengthMax); left > 0; left--) values.push(item.read(from))
      return values
    },
  }
}

/** Fields in the order in which they are given. */
export function record<F extends Fields>(fields: F): Shape<FieldValues<F>> {
  const entries = Object.entries(fields)
  return {
    write(out, value) {
      for (const [name, shape] of entries) shape.write(out, value[name])
    },
    read(from) {
      const value: Record<string, unknown> = {}
      for (const [name, shape] of entries) value[name] = shape.read(from)
      return value as FieldValues<F>
    },
  }
}

/** A tagged union: one byte with the type's index in `kinds`, then its fields. Add new types only at the end. */
export function oneOf<Kinds extends Record<string, Fields>>(kinds: Kinds): Shape<Tagged<Kinds>> {
  const types: readonly (keyof Kinds)[] = Object.keys(kinds)
  const shapes = Object.values(kinds).map(record)
  return {
    write(out, value) {
      const at = types.indexOf(value.type)
      out.u8(at)
      shapes[at]?.write(out, value)
    },
    read(from) {
      const at = atMost(from.u8(), types.length - 1)
      return { type: types[at], ...shapes[at]?.read(from) } as Tagged<Kinds>
    },
  }
}

export function encode<T>(shape: Shape<T>, value: T): Uint8Array {
  const out = new ByteWriter(64)
  shape.write(out, value)
  return out.take()
}

/** Returns undefined for malformed bytes. */
export function decode<T>(shape: Pick<Shape<T>, 'read'>, bytes: Uint8Array): T | undefined {
  return unlessDamaged(() => {
    const from = new ByteReader(bytes)
    const value = shape.read(from)
    from.finish()
    return value
  })
}

/** Runs a decoder on untrusted bytes. Returns undefined if it throws a `NitroError`. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (isNitroError(error)) return undefined
    throw error
  }
}
