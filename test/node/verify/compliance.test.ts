/** With the option `verify`, the rest of the API stays as it is. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { hex, utf8 } from '../../../base/index.ts'
import { decodeCommand } from '../../../execution/codec.ts'
import type { Client, ReceiptedRequest } from '../../../src/client/index.ts'
import { connect as connectPage } from '../../../src/client/web.ts'
import { verification as portable } from '../../../src/client/verify/web.ts'
import { inThreadSharing } from '../../../src/draws/in-thread.ts'
import { verifyReceipt } from '../../../src/proofs/verify-receipt.ts'
import { leaseGraceMs } from '../../../src/replica/index.ts'
import { get } from '../../../src/store/index.ts'
import { leaseSuite } from '../../compliance/leases.ts'
import { storeSuite } from '../../compliance/store.ts'
import { syncSuite } from '../../compliance/sync.ts'
import { counterModule } from '../../support/wasm.ts'
import { VerifiedCluster, failure } from './cluster.ts'

const cluster = new VerifiedCluster()
const pass = (ms: number): Promise<void> => cluster.world.pass(ms)
let client: Client
let other: Client

beforeAll(async () => {
  cluster.world.sharing = inThreadSharing
  await cluster.form()
  client = await cluster.connect()
  other = await cluster.connect({}, { endpoints: ['a:1'] })
})
afterAll(async () => {
  await Promise.all([client.close(), other.close()])
  await cluster.stop()
})

describe('the store and the leases of a verifying client', () => {
  storeSuite(async () => {
    await client.store.deleteRange({ all: true })
    return { store: client.store, close: () => Promise.resolve() }
  })
  leaseSuite(async () => {
    const { store, leases, session } = client
    await store.deleteRange({ all: true })
    return { store, leases, session, pass }
  })
})

describe('the locks of two verifying clients', () => {
  syncSuite(() => {
    const { sync, store, session, leases } = client
    return {
      sync,
      other: other.sync,
      store,
      session,
      revoke: (lease) => leases.revoke(lease),
      pass,
      graceMs: leaseGraceMs,
    }
  })
})

describe('a verifying client', () => {
  test('sends the commands and reads of a turn in one frame', async () => {
    await client.store.put('warm', 'up')
    cluster.reset()
    await Promise.all([client.store.put('a', '1'), client.store.put('b', '2'), client.store.get('a')])
    const methods = cluster.sent.map(({ commands }) => commands.map((one) => decodeCommand(one).method))
    expect(methods).toContainEqual(expect.arrayContaining(['put', 'put', 'query']))
  })

  test('gets the receipts of a write, a refusal and a read, which are accepted offline', async () => {
    const seen: [Uint8Array, ReceiptedRequest][] = []
    await using own = await cluster.connect({ onReceipt: (...given) => seen.push(given) })
    const { signal } = new AbortController()
    await own.store.put('kept', 'v', { signal })
    await failure(own.leases.revoke(4711))
    await own.store.get('kept')
    expect(seen.map(([, { kind, program, method }]) => `${kind} ${program}.${method}`)).toEqual([
      'write kv.put',
      'write lease.revoke',
      'read kv.get',
    ])
    expect(seen.map(([, request]) => request.signal)).toEqual([signal, undefined, undefined])
    const clusterId = hex(cluster.signer.clusterId as Uint8Array)
    for (const [receipt, { kind }] of seen)
      expect(verifyReceipt(receipt, { clusterId, allowRefusal: true })).toMatchObject({ user: 'ada', kind })
  })

  test('reads more than the answers of one frame and one session may hold', async () => {
    const value = new Uint8Array(400_000).fill(7)
    await client.store.put('large', value)
    const reads = Array.from({ length: 6 }, () => client.store.get('large'))
    const writes = Array.from({ length: 24 }, () => client.store.txn().then(get('large')).commit())
    for (const entry of await Promise.all(reads)) expect(entry?.value.length).toBe(value.length)
    expect((await Promise.all(writes)).every(({ succeeded }) => succeeded)).toBe(true)
  })

  test('reads a range page by page', async () => {
    // A page has 1,000 records.
    const written = Array.from({ length: 2001 }, (_, at) => `page/${String(at).padStart(4, '0')}`)
    await Promise.all(written.map((key) => client.store.put(key, 'v')))
    const reads: string[] = []
    await using own = await cluster.connect({ onReceipt: (_, { program }) => reads.push(program) })
    const keys = []
    for await (const entry of own.store.entries({ prefix: 'page/' })) keys.push(entry.keyText())
    expect(keys).toEqual(written)
    expect(reads).toEqual(['kv', 'kv', 'kv'])
  })

  test('completes more commands at once than a session has numbers, each exactly once', async () => {
    await Promise.all(Array.from({ length: 1500 }, () => client.store.put('counted', 'v')))
    expect((await client.store.get('counted'))?.version).toBe(1500)
  })

  test('waits for the events of a stream, and returns an empty page when the time is up', async () => {
    await other.streams.append('app/events', [{ value: 'first' }])
    const beganMs = cluster.world.time.monotonicMs()
    expect((await client.streams.read('app/events', { from: 2, waitMs: 3_000 })).events).toEqual([])
    expect(cluster.world.time.monotonicMs() - beganMs).toBeGreaterThanOrEqual(2_990)
    const reading = client.streams.read('app/events', { from: 2, waitMs: 30_000 })
    await pass(300)
    await other.streams.append('app/events', [{ value: 'second' }])
    const appendedMs = cluster.world.time.monotonicMs()
    expect((await reading).events.map(({ value }) => new Uint8Array(value))).toEqual([utf8('second')])
    expect(cluster.world.time.monotonicMs() - appendedMs).toBeLessThan(1_000)
  })

  test('draws the value and gets the key that the members have', async () => {
    const options = { timeoutMs: 120_000 }
    expect(await client.draws.draw('lot', options)).toEqual(await cluster.node.draws.draw('lot', options))
    expect(await client.draws.key(options)).toBe(await cluster.node.draws.key(options))
  })

  test('validates a module by itself, and deploys it', async () => {
    const options = { timeoutMs: 100_000_000 }
    cluster.reset()
    const refusal = await failure(client.admin.deployProgram('counter', utf8('no module'), options))
    expect(refusal).toMatchObject({ code: 'InvalidModule', executed: 'no' })
    expect(cluster.sent.flatMap(({ commands }) => commands.map((one) => decodeCommand(one).method))).not.toContain(
      'deploy',
    )
    const facts = await cluster.node.admin.checkProgram('counter', counterModule())
    expect(await client.admin.checkProgram('counter', counterModule(), options)).toEqual(facts)
    expect(await client.admin.deployProgram('counter', counterModule(), options)).toMatchObject({
      ...facts,
      version: 1,
    })
  })

  test('refuses a command that members would refuse with its whole frame', async () => {
    const refused = failure(client.engine.command('system', 'activate', new Uint8Array()))
    await client.store.put('beside', 'it')
    expect(await refused).toMatchObject({ code: 'InvalidArgument', executed: 'no' })
  })

  test('works in a web page, which checks receipts without Node', async () => {
    const ports = { ...cluster.ports, verification: portable }
    await using page = await connectPage({ endpoints: ['d:1'], verify: { signer: cluster.signer }, ports })
    await page.store.put('page', 'v')
    expect((await page.store.get('page'))?.text()).toBe('v')
    expect(await failure(page.admin.deployProgram('counter', counterModule()))).toMatchObject({
      code: 'InvalidArgument',
    })
  })
})
