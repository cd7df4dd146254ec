/**
 * Implements `app.records()`. Each call returns a view with its own schema and declared indexes, over one shared
 * `Table` per name.
 */
import { NitroError, OptionRules, checkObject, copyData, hex } from '../../../../base/index.ts'
import { check, invalidInput, isPromise } from '../../../api/codec.ts'
import { decodeMsgpack, encodeMsgpack, wrongOption } from '../../../messages/codec.ts'
import { NameCache } from '../../../messages/index.ts'
import { checkFreshInput, transformedParts } from '../../../store/index.ts'
import type { Replacement } from '../../../store/index.ts'
import { Pacer } from '../../../waiting/index.ts'
import type { Schema } from '../definition/contract.ts'
import { serviceName } from '../definition/names.ts'
import type { Found, PutRecordOptions, RecordQuery, Records, RecordsOptions, Stored } from './api.ts'
import { ExpiryClock } from './expiry-clock.ts'
import { decodeRecord, matchesOf, storedOf } from './find.ts'
import { indexesMax } from './layout.ts'
import { cursorOf, idOf, queryOf } from './query.ts'
import { emptyTable, removeIndexes } from './removal.ts'
import { retryAborted, withRetries } from './retries.ts'
import type { RetryPorts } from './retries.ts'
import type { Content } from './row.ts'
import type { RecordStore, TableStore } from './store.ts'
import { Table, defaultCapacities } from './table.ts'
import type { Capacities, Decide, TablePorts } from './table.ts'
import { writtenBack } from './write-back.ts'

const tableRules = new OptionRules<RecordsOptions<unknown, unknown>>(
  { schema: 'any', indexes: 'any' },
  { strict: true },
)

const putRecordRules = new OptionRules<PutRecordOptions>({ ttlMs: 'any', ifVersion: 'any' }, { strict: true })

const deleteRecordRules = new OptionRules<Pick<PutRecordOptions, 'ifVersion'>>({ ifVersion: 'any' }, { strict: true })

const valueBytesMax = 512 * 1024
const fieldMax = 256
/** The same limit as for leases. */
const ttlMsMax = 9_000_000_000_000
const versionBytes = 8

export interface TablesPorts extends Omit<TablePorts, 'capacities' | 'expiryClock'>, RetryPorts {
  /** Returns the app's record backend and namespace. Throws `Closed` after the app has closed. */
  readonly backend: () => Promise<{ readonly store: RecordStore; readonly namespace: string }>
  /** The time for stores that tell none. Undefined without a cluster. */
  readonly clusterTimeMs: () => Promise<number | undefined>
  /** Whether the program sets the time itself. */
  readonly isClockGiven: () => boolean
  readonly capacities?: Capacities | undefined
}

export class Tables {
  private readonly ports: TablesPorts & TablePorts
  private readonly tables = new NameCache<Table>(
    (name) => this.newTable(name),
    (table) => table.isIdle,
  )

  constructor(ports: TablesPorts) {
    const storeTimeMs = async (): Promise<number | undefined> =>
      (await ports.backend()).store.storeTimeMs?.() ?? ports.clusterTimeMs()
    const expiryClock = new ExpiryClock({ ...ports, storeTimeMs })
    this.ports = { ...ports, expiryClock, capacities: ports.capacities ?? defaultCapacities }
  }

  /** Opens nothing. Throws `InvalidArgument`. */
  records<T, In>(typed: string, options: RecordsOptions<T, In> = {}): Records<T, In> {
    const name = tableName(typed)
    checkObject(options, 'the last argument of records()', '{ schema, indexes }')
    tableRules.check(options, 'records()')
    const { schema, indexes = [] } = options
    if (schema !== undefined && typeof (Object(schema) as Partial<Schema>)['~standard']?.validate !== 'function') {
      throw wrongOption('schema', schema, 'one of zod, valibot or arktype')
    }
    if (!isFieldList(indexes))
      throw wrongOption('indexes', indexes, `a list of at most ${indexesMax} fields, such as ['email']`)
    return new DeclaredTable(() => this.tables.get(name), schema, [...indexes], this.ports)
  }

