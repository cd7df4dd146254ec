/** What `agree`, `verify` and receipts protect a client from, in a BFT cluster whose member `d` changes its answers. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { fromLatin1, hex, latin1, utf8 } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { verifyReceipt } from '../../../src/proofs/verify-receipt.ts'
import { VerifiedCluster, addresses } from './cluster.ts'

const cluster = new VerifiedCluster()
const falsified = (bytes: Uint8Array) => fromLatin1(latin1(bytes).replaceAll('truth', 'a lie'))

beforeAll(async () => {
  await cluster.form()
  await cluster.node.store.put('k', 'truth')
  cluster.faults.set('d:1', { result: falsified, message: (_, payload) => falsified(payload) })
})
afterAll(() => cluster.stop())

test('an ordinary client of that member is deceived', async () => {
  await using client = await connect({ endpoints: ['d:1'], ports: cluster.ports })
  expect((await client.store.get('k'))?.text()).toBe('a lie')
})

test('a client that asks several members gets the true value, whichever member answers first', async () => {
  await using client = await connect({ endpoints: addresses.toReversed(), agree: true, ports: cluster.ports })
  for (const _ of addresses) expect((await client.store.get('k'))?.text()).toBe('truth')
})

test('a verifying client gets the true value, although it starts at that member', async () => {
  await using client = await cluster.connect()
  expect((await client.store.get('k'))?.text()).toBe('truth')
})

test('a receipt proves a write offline, but not with another value, signature or cluster', async () => {
  const receipts: Uint8Array[] = []
  await using client = await cluster.connect({ onReceipt: (one) => void receipts.push(one) }, { endpoints: ['a:1'] })
  const { revision } = await client.store.put('order', 'truth')
  const [receipt, clusterId] = [receipts.at(-1), hex(cluster.signer.clusterId)]
  expect(verifyReceipt(receipt, { clusterId })).toMatchObject({
    user: 'ada',
    kind: 'write',
    method: 'put',
    args: { key: utf8('order'), value: utf8('truth') },
    result: { revision },
  })
  expect(() => verifyReceipt(falsified(receipt), { clusterId })).toThrow('receipt')
  expect(() => verifyReceipt(receipt.with(receipt.length - 1, receipt.at(-1) ^ 1), { clusterId })).toThrow('receipt')
  expect(() => verifyReceipt(receipt, { clusterId: '00'.repeat(clusterId.length / 2) })).toThrow('receipt')
})
