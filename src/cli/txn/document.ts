/**
 * Builds the transaction of `nitrostate txn` from a JSON document. The text syntax is parsed into the same document.
 */
import { NitroError, isBytes, withoutUndefined } from '../../../base/index.ts'
import type { BytesLike, Condition, KeyRange, Op, RangeOrder, Txn } from '../../api/index.ts'
import { del, get, key, keys, put, range, txn } from '../../store/index.ts'
import { isBase64 } from '../bytes-text.ts'

/** A parsed JSON object. */
export type Members = Readonly<Record<string, unknown>>

const relations = { '=': 'eq', '!=': 'ne', '<': 'lt', '>': 'gt' } as const
const numberTests = new Set(['version', 'create', 'mod', 'lease'])

/**
 * Adds the conditions and operations of a document to a transaction. Throws `InvalidArgument`, which names the invalid part.
 *
 *   document    {"if": [condition...], "then": [operation...], "else": [operation...]}; each may be left out
 *   condition   {"test": "value", ...KEYS, "is": "=" | "!=" | "<" | ">", "to": text} | {"test": "version" | "create" | "mod" | "lease",
 *               ...KEYS, "is": ..., "to": number} | {"test": "exists" | "missing", ...KEYS}
 *   operation   {"op": "put", "key", "value", "lease"?, "prev"?} | {"op": "get", "key", "revision"?} | {"op": "del", ...KEYS, "prev"?}
 *               | {"op": "range", ...KEYS, "revision"?, "limit"?, "sort"?, "reverse"?, "keysOnly"?, "countOnly"?}
 *               | {"op": "txn", "if"?, "then"?, "else"?}
 *   KEYS        "key" | "prefix" | "start" and "end"
 *
 * Bytes that are not text are in base64, in a member whose name has 64 added at its end.
 */
export function buildTxn<T extends Txn>(empty: T, document: unknown, where = 'the transaction'): T {
  const members = new Reader(document, where)
  const conditions = members.list('if').map((one, at) => conditionOf(one, `${where}: condition ${at + 1}`))
  const thenOps = members.list('then').map((one, at) => operationOf(one, `${where}: then ${at + 1}`))
  const elseOps = members.list('else').map((one, at) => operationOf(one, `${where}: else ${at + 1}`))
  members.finish()
  return empty
    .if(...conditions)
    .then(...thenOps)
    .else(...elseOps) as unknown as T
}

function conditionOf(document: unknown, where: string): Condition {
  const members = new Reader(document, where)
  const test = members.text('test').toLowerCase()
  const target = members.target()
  const tests = typeof target === 'object' && !isBytes(target) ? keys(target) : key(target)
  if (test === 'exists' || test === 'missing') {
    members.finish()
    return tests[test]()
  }
  const is = members.text('is')
  if (!Object.hasOwn(relations, is)) throw members.wrong(`"is" is "${is}"; it must be =, !=, < or >`)
  const relation = relations[is as keyof typeof relations]
  if (test === 'value') {
    const to = members.bytes('to')
    members.finish()
    return tests.value[relation](to)
  }
  if (!numberTests.has(test)) {
    throw members.wrong(`"test" is "${test}"; it must be value, version, create, mod, lease, exists or missing`)
  }
  const to = members.number('to')
  if (to === undefined) throw members.wrong('"to" is missing')
  members.finish()
  return tests[test as 'version'][relation](to)
}

