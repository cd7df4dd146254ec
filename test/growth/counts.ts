/** Counts what a member stores and what a process keeps in memory, without knowing what any of it is for. */
import v8 from 'node:v8'
import { runInNewContext } from 'node:vm'
import { latin1 } from '../../base/index.ts'
import type { Kv } from '../../base/index.ts'
import { MemoryNetwork } from '../../net/index.ts'
import type { Node } from '../../src/node/index.ts'
import { MemoryFiles } from '../../src/disk/index.ts'
import { VirtualTime } from '../net/schedulers.ts'

export type Counts = Record<string, number>

const add = (counts: Counts, name: string, count = 1) => void (counts[name] = (counts[name] ?? 0) + count)

/** These stand for what is outside a process. */
const surroundings = [MemoryNetwork, MemoryFiles, VirtualTime]

/** Each object that fields, maps, sets and arrays lead to, with the class and field that hold it. */
function reachable(roots: readonly object[], leftOut: readonly string[] = []): Map<object, string> {
  const found = new Map<object, string>(roots.map((root) => [root, '']))
  const visit = (value: unknown, name: string) => {
    if (typeof value === 'object' && value !== null && !found.has(value)) found.set(value, name)
  }
  for (const [object, name] of found) {
    if (ArrayBuffer.isView(object)) visit(object.buffer, name)
    if (leftOut.includes(name) || ArrayBuffer.isView(object)) continue
    if (surroundings.some((type) => object instanceof type)) continue
    if (object instanceof Map || object instanceof Set || Array.isArray(object)) {
      for (const pair of object.entries()) for (const item of pair) visit(item, `${name}[]`)
      continue
    }
    const owner = [undefined, Object].includes(object.constructor as never) ? name : object.constructor.name
    for (const [field, { value }] of Object.entries(Object.getOwnPropertyDescriptors(object)))
      visit(value, `${owner}.${field}`)
  }
  return found
}

/** The sizes of all maps, sets and arrays, by `Class.field`. It does not look into the entries of `leftOut`. */
export function tableSizes(roots: readonly object[], leftOut?: readonly string[]): Counts {
  const counts: Counts = {}
  for (const [object, name] of reachable(roots, leftOut)) {
    if (object instanceof Map || object instanceof Set) add(counts, name, object.size)
    else if (Array.isArray(object)) add(counts, name, object.length)
  }
  return counts
}

/** The memory that a member's tables of keys, records and leases really have allocated. Caches are left out. */
export function bufferBytes(node: Node): number {
  const tables = [...reachable([node])].filter(([, name]) => /^(KeyTable|RecordPages|LeaseTable|IdMap)\./.test(name))
  return tables.reduce((sum, [object]) => sum + (object instanceof ArrayBuffer ? object.byteLength : 0), 0)
}

export function collectGarbage(): void {
  v8.setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  v8.setFlagsFromString('--no-expose-gc')
}

/** The objects that survive a garbage collection, even if only closures and promises hold them, less the entries of `leftOut`. */
export function liveObjects(roots: readonly object[], leftOut: readonly string[]): number {
  const entries = reachable(roots).size - reachable(roots, leftOut).size
  return v8.queryObjects(Object, { format: 'count' }) - entries
}

/** A second letter tells users, roles, invites and the like apart. */
const kindOf = (key: string) => /^([atu][a-z]|.)/s.exec(key)![0]

/** The records of a member's database by kind, the reserved keys by their tag, and what quotas count. */
export async function storedCounts(node: Node, database: Kv): Promise<Counts> {
  const counts: Counts = {}
  for await (const page of database.pages()) for (const [key] of page) add(counts, `records ${kindOf(latin1(key))}`)
  for await (const { key } of node.store.entries({ start: '\0\0', end: '\x01' }))
    add(counts, `reserved keys ${latin1(key)[1]}`)
  for (const [name, count] of Object.entries(await node.admin.usage()))
    if (typeof count === 'number') add(counts, `usage ${name}`, count)
  return counts
}

/** Describes each count that has risen by more than `slack`, unless it is within its bound. */
export function risen(before: Counts, after: Counts, bounds: Counts, slack = 0): string[] {
  return Object.entries(after)
    .filter(([name, count]) => count > (bounds[name] ?? (before[name] ?? 0) + slack))
    .map(([name, count]) => `${name}: from ${before[name] ?? 0} to ${count}`)
}
