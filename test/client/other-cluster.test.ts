/** A client outlives its cluster, and finds another one at the same address. */
import { expect, test } from 'vitest'
import { emptyBytes } from '../../base/index.ts'
import { TestCluster } from '../support/test-cluster.ts'

const otherId = new Uint8Array(16).fill(2)

const pass = (cluster: TestCluster, ms: number) =>
  cluster.time.until(new Promise<void>((resolve) => cluster.time.after(ms, resolve)))
const outcomeOf = (cluster: TestCluster, request: Promise<unknown>) =>
  cluster.time.until(request.catch((error: unknown) => error))

/** Starts another node in place of `a`, and gives clients time to dial it. */
async function replace(cluster: TestCluster, clusterId?: Uint8Array) {
  await cluster.time.until(cluster.node('a').close())
  const node = await cluster.add('a', { clusterId })
  await pass(cluster, 3_000)
  return node
}

test('requests and watches fail with WrongCluster, and requests work again when the own cluster is back', async () => {
  const cluster = new TestCluster()
  await cluster.add('a')
  const client = await cluster.client()
  await replace(cluster, otherId)
  const refusal = { code: 'WrongCluster', executed: 'no' }
  expect(await outcomeOf(cluster, client.store.put('k', 'v'))).toMatchObject(refusal)
  expect(await outcomeOf(cluster, client.store.get('k'))).toMatchObject(refusal)
  const events = client.store.watch({ key: 'k' })[Symbol.asyncIterator]()
  expect(await outcomeOf(cluster, events.next())).toMatchObject(refusal)
  await replace(cluster)
  expect(await outcomeOf(cluster, client.store.put('k', 'v'))).toHaveProperty('revision')
  await cluster.time.until(client.close())
})

test('a node that belongs to no cluster yet gets no request of a client that knows its cluster', async () => {
  const cluster = new TestCluster()
  await cluster.add('a')
  const client = await cluster.client()
  const founder = await replace(cluster, emptyBytes)
  expect(await outcomeOf(cluster, client.store.put('k', 'v'))).toMatchObject({ code: 'Timeout', executed: 'no' })
  expect(founder.frames).toEqual([])
  await cluster.time.until(client.close())
})

test('a client that connected before its cluster formed still learns which cluster that is', async () => {
  const cluster = new TestCluster()
  const hello = { clusterId: emptyBytes }
  const founder = await cluster.add('a', { hello })
  const client = await cluster.client()
  hello.clusterId = new Uint8Array(16).fill(1)
  founder.hint('a:1')
  await pass(cluster, 100)
  expect(await outcomeOf(cluster, client.store.put('k', 'v'))).toHaveProperty('revision')
  await replace(cluster, otherId)
  expect(await outcomeOf(cluster, client.store.put('k', 'v'))).toMatchObject({ code: 'WrongCluster' })
  await cluster.time.until(client.close())
})

test('a request waits as long as another endpoint may still lead to the own cluster', async () => {
  const cluster = new TestCluster()
  await cluster.add('a')
  const client = await cluster.client({ endpoints: ['a:1', 'b:1'] })
  await replace(cluster, otherId)
  cluster.time.after(2_000, () => void cluster.add('b'))
  expect(await outcomeOf(cluster, client.store.put('k', 'v'))).toHaveProperty('revision')
  await cluster.time.until(client.close())
})
