/** Writes snapshots in etcd's format, with very few records in each page. `npm run e2e -- moving` has those of etcd itself. */
import { createHash } from 'node:crypto'
import protobuf from 'protobufjs/light.js'
import { replaceFile } from '../../../base/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { fnv1a } from '../../../src/disk/etcd/bolt.ts'
import { withoutClock } from '../../support/restoring.ts'

export const pageBytes = 512
const capacity = 3

/** A protobuf message with the fields 1, 2, 3 and so on. An array is a repeated field. */
export function message(...fields) {
  const writer = protobuf.Writer.create()
  for (const [at, values] of fields.entries()) {
    for (const value of [values].flat()) {
      if (['number', 'bigint'].includes(typeof value)) writer.uint32((at + 1) << 3).int64(String(value))
      else writer.uint32(((at + 1) << 3) | 2).bytes(Buffer.from(value))
    }
  }
  return Buffer.from(writer.finish())
}

export const revision = (number) => Buffer.from(`${number.toString(16).padStart(16, '0')}5f${'0'.repeat(16)}`, 'hex')

export const put = (mod, key, value, { create = mod, version = 1, lease = 0n } = {}) => [
  revision(mod),
  message(key, create, mod, version, value, lease),
]

export const deletion = (mod, key) => [Buffer.concat([revision(mod), Buffer.from('t')]), message(key)]

export const lease = (id, seconds, remaining = 0) => [String(id), message(id, seconds, remaining)]

const words = (...numbers) => Buffer.from(Uint32Array.from(numbers).buffer)

/** `items` are keys with values for a leaf, and keys with page numbers for a branch. */
function page(id, items, isLeaf) {
  const contents = items.map(([key, value]) => (isLeaf ? Buffer.concat([key, value]) : key))
  const elements = items.map(([key, value], at) => {
    const offset = 16 * (items.length - at) + Buffer.concat(contents.slice(0, at)).length
    return isLeaf ? words(0, offset, key.length, value.length) : words(offset, key.length, value, 0)
  })
  const body = Buffer.concat([...elements, ...contents])
  const count = Math.ceil((16 + body.length) / pageBytes)
  return Buffer.concat([words(id, 0, (isLeaf ? 2 : 1) | (items.length << 16), count - 1), body], count * pageBytes)
}

/** The database without a checksum, from lists of records by the names of their buckets. */
export function database(buckets) {
  const pages = []
  let next = 2
  const tree = (items, isLeaf = true) => {
    const children = []
    for (let at = 0; at < items.length; at += capacity) {
      children.push([items[at][0], next])
      pages.push(page(next, items.slice(at, at + capacity), isLeaf))
      next += pages.at(-1).length / pageBytes
    }
    return children.length === 1 ? children[0][1] : tree(children, false)
  }
  const sorted = (records) =>
    records.map((pair) => pair.map((one) => Buffer.from(one))).sort(([a], [b]) => a.compare(b))
  const bucket = (records) =>
    records.length < capacity
      ? Buffer.concat([words(0, 0, 0, 0), page(0, records, true)])
      : words(tree(records), 0, 0, 0)
  const root = tree(sorted(Object.entries(buckets).map(([name, records]) => [name, bucket(sorted(records))])))
  // Only the newer meta page has the root.
  const metas = [0, root].map((top, id) => {
    const fields = words(0xed0cdaed, 2, pageBytes, 0, top, 0, 0, 0, 0, 0, next, 0, id, 0)
    return Buffer.concat([words(id, 0, 4, 0), fields, Buffer.from(BigUint64Array.of(fnv1a(fields)).buffer)], pageBytes)
  })
  return Buffer.concat([...metas, ...pages])
}

export function snapshot(buckets) {
  const bytes = database({ key: [], ...buckets })
  return Buffer.concat([bytes, createHash('sha256').update(bytes).digest()])
}

/** Restores a file of these bytes into the directory `data`. */
export async function restore(files, bytes, options = {}) {
  await files.makeDirectory('backups')
  await replaceFile(files, 'backups', 'etcd.db', bytes)
  return restoreSnapshot({
    ...withoutClock,
    file: 'backups/etcd.db',
    dataDir: 'data',
    name: 'node',
    listen: 'local:0',
    files,
    ...options,
  })
}