  async names(): Promise<readonly string[]> {
    const { store, namespace } = await this.ports.backend()
    if (store.recordTableNames !== undefined) return (await store.recordTableNames(namespace)).toSorted()
    throw new NitroError('InvalidArgument', 'tables() needs an adapter for records with the method recordTableNames')
  }

  async removeTable(typed: string): Promise<boolean> {
    const table = this.tables.get(tableName(typed))
    await table.settled()
    const { store, namespace } = await this.ports.backend()
    const remove = store.removeRecordTable?.bind(store, namespace, table.name)
    return remove === undefined ? emptyTable(table) : retryAborted(remove, this.ports)
  }

  async removeIndex(typed: string, field: string): Promise<boolean> {
    const table = this.tables.get(tableName(typed))
    if (!isFieldList([field])) throw wrongOption('the field', field, "the name of an indexed field, such as 'email'")
    await table.settled()
    return removeIndexes(table, [field])
  }

  private newTable(name: string): Table {
    const open = async (): Promise<TableStore> => {
      const { store, namespace } = await this.ports.backend()
      return withRetries(store.table(namespace, name), this.ports)
    }
    return new Table(name, open, this.ports)
  }

  /** Waits for pending writes. */
  async close(): Promise<void> {
    await Promise.all([...this.tables.values()].map((table) => table.close()))
  }
}

function tableName(typed: unknown): string {
  try {
    return serviceName(typeof typed === 'string' ? typed : '')
  } catch {
    throw wrongOption('the table', typed, 'a name of up to 63 letters, digits and dashes that begins with a letter')
  }
}

function isFieldList(list: unknown): boolean {
  const isField = (one: unknown): boolean =>
    typeof one === 'string' && /^\P{Surrogate}+$/u.test(one) && one.length <= fieldMax
  return Array.isArray(list) && list.length <= indexesMax && [...(list as unknown[])].every(isField)
}

/** The value of a put. */
interface Write {
  readonly encoded: Uint8Array
  /** Undefined without a schema. */
  readonly validation?: Omit<Replacement, 'read'>
}

class DeclaredTable<T, In> implements Records<T, In> {
  private readonly lookUp: () => Table
  private readonly schema: Schema<In, T> | undefined
  private readonly indexes: readonly string[]
  private readonly ports: TablesPorts

  constructor(lookUp: () => Table, schema: Schema<In, T> | undefined, indexes: readonly string[], ports: TablesPorts) {
    this.lookUp = lookUp
    this.schema = schema
    this.indexes = indexes
    this.ports = ports
  }

  private get table(): Table {
    return this.lookUp()
  }

  async get(typed: string): Promise<Stored<T> | undefined> {
    const id = idOf(typed)
    const row = await (await this.table.store()).read(id)
    const match = row && decodeRecord(row)
    return match === undefined || (await this.table.hasExpired(match.content)) ? undefined : storedOf(match)
  }

  async put(typed: string, value: In, options: PutRecordOptions = {}): Promise<{ readonly version: string }> {
    const id = idOf(typed)
    checkObject(options, 'the last argument of put()', '{ ttlMs, ifVersion }')
    putRecordRules.check(options, 'put()')
    const { ifVersion, ttlMs } = options
    if (ifVersion !== null) checkVersion(options, 'the version of a record, or null for a new one')
    if (ttlMs !== undefined && !(typeof ttlMs === 'number' && ttlMs >= 1 && ttlMs <= ttlMsMax)) {
      throw wrongOption('ttlMs', ttlMs, `a number of milliseconds from 1 to ${ttlMsMax}`)
    }
    const encoding = this.encode(value)
    // Encoding may fail while the write is still queued. The error is thrown when the write runs.
    encoding.catch(() => undefined)
    const version = hex(this.ports.random.bytes(versionBytes))
    await this.table.write(id, this.indexes, async (): Promise<Decide> => {
      const write = await encoding
      return async (stored) => {
        if (ifVersion !== undefined) await this.require(typed, stored, ifVersion)
        const encoded = stored === undefined ? write.encoded : await this.replace(stored, write, ifVersion)
        const expiresAtMs = ttlMs === undefined ? 0 : Math.floor((await this.table.ports.expiryClock.nowMs()) + ttlMs)
        return { version, encoded, expiresAtMs }
      }
    })
    return { version }
  }

