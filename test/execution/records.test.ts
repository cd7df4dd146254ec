import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { assert, utf8 } from '../../base/index.ts'
import type { KeyId } from '../../execution/keys/key-table.ts'
import { Records, recordKinds } from '../../execution/keys/records.ts'
import type { RecordId } from '../../execution/keys/records.ts'
import { rowBits } from '../../execution/keys/record-pages.ts'
import { anyCapacity } from './capacities.ts'

interface ModelRecord {
  readonly mod: number
  readonly entry: KeyId
  isSealed: boolean
}

const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ kind: fc.constant('put' as const), pick: fc.nat(40) }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('dropOldest' as const), pick: fc.nat(40) }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('settle' as const), pick: fc.nat(40) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('seal' as const), pick: fc.nat(40) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('unseal' as const), pick: fc.nat(40) }) },
)

/** A model of the record table, checked against the real one. */
class Model {
  readonly records: Records
  /** The retained records of each key, newest first. Dropped records that a flush still holds are only in `sealed`. */
  readonly chains = new Map<number, RecordId[]>()
  readonly known = new Map<RecordId, ModelRecord>()
  readonly sealed: RecordId[] = []
  revision = 0

  constructor(capacity: number | undefined) {
    this.records = new Records(undefined, capacity, capacity)
  }

  put(pick: number): void {
    const { records } = this
    const chain = this.chains.get(pick)
    const entry = chain === undefined ? records.keys.add(utf8(`k${pick}`)) : records.key(chain[0] as RecordId)
    const record = chain === undefined ? records.add(entry) : records.succeed(entry, ++this.revision)
    records.keys.setRecord(entry, record)
    const blank = [recordKinds.put, records.lease(record), records.block(record), Number(records.isDropped(record))]
    assert(!blank.some((value) => value !== 0) && !this.known.has(record), 'a new record is blank and nobody else')
    records.setMod(record, ++this.revision)
    records.setHash(record, this.revision, 0, 0, -this.revision)
    this.known.set(record, { mod: this.revision, entry, isSealed: false })
    this.chains.set(pick, [record, ...(chain ?? [])])
  }

  dropOldest(pick: number): void {
    const chain = this.chains.get(pick) ?? []
    if (chain.length < 2) return
    const dropped = chain.pop() as RecordId
    this.records.dropOlder(chain.at(-1) as RecordId)
    if (this.known.get(dropped)?.isSealed !== true) this.known.delete(dropped)
  }

  settle(pick: number): void {
    const chain = this.chains.get(pick)
    if (chain?.length !== 1) return
    const before = chain[0] as RecordId
    const what = this.known.get(before) as ModelRecord
    this.records.settle(before)
    const now = this.records.keys.record(what.entry)
    assert(!what.isSealed || now === before, 'a record that a flush has stays where it is')
    this.known.delete(before)
    this.known.set(now, what)
    this.chains.set(pick, [now])
  }

  seal(pick: number): void {
    const record = this.chains.get(pick)?.[0]
    const what = record === undefined ? undefined : this.known.get(record)
    if (record === undefined || what === undefined || what.isSealed) return
    what.isSealed = true
    this.records.seal(record)
    this.sealed.push(record)
  }

  unseal(pick: number): void {
    const [record] = this.sealed.splice(pick % Math.max(1, this.sealed.length), 1)
    if (record === undefined) return
    const what = this.known.get(record) as ModelRecord
    what.isSealed = false
    assert(this.records.mod(record) === what.mod, 'a record that a flush has is what it was')
    const isKept = [...this.chains.values()].some((chain) => chain.includes(record))
    assert(this.records.isDropped(record) !== isKept, 'a flush knows what is dropped')
    this.records.unseal(record)
    if (!isKept) this.known.delete(record)
  }

  /** Returns the actual and the expected records, each with its key, revision, chain position and hash. */
  compare(): readonly [unknown[], unknown[]] {
    const { records } = this
    const said: unknown[] = []
    const wanted: unknown[] = []
    const sum = new Uint32Array(4)
    let total = 0
    for (const chain of this.chains.values()) {
      for (const [at, record] of chain.entries()) {
        const { mod, entry } = this.known.get(record) as ModelRecord
        const hasHash = records.hasHash(record, Uint32Array.of(mod, 0, 0, -mod))
        const found = records.at(chain[0] as RecordId, mod)
        said.push([
          records.mod(record),
          records.key(record),
          records.isCurrent(record),
          records.older(record),
          hasHash,
          found,
        ])
        wanted.push([mod, entry, at === 0, chain[at + 1] ?? 0, true, record])
        records.sum(record, sum, 1)
        total += mod
      }
    }
    return [
      [...said, ...sum],
      [...wanted, ...Uint32Array.of(total, 0, 0, -total)],
    ]
  }
}

describe('the table of records', () => {
  test('holds what was put in, whatever is dropped, settled and held by a flush', async () => {
    await fc.assert(
      fc.property(anyCapacity, fc.array(step, { maxLength: 400, size: 'max' }), (capacity, steps) => {
        const model = new Model(capacity)
        for (const { kind, pick } of steps) model[kind](pick)
        const [said, wanted] = model.compare()
        expect(said).toEqual(wanted)
      }),
    )
  })

  test('gives up no number while a flush has it, and every one afterwards', () => {
    const records = new Records()
    const entry = records.keys.add(utf8('k'))
    const first = records.add(entry)
    records.keys.setRecord(entry, first)
    records.seal(first)
    records.succeed(entry, 2)
    records.dropOlder(records.keys.record(entry))
    expect(records.isDropped(first)).toBe(true)
    const other = Array.from({ length: 3000 }, () => records.add(records.keys.add(utf8('x'))))
    expect(other).not.toContain(first)
    records.unseal(first)
    expect(records.key(first)).toBe(0)
  })

  test('takes no more rows for a key that is written again and again, nor a page for each of some that rest', () => {
    const records = new Records(undefined, 1024)
    const resting = Array.from({ length: 200 }, (_, at) => records.keys.add(utf8(`rests ${at}`)))
    const busy = records.keys.add(utf8('busy'))
    records.keys.setRecord(busy, records.add(busy))
    let highest = 0
    for (let at = 0; at < 400_000; at++) {
      if (at % 2000 === 0) {
        const entry = resting[at / 2000] as KeyId
        records.keys.setRecord(entry, records.add(entry))
        records.setMod(records.keys.record(entry), at)
        records.settle(records.keys.record(entry))
      }
      const record = records.succeed(busy, at)
      records.dropOlder(record)
      records.defragment(at)
      highest = Math.max(highest, record)
    }
    expect(highest).toBeLessThan(8 << rowBits)
    expect(resting.map((key) => records.mod(records.keys.record(key)))).toEqual(resting.map((_, at) => 2000 * at))
  })
})
