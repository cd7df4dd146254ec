/** The public API of `app.records()`: tables of versioned records with secondary indexes and expiry. */
import type { Schema } from '../definition/contract.ts'

/** In the `where` of a query, finds the records that lack a field, as in `{ where: { deletedAt: missing } }`. */
export const missing: unique symbol = Symbol.for('nitrostate.missing')

/** The name of a field of records. */
export type FieldOf<T> = keyof T & string

/** Options of `app.records`. `In` is the type passed to `put`, and `T` is the schema's output, which is stored. */
export interface RecordsOptions<T, In = T> {
  /** Validates values on `put`. The schema's output is stored, and is not validated again on reads. */
  readonly schema?: Schema<In, T> | undefined
  /** The fields that queries can filter and sort by. A table has at most 16 indexes; each stays until `app.removeIndex`. */
  readonly indexes?: readonly FieldOf<NoInfer<T>>[] | undefined
}

/** A record as it was read. */
export interface Stored<T> {
  readonly id: string
  readonly value: T
  /** An opaque value that changes with each `put`. Compare it only for equality. */
  readonly version: string
  /** Undefined for a record without a time to live. */
  readonly expiresAt: Date | undefined
}

/** A record returned by `find`. */
export interface Found<T> extends Stored<T> {
  /**
   * The record's position in the query's order, to pass as `after`. It stays valid if the record is deleted. Without
   * `order` and `range` it is the id.
   */
  readonly cursor: string
}

/** Options of {@link Records.put}. */
export interface PutRecordOptions {
  /** Milliseconds after which the record expires. By default it never expires, even if it had a time to live before. */
  readonly ttlMs?: number | undefined
  /** Writes only if the record has this version; with null, only if there is none. Undefined throws `InvalidArgument`. */
  readonly ifVersion?: string | null
}

/** The bounds of a field's values, of the same type. Values of other types are not in the range. A range whose bounds are all undefined restricts nothing. */
export interface FieldRange<Value> {
  /** Greater than. */
  readonly gt?: Value | undefined
  /** Greater than or equal to. */
  readonly gte?: Value | undefined
  /** Less than. */
  readonly lt?: Value | undefined
  /** Less than or equal to. */
  readonly lte?: Value | undefined
}

/** The filter and sort order of {@link Records.find}. */
export interface RecordQuery<T> {
  /**
   * Fields with an index, and the values that they must have. {@link missing} finds the records that lack a field. Undefined throws
   * `InvalidArgument`, as a value and in place of the object.
   */
  readonly where?: { readonly [Field in keyof T]?: Exclude<T[Field], undefined> | typeof missing }
  /** Fields with an index, and the bounds of their values: numbers, bigints, dates, strings or bytes. */
  readonly range?: { readonly [Field in keyof T]?: FieldRange<NonNullable<T[Field]>> | undefined } | undefined
  /** The indexed field to sort by, before the id. Default: the first field of `range`, or else only the id. */
  readonly order?: FieldOf<T> | undefined
  readonly reverse?: boolean | undefined
  /** Returns only records whose id starts with this prefix. Undefined throws `InvalidArgument`. */
  readonly prefix?: string
  /** Continues after the record with this `cursor`. */
  readonly after?: string | undefined
  /** The maximum number of records. Default: no limit. */
  readonly limit?: number | undefined
}

/**
 * A table of records. Every method can throw `InvalidArgument` and the errors of the underlying store, such as
 * `PermissionDenied` or `Unavailable`.
 */
export interface Records<T, In = T> {
  /**
   * Returns a record, or undefined if it does not exist or has expired. An id is 1 to 512 bytes long, and a longer one
   * throws `KeyTooLarge`.
   */
  get(id: string): Promise<Stored<T> | undefined>
  /**
   * Atomically writes a record and updates all indexes. Writes from one app to one id are applied in call order. Throws
   * `Conflict` if `ifVersion` does not match, and `ValueTooLarge` above 512 KiB.
   *
   * With a version in `ifVersion`, the record keeps the stored values of the fields that the schema strips. An item of an array keeps
   * them if you pass it on unchanged or as a copy; another item in its place throws `InvalidArgument`. A plain `put` replaces everything.
   *
   * If the schema would change its own output, such as a price from euros to cents, no field is transformed twice. With a version, an
   * unchanged field stays as it is stored, and a changed one throws `InvalidArgument`. Without one, a field that equals the stored one
   * throws.
   */
  put(id: string, value: In, options?: PutRecordOptions): Promise<{ readonly version: string }>
  /**
   * Deletes a record and returns whether it existed. With `ifVersion`, throws `Conflict` if the record is missing or
   * has another version.
   */
  delete(id: string, options?: { readonly ifVersion?: string }): Promise<boolean>
  /**
   * Yields the matching records with the values that they have when their page is read. It yields no id twice, and never throws
   * `Compacted`. A record that is written meanwhile may come out of order.
   *
   * In the cluster, it misses no record that matches throughout. If the loop outlasts the cluster's history, it logs a warning, and may
   * then miss a record whose `order` or `range` field has changed. Other stores may always miss such a record, and so may separate calls
   * with `after`, which may also repeat it.
   */
  find(query?: RecordQuery<T>): AsyncIterable<Found<T>>
}