function operationOf(document: unknown, where: string): Op {
  const members = new Reader(document, where)
  const op = members.text('op').toLowerCase()
  switch (op) {
    case 'put': {
      const options = { lease: members.number('lease'), prev: members.flag('prev') }
      return members.finished(put(members.bytes('key'), members.bytes('value'), options))
    }
    case 'get':
      return members.finished(get(members.bytes('key'), { revision: members.number('revision') }))
    case 'del': {
      const target = members.flag('all') === true ? ({ all: true } as const) : members.target()
      return members.finished(del(target, { prev: members.flag('prev') }))
    }
    case 'range': {
      const target = members.target()
      const where1 = typeof target === 'object' && !isBytes(target) ? target : oneKey(target)
      const query = {
        revision: members.number('revision'),
        limit: members.number('limit'),
        reverse: members.flag('reverse'),
        sort: members.optionalText('sort') as RangeOrder | undefined,
        keysOnly: members.flag('keysOnly'),
        countOnly: members.flag('countOnly'),
      }
      return members.finished(range({ ...where1, ...query }))
    }
    case 'txn':
      return buildTxn(txn(), members.rest(), where)
    default:
      throw members.wrong(`"op" is "${op}"; it must be put, get, del, range or txn`)
  }
}

/** A range of one key. */
function oneKey(only: BytesLike): KeyRange {
  const start = typeof only === 'string' ? Buffer.from(only) : only
  return { start, end: Buffer.concat([start, Buffer.of(0)]) }
}

/** Takes members out of an object by name and type, and refuses unknown members. */
class Reader {
  private readonly left: Map<string, unknown>
  private readonly where: string

  constructor(document: unknown, where: string) {
    this.where = where
    if (typeof document !== 'object' || document === null || Array.isArray(document))
      throw this.wrong('not a JSON object')
    this.left = new Map(Object.entries(document))
  }

  wrong(what: string): NitroError {
    return new NitroError('InvalidArgument', `${this.where}: ${what}`)
  }

  private take(name: string): unknown {
    const value = this.left.get(name)
    this.left.delete(name)
    return value
  }

  list(name: string): readonly unknown[] {
    const value = this.take(name) ?? []
    if (!Array.isArray(value)) throw this.wrong(`"${name}" must be a list`)
    return value as readonly unknown[]
  }

  optionalText(name: string): string | undefined {
    const value = this.take(name)
    if (value === undefined || typeof value === 'string') return value
    throw this.wrong(`"${name}" must be a string`)
  }

  text(name: string): string {
    const value = this.optionalText(name)
    if (value === undefined) throw this.wrong(`"${name}" is missing`)
    return value
  }

  number(name: string): number | undefined {
    const value = this.take(name)
    if (value === undefined) return undefined
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
      throw this.wrong(`"${name}" must be a whole number, 0 or more`)
    }
    return value
  }

  flag(name: string): boolean | undefined {
    const value = this.take(name)
    if (value === undefined || typeof value === 'boolean') return value
    throw this.wrong(`"${name}" must be true or false`)
  }

  private optionalBytes(name: string): BytesLike | undefined {
    const plain = this.optionalText(name)
    const encoded = this.optionalText(`${name}64`)
    if (plain !== undefined && encoded !== undefined) throw this.wrong(`give "${name}" or "${name}64", not both`)
    if (encoded === undefined) return plain
    if (!isBase64(encoded)) {
      throw this.wrong(`"${name}64" is not base64`)
    }
    return new Uint8Array(Buffer.from(encoded, 'base64'))
  }

  bytes(name: string): BytesLike {
    const bytes = this.optionalBytes(name)
    if (bytes === undefined) throw this.wrong(`"${name}" is missing`)
    return bytes
  }

  /** One key, or a range. */
  target(): BytesLike | KeyRange {
    const only = this.optionalBytes('key')
    const prefix = this.optionalBytes('prefix')
    const start = this.optionalBytes('start')
    const end = this.optionalBytes('end')
    const kinds = [only, prefix, start ?? end].filter((one) => one !== undefined).length
    if (kinds !== 1) throw this.wrong('give one of: "key", "prefix", "start" and "end"')
    if (only !== undefined) return only
    if (prefix !== undefined) return { prefix }
    return withoutUndefined({ start, end })
  }

  /** The members that were not taken. */
  rest(): Members {
    return Object.fromEntries(this.left)
  }

  finish(): void {
    const [name] = this.left.keys()
    if (name !== undefined) throw this.wrong(`"${name}" has no meaning here`)
  }

  finished<T>(value: T): T {
    this.finish()
    return value
  }
}
