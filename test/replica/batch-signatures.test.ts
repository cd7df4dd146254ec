import { expect, test } from 'vitest'
import { concatBytes } from '../../base/index.ts'
import { EntryBuilder, maxEntryBytes, signatureOfEntry, signedEntry, stampEntry } from '../../execution/index.ts'
import { BatchSignatures } from '../../src/replica/simplex/batch-signatures.ts'
import { Batches, makeBatch, readBatch } from '../../src/replica/simplex/batches.ts'
import { UnpaidBatches } from '../../src/replica/simplex/unpaid-batches.ts'
import { nodeCrypto, nodeKeys } from '../../src/disk/index.ts'

const pairs = [1, 2].map((id) => nodeKeys.pair(new Uint8Array(32).fill(id)))

const member = (selfId, { isOn = true, hasState = true, cluster = 1 } = {}) =>
  new BatchSignatures({
    crypto: nodeCrypto,
    memberStatus: { selfId, machine: hasState ? { activation: { flagOn: () => isOn } } : undefined },
    epochs: () => ({ clusterId: new Uint8Array(32).fill(cluster), keysOf: (id) => pairs[id - 1]?.publicKeys }),
    sign: (text) => pairs[(selfId - 1) % 2].sign(text),
    verify: (...args) => nodeKeys.verify(...args),
  })

function entryOf(...lengths) {
  const builder = new EntryBuilder()
  for (const length of lengths) builder.add(new Uint8Array(length))
  return builder.finish(0, 0)
}

const batchOf = (maker, entry = entryOf(5), salt = 0) => makeBatch(entry, 30, salt, 1, nodeCrypto, maker.signed)
const poolWith = (rules) => new Batches(nodeCrypto, () => 'yes', { now: () => 0, ...rules })

test('a signature covers cluster, head, maker and commands, and survives the times of a block', () => {
  const { bytes, entry } = batchOf(member(1))
  const head = bytes.subarray(0, 16)
  const verdictOn = (...parts) => member(2).check(readBatch(concatBytes(parts), 1, nodeCrypto))
  expect(verdictOn(head, stampEntry(stampEntry(entry, 5, 6), 0, 0))).toBe('yes')
  expect(verdictOn(batchOf(member(1, { cluster: 2 })).bytes)).toBe('never')
  expect(verdictOn(head.with(0, 31), entry)).toBe('never')
  expect(verdictOn(head, signedEntry(entry, 2, signatureOfEntry(entry)))).toBe('never')
  expect(verdictOn(head, signedEntry(entryOf(6), 1, signatureOfEntry(entry)))).toBe('never')
})

test('a voter that lags waits for the flag or the epoch, and one without a state goes on', () => {
  expect(member(2, { isOn: false }).check(batchOf(member(1)))).toBe('wait')
  expect(member(2).check(batchOf(member(3)))).toBe('wait')
  expect(member(2, { hasState: false }).check(batchOf(member(1)))).toBe('yes')
})

test('a member that lags behind the flag does not sign, and its batch is still ordered', () => {
  const batch = batchOf(member(1, { isOn: false }))
  expect([batch.maker, member(2).check(batch)]).toEqual([undefined, 'yes'])
})

test('a full entry has room for its signature', () => {
  const { bytes } = batchOf(member(1), entryOf(maxEntryBytes - 13, 5))
  expect(poolWith({ checkMaker: member(2).check }).receive(bytes, 1)).toBe(true)
})

test('a peer without fuel can send 1 MiB a second, and whatever a block names', () => {
  let left = 1
  const machine = { logTime: 0, buckets: { rate: 1, limitsAll: true, leftOf: () => left } }
  const pool = poolWith({ takesUnasked: new UnpaidBatches({ machine }, { monotonicMs: () => 0 }, () => 0).takes })
  const batches = [0, 1, 2, 3].map((salt) => batchOf(member(1), entryOf(1 << 20), salt))
  expect(batches.slice(0, 2).map(({ bytes }) => pool.receive(bytes, 1))).toEqual([true, true])
  left = 0
  expect(batches.slice(2).map(({ bytes }) => pool.receive(bytes, 1))).toEqual([true, false])
  pool.judge({ view: 1, batches: [batches[3].id] }, new Set())
  expect(pool.receive(batches[3].bytes, 1)).toBe(true)
})
