/**
 * Converts the ids and values of a collection to keys and JSON, and back. Results are promises only if the schema is asynchronous.
 *
 * The schema runs on every read, so a write must store JSON from which the schema gives the same output again. The output itself is
 * tried first, because it has the defaults, which may be random. A schema with a one-way transformation gets its input stored.
 */
import {
  NitroError,
  type ValuePath,
  copyData,
  isNitroError,
  messageOf,
  parseExactJson,
  strictText,
  text,
  utf8,
  withPath,
} from '../../../base/index.ts'
import { check, invalidInput, isPromise } from '../../api/codec.ts'
import type { CollectionEntry, CollectionEvent, Entry, Schema, WatchEvent } from '../../api/index.ts'
import type { Pacer } from '../../waiting/index.ts'
import { classOf, difference, isObject, isSame } from './difference.ts'
import { changedParts, partAt, removedParts, withParts } from './parts.ts'
import { checkFreshInput, secondTransformation, transformedParts, unchangedParts } from './transformations.ts'
import { UnknownFields } from './unknown-fields.ts'

export type MaybePromise<T> = T | Promise<T>

/** The outcome of reading a stored value. */
export type Decoded<T> = Exclude<CollectionEvent<T>, { readonly type: 'delete' }>

/** The JSON to store, and the value that reading it gives. */
export interface Encoded<T> {
  readonly json: string
  readonly value: T
  /** The schema's input, if its output would not read back. */
  readonly input?: unknown
}

const loneSurrogate = /\p{Surrogate}/u
const jsonAdvice = 'store plain JSON, or use a schema that restores the value from it'

export class CollectionFormat<T> {
  readonly prefix: string
  private readonly prefixBytes: number
  private readonly schema: Schema<unknown, T> | undefined

  constructor(prefix: string, schema: Schema<unknown, T> | undefined) {
    this.prefix = checkText(prefix, "a collection's prefix")
    if (prefix === '') throw new NitroError('InvalidArgument', "a collection needs a prefix, such as 'users/'")
    if (schema !== undefined && typeof (Object(schema) as Partial<Schema>)['~standard']?.validate !== 'function') {
      throw new NitroError(
        'InvalidArgument',
        'schema must be a Standard Schema, such as one of zod, valibot or arktype',
      )
    }
    this.prefixBytes = utf8(prefix).length
    this.schema = schema
  }

  keyOf(id: string): string {
    return this.prefix + checkText(id, 'an id')
  }

  /** A key that is not UTF-8 gets an id with lone surrogates, so that it is never mistaken for another key. */
  private idOf(key: Uint8Array): string {
    const bytes = key.subarray(this.prefixBytes)
    try {
      return strictText(bytes)
    } catch {
      return String.fromCharCode(...Array.from(bytes, (byte) => (byte < 0x80 ? byte : 0xdc00 + byte)))
    }
  }

  /** Throws `InvalidArgument`. */
  encode(id: string, given: unknown): MaybePromise<Encoded<T>> {
    return this.writing(id, () => this.encodeValue(given))
  }

  private encodeValue(given: unknown): MaybePromise<Encoded<T>> {
    // A schema may be asynchronous, and the caller may change its value meanwhile.
    const input = this.schema === undefined ? given : copyData(given)
    return andThen(this.validate(input), (output) =>
      orElse(
        () => this.roundTrip(output, output),
        (error) => {
          if (output === input) throw error
          return andThen(this.encodeInput(input, output), (encoded) => ({ ...encoded, input }))
        },
      ),
    )
  }

  /** Leaves out the stripped fields unless the schema needs them: they may come from a request, and a later schema would trust them. */
  private encodeInput(input: unknown, output: T): MaybePromise<Encoded<T>> {
    return orElse(
      () => this.roundTrip(withParts(input, removedParts(input, output)), output),
      () => this.roundTrip(input, output),
    )
  }

  /** Adds the key to the errors of `encode`. */
  private writing<Result>(id: string, encode: () => MaybePromise<Result>): MaybePromise<Result> {
    const key = this.keyOf(id)
    return orElse(encode, (cause) => {
      const details = { ...(isNitroError(cause) && cause.details), key, id }
      throw new NitroError('InvalidArgument', `cannot write ${JSON.stringify(key)}: ${reasonOf(cause)}`, {
        details,
        cause,
      })
    })
  }

