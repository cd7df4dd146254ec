/** A leased read may skip an entry only if that entry leaves its key as it is. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { encodeAddArgs, encodeLeaseRevokeArgs } from '../../execution/codec.ts'
import { EntryBuilder } from '../../execution/format/entry.ts'
import {
  encodeLeaseGrantArgs,
  encodeRemoveArgs,
  encodeTxnArgs,
  encodeWriteArgs,
  writesOf,
} from '../../execution/index.ts'
import { MachineHarness, call, del, put } from './harness.ts'

const names = ['a', 'b', 'c', 'd']
const key = fc.constantFrom(...names).map(utf8)
const lease = fc.integer({ min: 1, max: 2 })
const range = fc.oneof(
  { weight: 4, arbitrary: fc.record({ start: key }) },
  fc.record({ start: key, end: key }),
  fc.record({ start: key, fromKey: fc.constant(true) }),
)
const write = fc
  .tuple(key, fc.constantFrom({}, { lease: 1 }, { lease: 2 }, { ttlMs: 2_000 }))
  .map(([name, expiry]) => ({ kind: 'put', key: name, value: utf8('1'), lease: 0, ...expiry }))
const removal = range.map((keys) => ({ kind: 'delete', range: keys, prevKv: false }))
const txnOf = (operation) =>
  fc.record({
    conditions: key.map((start) => [{ target: 'exists', range: { start }, exists: true }]),
    success: fc.array(operation, { maxLength: 1 }),
    failure: fc.array(operation, { maxLength: 1 }),
  })
const txn = txnOf(
  fc.oneof(
    write,
    removal,
    txnOf(write).map((inner) => ({ kind: 'txn', txn: inner })),
  ),
)
const command = fc.oneof(
  key.map((name) => put(name, '1')),
  range.map((keys) => del(keys)),
  { weight: 3, arbitrary: write.map((op) => call('kv', 'write', encodeWriteArgs(op))) },
  key.map((name) => call('kv', 'write', encodeAddArgs({ key: name, by: 1, ttlMs: 2_000 }))),
  removal.map((op) => call('kv', 'remove', encodeRemoveArgs(op))),
  { weight: 2, arbitrary: txn.map((one) => call('kv', 'txn', encodeTxnArgs(one))) },
  lease.map((id) => call('lease', 'grant', encodeLeaseGrantArgs(id, 3_000))),
  lease.map((id) => call('lease', 'revoke', encodeLeaseRevokeArgs(id))),
)

function entryOf(commands, logTime = 0) {
  const builder = new EntryBuilder()
  for (const one of commands) builder.add(one)
  return builder.finish(logTime, logTime)
}

test('a key that an entry does not name, and whose lease outlasts it, is the same after that entry', async () => {
  const step = fc.tuple(fc.array(command, { maxLength: 2 }), fc.integer({ min: 0, max: 1_500 }))
  const counts = { untouched: 0, changed: 0 }
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 40 }), (steps) => {
      const harness = new MachineHarness()
      for (const [commands, afterMs] of steps) {
        const { machine } = harness
        const entry = entryOf(commands, machine.logTime + afterMs)
        const writes = writesOf(entry)
        const untouched = names.filter(
          (name) => writes?.keys.has(name) === false && machine.outlasts(utf8(name), writes.logTime),
        )
        const before = structuredClone(untouched.map((name) => harness.getRecord(name)))
        const { revision } = machine
        harness.applyEntry(entry)
        expect(structuredClone(untouched.map((name) => harness.getRecord(name)))).toEqual(before)
        counts.untouched += before.filter(Boolean).length
        counts.changed += machine.revision - revision
      }
    }),
    { numRuns: 40 },
  )
  expect(Math.min(counts.untouched, counts.changed)).toBeGreaterThan(300)
})

test('an entry that is damaged, or has a malformed command, may change anything', () => {
  const entry = entryOf([put('a', '1')])
  expect(writesOf(entry)?.keys).toEqual(new Set(['a']))
  expect(writesOf(entry.with(entry.length - 2, 98))).toBeUndefined()
  expect(writesOf(entryOf([put('a', '1'), call('kv', 'txn', Uint8Array.of(255))]))).toBeUndefined()
})

test("the store's own keys never count as lasting", () => {
  expect(new MachineHarness().machine.outlasts(utf8('\0own'), 0)).toBe(false)
})
