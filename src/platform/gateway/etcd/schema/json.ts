/**
 * Converts etcd messages to and from JSON: bytes in base64, 64-bit numbers as strings, enumerations by name. Fields
 * with their default value are omitted. The `protojson` of protobufjs does not fit: it cannot ignore unknown fields
 * without also ignoring unknown names in enumerations, so a misspelt comparison would become `EQUAL`.
 */
import { isBytes, isError } from '../../../../../base/index.ts'
import { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import { codecOf } from './messages.ts'
import { enumOf, fieldsOf } from './index.ts'
import type { Decoded, FieldSpec, MessageName } from './index.ts'

type Json = string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json }

/** Turns a message into a value for `JSON.stringify`. */
export function toJson(name: string, message: unknown, leaseIds: EtcdLeaseIds = EtcdLeaseIds.none): Json {
  const out: Record<string, Json> = {}
  const fields = message as Readonly<Record<string, unknown>>
  for (const [field, [, type, rule]] of Object.entries(fieldsOf(name) ?? {})) {
    const value = fields[field]
    if (value === undefined || value === null) continue
    if (rule === 'repeated') {
      const items = value as readonly unknown[]
      if (items.length > 0) out[field] = items.map((item) => valueToJson(type, item, leaseIds))
    } else if (rule === 'oneof' || !isDefault(value)) {
      out[field] = valueToJson(type, value, leaseIds)
    }
  }
  return out
}

function isDefault(value: unknown): boolean {
  return value === 0 || value === '' || value === false || (isBytes(value) && value.length === 0)
}

function valueToJson(type: string, value: unknown, leaseIds: EtcdLeaseIds): Json {
  if (type === 'leaseId') return String(leaseIds.toEtcd(value as number))
  if (fieldsOf(type) !== undefined) return toJson(type, value, leaseIds)
  const names = enumOf(type)
  if (names !== undefined) return names[value as number] ?? (value as number)
  if (type === 'int64' || type === 'uint64' || type === 'watchId') return String(value)
  if (isBytes(value)) return Buffer.from(value).toString('base64')
  return value as Json
}

/** Deepest nesting. No transaction that a state machine accepts needs more, and far deeper nesting would exhaust the stack. */
const depthMax = 200

function isDeeper(json: unknown, depth: number): boolean {
  if (typeof json !== 'object' || json === null) return false
  return depth === 0 || Object.values(json).some((value) => isDeeper(value, depth - 1))
}

/** An id that is written as a number, and that `JSON.parse` would round. */
const longLeaseId = /("(?:ID|lease)"\s*:\s*)(-?\d{16,19})(?=\s*[,}])/g
const longWatchId = /("(?:watch_id|watchId)"\s*:\s*)(-?\d{16,19})(?=\s*[,}])/g

/** Reads a message from JSON text, and fills in defaults. Throws RpcError. */
export function fromJsonText<Name extends MessageName>(
  name: Name,
  text: string,
  leaseIds: EtcdLeaseIds = EtcdLeaseIds.none,
): Decoded<Name> {
  const longId = name === 'WatchRequest' ? longWatchId : leaseIds.isEmpty ? undefined : longLeaseId
  let json: unknown
  try {
    json = text.trim() === '' ? {} : JSON.parse(longId === undefined ? text : text.replaceAll(longId, '$1"$2"'))
  } catch (error) {
    throw invalid(isError(error) ? error.message : String(error))
  }
  if (isDeeper(json, depthMax)) throw invalid(`${name} is nested too deeply`)
  const codec = codecOf(name)
  return codec.decode(codec.encode(messageOf(name, json, leaseIds) as Parameters<typeof codec.encode>[0]))
}