  /** Whether the value may be output of the schema, which the schema has changed again. */
  mayTransformAgain({ input, value }: Encoded<T>): boolean {
    return input !== undefined && transformedParts(input, value).length > 0
  }

  /** Throws `InvalidArgument` if a put over this entry would transform one of its parts a second time. */
  async checkPut(id: string, { input, value: output }: Encoded<T>, entry: Entry): Promise<void> {
    const old = await this.decode(entry)
    if (old.type === 'put')
      await this.writing(id, () => checkFreshInput({ validate: this.validate, read: old.value, input, output }))
  }

  /** Runs the function of an update on `read`, which is the value of `before`, and encodes its result. */
  async update(
    id: string,
    before: { readonly entry: Entry; readonly read: T } | undefined,
    change: (value: T | undefined) => unknown,
    keepsUnknownFields: boolean,
  ): Promise<Encoded<T> | null | undefined> {
    if (before === undefined || this.schema === undefined) {
      const next = await change(before?.read)
      return next === undefined || next === null ? next : this.encode(id, next)
    }
    const stored = parse(before.entry.value)
    const converted = convertedFields(stored, before.read)
    const unknown = keepsUnknownFields ? UnknownFields.of(stored, before.read) : undefined
    const next = await (unknown === undefined ? change(before.read) : unknown.change(before.read, change))
    if (next === undefined || next === null) return next
    return this.writing(id, async () => {
      // Read again, because the function may have modified its value, or a date in it.
      const read = converted.length === 0 ? undefined : await this.validate(parse(before.entry.value))
      const forms = converted
        .filter((path) => isSame(partAt(read, path), partAt(next, path)))
        .map((path) => ({ path, value: partAt(stored, path) }))
      const encoded = await this.encodeChanges(withParts(next, forms), before.entry)
      if (unknown === undefined && forms.length === 0) return encoded
      const written: unknown = JSON.parse(encoded.json)
      return this.encodeKept(withParts(unknown?.carry(next, written) ?? written, forms), encoded)
    })
  }

  /** Encodes the result of an update, so that the schema transforms none of its parts a second time. */
  private async encodeChanges(next: unknown, before: Entry): Promise<Encoded<T>> {
    const encoded = await this.encodeValue(next)
    if (!this.mayTransformAgain(encoded)) return encoded
    const { input, value: output } = encoded
    const read = await this.validate(parse(before.value))
    const unchanged = await unchangedParts({ validate: this.validate, read, input, output })
    if (unchanged.length === 0) return encoded
    const stored = parse(before.value)
    const forms = unchanged.map(({ path, from }) => ({ path, value: partAt(stored, from) }))
    const restored = await this.encodeValue(withParts(input, forms))
    // If the schema sorts an array, the stored item at an index is not the one that was read there.
    const wrong = unchanged.find(({ path }) => !isSame(partAt(input, path), partAt(restored.value, path)))
    if (wrong !== undefined) throw secondTransformation(wrong.path)
    return restored
  }

  /** Encodes `whole`, which is the JSON of `encoded` with what the update keeps of the stored value. */
  private encodeKept(whole: unknown, encoded: Encoded<T>): MaybePromise<Encoded<T>> {
    if (JSON.stringify(whole) === encoded.json) return encoded
    return orElse(
      () => this.roundTrip(whole, encoded.value),
      (cause) => {
        const advice = 'use put, or open the collection with keepUnknownFields: false'
        throw new Error(`the stored fields that update keeps would change what the schema reads; ${advice}`, { cause })
      },
    )
  }

  /** Encodes `stored`, and throws unless it reads back as `output`. */
  private roundTrip(stored: unknown, output: T): MaybePromise<Encoded<T>> {
    const json = JSON.stringify(stored, (_name, part: unknown) => (typeof part === 'bigint' ? String(part) : part)) as
      | string
      | undefined
    if (json === undefined || json === 'null') throw new Error(`JSON cannot hold ${describe(stored)}; ${jsonAdvice}`)
    const read = orElse(
      () => this.validate(JSON.parse(json)),
      (cause) => {
        throw new Error(`the schema would refuse its JSON (${messageOf(cause)}); ${jsonAdvice}`, { cause })
      },
    )
    return andThen(read, (value) => {
      const found = difference(output, value)
      if (found === undefined) return { json, value }
      throw new Error(`${withPath(describe(found.written), found.path)} would read back changed; ${jsonAdvice}`)
    })
  }

