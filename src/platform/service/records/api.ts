/** Records as users see them. */
import type { Schema } from '../definition/contract.ts'

/** The name of a field of records. */
export type FieldOf<T> = keyof T & string

/** Options of `app.records`. `In` is what is put, `T` what the schema makes of it. */
export interface RecordsOptions<T, In = T> {
  /** Checks what is put. What it makes of a value is stored, and not checked again when it is read. */
  readonly schema?: Schema<In, T> | undefined
  /** The fields by which records can be found and ordered. A table has at most 16, and keeps each for ever. */
  readonly indexes?: readonly FieldOf<NoInfer<T>>[] | undefined
}

/** A record as it was read. */
export interface Stored<T> {
  readonly id: string
  readonly value: T
  /** Another one after each put. It can be compared for equality, and tells nothing else. */
  readonly version: string
  /** Undefined for a record without a time to live. */
  readonly expiresAt: Date | undefined
}

/** A record as it was found. */
export interface Found<T> extends Stored<T> {
  /** For `after`: where the record stands in the order of the query, also when it is gone. Without `order` it is the id. */
  readonly cursor: string
}

/** Options of {@link Records.put}. */
export interface PutRecordOptions {
  /** Milliseconds after which the record is gone. Default: it stays, also if it had a time to live. */
  readonly ttlMs?: number | undefined
  /** The same as `ttlMs`. */
  readonly ttl?: number | undefined
  /** Writes only if the record has this version; with null, only if there is none. */
  readonly ifVersion?: string | null | undefined
}

/** Which records are wanted, and in which order. */
export interface RecordQuery<T> {
  /** Fields with an index, and the values that they must have. `undefined` finds records that lack the field. */
  readonly where?: { readonly [Field in keyof T]?: T[Field] | undefined } | undefined
  /** A field with an index. Records that are equal in it, and all without `order`, come in the order of their ids. */
  readonly order?: FieldOf<T> | undefined
  readonly reverse?: boolean | undefined
  /** What the ids begin with. */
  readonly prefix?: string | undefined
  /** Goes on behind the record that had this `cursor`. */
  readonly after?: string | undefined
  /** At most so many. Default: all. */
  readonly limit?: number | undefined
}

/** A table of records. All calls throw `InvalidArgument`, and what the store throws, for example `PermissionDenied` or `Unavailable`. */
export interface Records<T, In = T> {
  /** Undefined if there is no such record, or its time is over. An id has 1 to 512 bytes; beyond: `KeyTooLarge`. */
  get(id: string): Promise<Stored<T> | undefined>
  /**
   * Writes a record and its entries in all indexes, in one step. Writes of one app to one id keep the order of their calls. Throws
   * `Conflict` if `ifVersion` does not hold, `ValueTooLarge` beyond 512 KiB.
   */
  put(id: string, value: In, options?: PutRecordOptions): Promise<{ readonly version: string }>
  /** Tells whether there was a record. Throws `Conflict` if `ifVersion` is not its version, or there is none. */
  delete(id: string, options?: { readonly ifVersion?: string | undefined }): Promise<boolean>
  /** Reads page by page. A record whose field of `order` changes meanwhile may come twice, or not at all. */
  find(query?: RecordQuery<T>): AsyncIterable<Found<T>>
}