function messageOf(name: string, json: unknown, leaseIds: EtcdLeaseIds): Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw invalid(`${name} must be an object`)
  const fields = fieldsOf(name) ?? {}
  const out: Record<string, unknown> = {}
  let exclusive: string | undefined
  for (const [key, value] of Object.entries(json)) {
    const field = Object.hasOwn(fields, key) ? key : camelNames(name).get(key)
    // Newer clients may send unknown fields. They are ignored, as in etcd.
    if (field === undefined || value === null) continue
    const [, type, rule] = fields[field] as FieldSpec
    if (rule === 'oneof') {
      if (exclusive !== undefined) throw invalid(`${field} and ${exclusive} exclude each other`)
      exclusive = field
    }
    if (rule !== 'repeated') out[field] = valueOf(type, value, field, leaseIds)
    else if (Array.isArray(value)) out[field] = value.map((item) => valueOf(type, item, field, leaseIds))
    else throw invalid(`${field} must be an array`)
  }
  return out
}

/** The fields by their other spelling, such as `rangeEnd` for `range_end`. */
function camelNames(name: string): ReadonlyMap<string, string> {
  const known = camelCache.get(name)
  if (known !== undefined) return known
  const names = new Map<string, string>()
  for (const field of Object.keys(fieldsOf(name) ?? {})) {
    names.set(
      field.replaceAll(/_([a-z])/g, (_all, letter: string) => letter.toUpperCase()),
      field,
    )
  }
  camelCache.set(name, names)
  return names
}
const camelCache = new Map<string, ReadonlyMap<string, string>>()

function valueOf(type: string, value: unknown, field: string, leaseIds: EtcdLeaseIds): unknown {
  if (fieldsOf(type) !== undefined) return messageOf(type, value, leaseIds)
  const names = enumOf(type)
  if (names !== undefined) return enumNumber(names, value, field)
  switch (type) {
    case 'bytes':
      if (typeof value === 'string' && /^[\w+/-]*={0,2}$/.test(value)) return Buffer.from(value, 'base64')
      throw invalid(`${field} must be text in base64`)
    case 'string':
      if (typeof value === 'string') return value
      throw invalid(`${field} must be a string`)
    case 'bool':
      if (typeof value === 'boolean') return value
      throw invalid(`${field} must be true or false`)
    case 'leaseId':
      return integer(value, field, 'int64', (exact) => leaseIds.toStore(exact))
    case 'watchId': {
      const id = integer(value, field, 'int64')
      return typeof value === 'string' ? BigInt(value) : id
    }
    default:
      return integer(value, field, type)
  }
}

function enumNumber(names: readonly string[], value: unknown, field: string): number {
  const number = typeof value === 'string' ? names.indexOf(value) : value
  if (typeof number === 'number' && Number.isInteger(number) && number >= 0) return number
  throw invalid(`${field} must be one of ${names.join(', ')}`)
}

/** The least and greatest value of each type, and the greatest such value that a number can hold, since numbers above 2^53 have gaps. */
const bounds: Readonly<Record<string, readonly [least: bigint, most: bigint, held: number]>> = {
  int64: [-(2n ** 63n), 2n ** 63n - 1n, 2 ** 63 - 1024],
  uint64: [0n, 2n ** 64n - 1n, 2 ** 64 - 2048],
}
const narrow = [0n, 2n ** 32n - 1n, 2 ** 32 - 1] as const

function integer(value: unknown, field: string, type: string, toNumber: (exact: bigint) => number = Number): number {
  const isText = typeof value === 'string' && /^-?\d{1,20}$/.test(value)
  if (!isText && !Number.isInteger(value)) throw invalid(`${field} must be a whole number`)
  const [least, most, held] = bounds[type] ?? narrow
  const exact = BigInt(value as string | number)
  // JSON.parse rounds the greatest value up by one if it is written as a number, so that is accepted, too.
  if (exact < least || exact > most + (isText ? 0n : 1n)) throw invalid(`${field} is out of range`)
  return Math.min(toNumber(exact), held)
}

function invalid(what: string): RpcError {
  return new RpcError('invalidArgument', what)
}