  private readonly validate = (value: unknown): MaybePromise<T> => {
    const output = this.schema === undefined ? value : check(this.schema, value, invalidInput)
    return andThen(output, (valid) => {
      // For `update`, these two mean "delete" and "change nothing".
      if (valid === null || valid === undefined) throw new Error(`a whole value cannot be ${String(valid)}`)
      return valid as T
    })
  }

  /** Never throws, not even if the schema does. */
  decode(entry: Entry): MaybePromise<Decoded<T>> {
    const id = this.idOf(entry.key)
    return orElse<Decoded<T>>(
      () => {
        if (loneSurrogate.test(id)) throw new Error('its key is not UTF-8')
        return andThen(this.validate(parse(entry.value)), (value) => ({ type: 'put', ...typedEntry(id, value, entry) }))
      },
      (cause) => {
        const key = text(entry.key)
        const details = {
          ...(isNitroError(cause) && cause.details),
          key,
          id: key.slice(this.prefix.length),
          modRevision: entry.modRevision,
        }
        const message = `the value of ${JSON.stringify(key)} is invalid: ${reasonOf(cause)}; overwrite or delete it`
        return { type: 'invalid', id, error: new NitroError('InvalidValue', message, { details, cause }) }
      },
    )
  }

  /** Leaves out the events that programs emit, which change no value. */
  decodeEvents(events: readonly WatchEvent[], pacer: Pacer): Promise<CollectionEvent<T>[]> {
    const decodeEvent = async ({ key, entry }: WatchEvent): Promise<CollectionEvent<T>> =>
      entry === undefined ? { type: 'delete', id: this.idOf(key) } : this.decode(entry)
    return pacer.map(
      events.filter(({ type }) => type !== 'emit'),
      decodeEvent,
    )
  }
}

/** The fields that the schema has converted to make `read`. An array counts as one field, because its items move. */
function convertedFields(stored: unknown, read: unknown): ValuePath[] {
  const converted = changedParts(stored, read).filter(
    ({ before, value }) => before !== undefined && value !== undefined,
  )
  const paths = converted.map(({ path }) => {
    const firstIndex = path.findIndex((step) => typeof step === 'number')
    return firstIndex < 0 ? path : path.slice(0, firstIndex)
  })
  return [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()]
}

export function typedEntry<T>(
  id: string,
  value: T,
  { createRevision, modRevision, version, lease }: Entry,
): CollectionEntry<T> {
  return { id, value, createRevision, modRevision, version, lease }
}

/** Stored records are UTF-8. The decoder drops the byte order mark of one that was put from a file. */
const recordDecoder = new TextDecoder('utf-8', { fatal: true })

function parse(bytes: Uint8Array): unknown {
  try {
    return parseExactJson(recordDecoder.decode(bytes))
  } catch (error) {
    // The parser's message quotes the value, which may be secret.
    throw isNitroError(error) ? error : new Error('it is not JSON in UTF-8')
  }
}

/** UTF-8 would turn all lone surrogates into one character, and different ids into one key. */
function checkText(value: unknown, what: string): string {
  if (typeof value !== 'string')
    throw new NitroError('InvalidArgument', `${what} must be a string, not ${typeof value}`)
  if (loneSurrogate.test(value)) throw new NitroError('InvalidArgument', `${what} must not have a lone surrogate`)
  return value
}

function reasonOf(cause: unknown): string {
  const message = messageOf(cause)
  return message.startsWith('Maximum call stack') ? `it is circular or nested too deeply (${message})` : message
}

function describe(value: unknown): string {
  if (value === undefined || value === null || (typeof value === 'number' && !Number.isFinite(value)))
    return String(value)
  return `the ${isObject(value) ? classOf(value) : typeof value}`
}

/** Like `then`, but stays synchronous for a value that is no promise. */
function andThen<A, B>(value: MaybePromise<A>, next: (value: A) => MaybePromise<B>): MaybePromise<B> {
  return isPromise(value) ? Promise.resolve(value).then(next) : next(value)
}

/** Like `catch`, but stays synchronous if `run` is. */
function orElse<A>(run: () => MaybePromise<A>, recover: (error: unknown) => MaybePromise<A>): MaybePromise<A> {
  try {
    const result = run()
    return isPromise(result) ? Promise.resolve(result).catch(recover) : result
  } catch (error) {
    return recover(error)
  }
}
