/**
 * Generates random etcd requests for the differential test, over so few keys that they collide. It avoids the
 * documented differences: two changes of one key in a transaction, sorting without a direction, and negative revisions.
 */
import * as fc from 'fast-check'
import type { MessageName } from '../../../src/platform/gateway/etcd/schema/index.ts'

/**
 * Fields of a message. Keys and values are strings of bytes, and revisions are relative to the run: 2 is the revision at which it
 * began.
 */
export type Fields = { readonly [name: string]: Value }
type Value = string | number | boolean | Fields | readonly Value[]

/** One call. */
export interface Request {
  readonly path: string
  readonly message: MessageName
  readonly fields: Fields
  /** Whose token it carries. Default: root's, once there is one. */
  readonly user?: string
}

/** The same request, in which each range that ends before its key ends at its key. Both forms contain no keys. */
export function withoutReversedRanges(one: Request): Request {
  const fields = JSON.parse(JSON.stringify(one.fields), (_, value) =>
    value.range_end > '\0' && value.range_end < value.key ? { ...value, range_end: value.key } : value,
  )
  return { ...one, fields }
}

const keys = ['a', 'b', 'c', 'ab', 'a\0', 'd', '\u00ff', '\u00ff\u00ff']
const ends = ['\0', 'b', 'c', 'z', 'a', 'ac', '\u00ff']
const leases = [1, 2, 3]

const key = fc.constantFrom(...keys)
const revision = fc.nat(10)
const range = fc.oneof(
  { weight: 4, arbitrary: fc.record({ key }) },
  { weight: 4, arbitrary: fc.record({ key, range_end: fc.constantFrom(...ends) }) },
  { weight: 1, arbitrary: fc.constant({ key: '\0', range_end: '\0' }) },
)
const boundedRange = fc.record({ key, range_end: fc.constantFrom('b', 'c', 'd', 'z') })

/** Sets only a few of the fields, since otherwise most responses would be empty. */
function some(fields: Readonly<Record<string, fc.Arbitrary<Value>>>): fc.Arbitrary<Fields> {
  const left = { weight: 5, arbitrary: fc.constant(undefined) }
  const each = Object.entries(fields).map(([name, arbitrary]) => [name, fc.oneof(left, { weight: 1, arbitrary })])
  const record = fc.record(Object.fromEntries(each) as Record<string, fc.Arbitrary<Value | undefined>>)
  return record.map(
    (all) => Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as Fields,
  )
}

/** All fields of several records. */
const joined = (...parts: readonly fc.Arbitrary<Fields>[]): fc.Arbitrary<Fields> =>
  fc.tuple(...parts).map((all) => Object.assign({}, ...all) as Fields)

const order = fc.oneof(
  fc.constant({}),
  fc.record({ sort_order: fc.integer({ min: 1, max: 2 }), sort_target: fc.nat(4) }),
)

const get = joined(
  range,
  order,
  some({
    limit: fc.constantFrom(1, 2, 3, 5, 100),
    revision,
    serializable: fc.boolean(),
    keys_only: fc.boolean(),
    count_only: fc.boolean(),
    min_mod_revision: revision,
    max_mod_revision: revision,
    min_create_revision: revision,
    max_create_revision: revision,
  }),
)

const written = joined(
  fc.record({ key, value: fc.constantFrom('', 'x', 'y', 'xx', '1') }),
  some({ lease: fc.constantFrom(1, 1, 2, 99), prev_kv: fc.boolean() }),
)
const kept = joined(fc.record({ key }), some({ ignore_value: fc.boolean(), ignore_lease: fc.boolean() }))

const remove = (over: fc.Arbitrary<Fields>): fc.Arbitrary<Fields> => joined(over, some({ prev_kv: fc.boolean() }))

const condition = joined(
  fc.oneof(fc.record({ key }), range),
  fc.record({ result: fc.nat(3) }),
  fc.oneof(
    fc.record({ target: fc.constant(0), version: fc.nat(3) }),
    fc.record({ target: fc.constant(1), create_revision: revision }),
    fc.record({ target: fc.constant(2), mod_revision: revision }),
    fc.record({ target: fc.constant(3), value: fc.constantFrom('', 'x', 'y') }),
    fc.record({ target: fc.constant(4), lease: fc.nat(2) }),
  ),
)

/** A transaction, perhaps with others inside. */
function transaction(depth: number): fc.Arbitrary<Fields> {
  const flat: fc.Arbitrary<Fields>[] = [
    fc.record({ request_range: get }),
    fc.record({ request_put: written }),
    fc.record({ request_delete_range: remove(fc.oneof(fc.record({ key }), boundedRange)) }),
  ]
  const operation = fc.oneof(...flat, ...(depth > 0 ? [fc.record({ request_txn: transaction(depth - 1) })] : []))
  const operations = fc.array(operation, { maxLength: 4 })
  return fc.record({ compare: fc.array(condition, { maxLength: 2 }), success: operations, failure: operations })
}

export const call = (path: string, message: MessageName, fields: fc.Arbitrary<Fields>): fc.Arbitrary<Request> =>
  fc.record({ path: fc.constant(path), message: fc.constant(message), fields })

const lease = fc.record({ ID: fc.constantFrom(...leases, 99) })
const granted = fc.record({ ID: fc.constantFrom(...leases), TTL: fc.constantFrom(500, 1_000, 9_000_000_001) })

/** Any request to keys and leases. */
export const request: fc.Arbitrary<Request> = fc.oneof(
  { weight: 30, arbitrary: call('etcdserverpb.KV/Range', 'RangeRequest', get) },
  { weight: 20, arbitrary: call('etcdserverpb.KV/Put', 'PutRequest', written) },
  { weight: 5, arbitrary: call('etcdserverpb.KV/Put', 'PutRequest', kept) },
  { weight: 10, arbitrary: call('etcdserverpb.KV/DeleteRange', 'DeleteRangeRequest', remove(range)) },
  { weight: 24, arbitrary: call('etcdserverpb.KV/Txn', 'TxnRequest', transaction(2)) },
  { weight: 3, arbitrary: call('etcdserverpb.KV/Compact', 'CompactionRequest', fc.record({ revision })) },
  { weight: 4, arbitrary: call('etcdserverpb.Lease/LeaseGrant', 'LeaseGrantRequest', granted) },
  { weight: 3, arbitrary: call('etcdserverpb.Lease/LeaseRevoke', 'LeaseRevokeRequest', lease) },
  {
    weight: 4,
    arbitrary: call(
      'etcdserverpb.Lease/LeaseTimeToLive',
      'LeaseTimeToLiveRequest',
      joined(lease, some({ keys: fc.boolean() })),
    ),
  },
  { weight: 1, arbitrary: call('etcdserverpb.Lease/LeaseLeases', 'LeaseLeasesRequest', fc.constant({})) },
)

/** The message to send, with the run's revisions. */
export function messageOf(fields: Fields, began: number): object {
  const shown = (name: string, value: Value): unknown => {
    if (typeof value === 'string')
      return ['key', 'range_end', 'value'].includes(name) ? Buffer.from(value, 'latin1') : value
    if (typeof value === 'number') return name.endsWith('revision') && value > 0 ? began + value - 2 : value
    if (Array.isArray(value)) return value.map((one: Value) => shown(name, one))
    return typeof value === 'object' ? messageOf(value as Fields, began) : value
  }
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, shown(name, value)]))
}