  /**
   * Encodes synchronously unless the schema is asynchronous, because the caller may mutate its object after the call.
   */
  private async encode(given: In): Promise<Write> {
    if (this.schema === undefined) return { encoded: encodeRecord(given) }
    const input = copyData(given)
    const checked = this.validate(input)
    const output = isPromise(checked) ? await checked : checked
    return { encoded: encodeRecord(output), validation: { validate: this.validate, input, output } }
  }

  private readonly validate = (input: unknown): unknown => check(this.schema as Schema, input, invalidInput)

  /** Returns what to store in place of a record. Throws `InvalidArgument` if the schema would corrupt what was read from it. */
  private async replace(
    stored: Content,
    { encoded, validation }: Write,
    ifVersion: PutRecordOptions['ifVersion'],
  ): Promise<Uint8Array> {
    if (validation === undefined) return encoded
    if (typeof ifVersion === 'string') {
      const output = decodeMsgpack(encoded)
      const whole = await writtenBack({ ...validation, read: decodeMsgpack(stored.encoded), output })
      return whole === output ? encoded : encodeRecord(whole)
    }
    if (transformedParts(validation.input, validation.output).length > 0 && !(await this.table.hasExpired(stored)))
      await checkFreshInput({ ...validation, read: decodeMsgpack(stored.encoded) })
    return encoded
  }

  async delete(typed: string, options: { readonly ifVersion?: string } = {}): Promise<boolean> {
    const id = idOf(typed)
    checkObject(options, 'the last argument of delete()', '{ ifVersion }')
    deleteRecordRules.check(options, 'delete()')
    const { ifVersion } = options
    checkVersion(options, 'the version of a record')
    let wasThere = false
    const decide: Decide = async (stored) => {
      wasThere = await this.require(typed, stored, ifVersion)
      return undefined
    }
    await this.table.write(id, this.indexes, () => decide)
    return wasThere
  }

  /** Returns whether the record exists. Throws `Conflict` if its version is not `wanted`. */
  private async require(id: string, stored: Content | undefined, wanted: string | null | undefined): Promise<boolean> {
    const version = stored === undefined || (await this.hasExpired(stored, wanted === null)) ? null : stored.version
    if (wanted === undefined || wanted === version) return version !== null
    const state = version === null ? 'does not exist' : wanted === null ? 'exists' : 'has another version'
    const message = `the record ${JSON.stringify(id)} of ${this.table.name} ${state}`
    throw new NitroError('Conflict', message, { retryable: false })
  }

  private async hasExpired(stored: Content, isReplaced: boolean): Promise<boolean> {
    const hasExpired = await this.table.hasExpired(stored)
    if (!hasExpired || !isReplaced) return hasExpired
    await this.table.ports.expiryClock.confirm(stored.expiresAtMs)
    return this.table.hasExpired(stored)
  }

  async *find(given: RecordQuery<T> = {}): AsyncIterable<Found<T>> {
    const query = queryOf(given, this.indexes)
    let left = query.limit
    if (left === 0) return
    const pacer = new Pacer(this.ports)
    for await (const match of matchesOf(this.table, this.indexes, query)) {
      if (pacer.isDue()) await pacer.turn()
      yield { ...storedOf<T>(match), cursor: cursorOf(match.position, query.order) }
      if (--left === 0) return
    }
  }
}

function encodeRecord(value: unknown): Uint8Array {
  if (value === undefined) throw new NitroError('InvalidArgument', 'the record has no value; use delete to remove it')
  const encoded = encodeMsgpack(value)
  if (encoded.length <= valueBytesMax) return encoded
  throw new NitroError('ValueTooLarge', `the record has ${encoded.length} bytes; at most ${valueBytesMax} are allowed`)
}

/** An undefined version is refused too, because the write would lose its condition. */
function checkVersion(options: Pick<PutRecordOptions, 'ifVersion'>, must: string): void {
  if ('ifVersion' in options && typeof options.ifVersion !== 'string')
    throw wrongOption('ifVersion', options.ifVersion, `${must}; leave it out to write without a condition`)
}
