/** How a verifying client finds the members, follows their changes, and refuses clusters that cannot serve it. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { fromLatin1, hex, latin1 } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { decodeReply, encodeReply, frameKinds } from '../../../src/wire/index.ts'
import { signerFor } from '../../support/signers.ts'
import { change } from '../signed-members.ts'
import { VerifiedCluster, addresses, failure, names } from './cluster.ts'
import type { Fault, SentFrame } from './cluster.ts'

let cluster: VerifiedCluster

beforeEach(() => {
  cluster = new VerifiedCluster()
})
afterEach(() => cluster.stop())

/** A member that changes the history that it sends. */
function sending(changed: (proof: Uint8Array) => Uint8Array): Fault {
  return {
    message(kind, payload) {
      const reply = kind === frameKinds.reply ? decodeReply(payload) : undefined
      const { proof } = Object(reply?.ok === true && reply.value)
      return proof === undefined ? payload : encodeReply({ ...reply, value: { proof: changed(new Uint8Array(proof)) } })
    },
  }
}

async function replace(leaving: string, joining: string): Promise<void> {
  const { node, nodes, world } = cluster
  const added = await world.open(joining, { join: ['b:1', 'c:1'] })
  nodes.push(added)
  await change(node, { joining: [added] })
  await added.ready()
  await change(node, { leaving: [leaving] })
  await (nodes[names.indexOf(leaving)] as Node).stopped
}

describe('in a cluster of four', () => {
  beforeEach(() => cluster.form())

  test('a client follows the replacement of its only endpoint, and stores the epoch and the addresses', async () => {
    const stored = []
    const remember = async (known): Promise<void> => void stored.push(known)
    await using client = await cluster.connect(
      { signer: { ...cluster.signer, epoch: 0, remember } },
      { endpoints: addresses },
    )
    await using lone = await cluster.connect()
    await replace('d', 'e')
    await Promise.all([client.store.put('k', 'v'), lone.store.put('k', 'v')])
    expect((await lone.store.get('k'))?.version).toBe(2)
    expect(stored.at(-1).epoch).toBe(2)
    expect(stored.at(-1).endpoints.toSorted()).toEqual(['a:1', 'b:1', 'c:1', 'e:1'])
    cluster.cutOff(['a:1', 'b:1', 'c:1'])
    await lone.store.put('k', 'through e')
    expect(cluster.sent.at(-1)?.address).toBe('e:1')
  })

  test('a client that is sent an old history learns the newer epochs from the others before it trusts any', async () => {
    let old: Uint8Array | undefined
    cluster.faults.set(
      'd:1',
      sending((proof) => (old ??= proof)),
    )
    await (await cluster.connect()).close()
    await replace('a', 'e')
    const stored = []
    const remember = async ({ epoch }): Promise<void> => void stored.push(epoch)
    await using _ = await cluster.connect({ signer: { ...cluster.signer, remember } })
    expect(stored).toEqual([2])
  })

  test('a client refuses a true receipt of an epoch that is over', async () => {
    const receipts = []
    await using client = await cluster.connect(
      { onReceipt: (receipt) => receipts.push(receipt) },
      { endpoints: ['d:1'] },
    )
    await client.store.put('warm', 'up')
    let held: { frame: SentFrame; result: Uint8Array } | undefined
    for (const address of [...addresses, 'e:1']) cluster.faults.set(address, { frame: () => false })
    cluster.faults.set('d:1', {
      frame: () => held === undefined,
      result: (result) => void (held = { frame: cluster.sent.at(-1) as SentFrame, result }),
    })
    receipts.length = 0
    const put = client.store.put('k', 'v', { timeoutMs: 120_000 })
    await cluster.world.until(() => held !== undefined)
    await replace('a', 'e')
    await cluster.world.until(() => cluster.dialed.has('e:1'))
    cluster.faults.set('d:1', { frame: (frame) => Boolean(frame.answer(held?.result as Uint8Array)) })
    cluster.sent.length = 0
    await cluster.world.until(() => cluster.sent.some(({ address }) => address === 'd:1'))
    await cluster.world.pass(100)
    expect(receipts).toEqual([])
    cluster.faults.clear()
    await put
    expect((await client.store.get('k'))?.version).toBe(1)
  })

  test('a client does not go back behind the epoch that it has stored or was given', async () => {
    for (const verify of [{ minEpoch: 1 }, { signer: { ...cluster.signer, epoch: 1 } }]) {
      const error = await failure(cluster.connect(verify))
      expect(error).toMatchObject({ code: 'Unavailable', message: expect.stringContaining('epoch 1 is required') })
    }
    expect(cluster.sent).toEqual([])
  })

  test('a client finds the members although one endpoint names false addresses, or sends rubbish', async () => {
    const misdirect = (proof: Uint8Array): Uint8Array => fromLatin1(latin1(proof).replaceAll(/[abc]:1/g, 'x:1'))
    for (const changed of [misdirect, (proof: Uint8Array) => proof.subarray(0, 40)]) {
      cluster.reset()
      cluster.faults.set('d:1', { ...sending(changed), frame: () => false })
      cluster.faults.set('c:1', { frame: () => false })
      await using client = await cluster.connect({}, { endpoints: ['d:1', 'c:1'], connectTimeoutMs: 10_000 })
      await client.store.put('k', 'v')
      expect(['a:1', 'b:1']).toContain(cluster.sent.at(-1)?.address)
    }
  })

  test('a member that never sends its history does not keep a client from connecting', async () => {
    cluster.faults.set('a:1', { message: (kind, payload) => (kind === frameKinds.reply ? undefined : payload) })
    await using client = await cluster.connect()
    await client.store.put('k', 'v')
    expect((await client.store.get('k'))?.text()).toBe('v')
  })

  test('the cluster id comes from the signer or the option, and never from a member', async () => {
    const clusterId = hex(cluster.signer.clusterId as Uint8Array)
    const signer = signerFor('ada')
    await (await cluster.connect({ signer, clusterId })).close()
    const unknown = await failure(cluster.connect({ signer }))
    expect(unknown).toMatchObject({ code: 'InvalidArgument', message: expect.stringContaining('clusterId') })
    const another = 'ab'.repeat(32)
    expect(await failure(cluster.connect({ clusterId: another }))).toMatchObject({ code: 'WrongCluster' })
    expect(await failure(cluster.connect({ signer, clusterId: another }))).toMatchObject({
      code: 'WrongCluster',
      message: expect.stringContaining('login --renew --cluster ID'),
    })
  })

  test('a history of another cluster is refused, even behind a hello with the right id', async () => {
    const another = 'ab'.repeat(32)
    const [ours, theirs] = [latin1(cluster.signer.clusterId as Uint8Array), '\xab'.repeat(32)]
    cluster.faults.set('d:1', {
      message: (kind, bytes) => (kind === frameKinds.reply ? bytes : fromLatin1(latin1(bytes).replace(ours, theirs))),
      hello: (bytes) => fromLatin1(latin1(bytes).replace(theirs, ours)),
    })
    const error = await failure(cluster.connect({ signer: signerFor('ada'), clusterId: another }))
    expect(error).toMatchObject({ code: 'Unavailable', message: expect.stringContaining('that of another cluster') })
  })
})

describe('connect fails at once and says why', () => {
  test('on Raft, with and without a cluster id', async () => {
    cluster.world.usual = { consensus: 'raft' }
    cluster.nodes = await cluster.world.form('a')
    const { clusterId } = await (cluster.nodes[0] as Node).admin.status()
    for (const given of [{ clusterId }, {}]) {
      const verify = { signer: signerFor('ada'), ...given }
      const error = await failure(connect({ endpoints: ['a:1'], verify, ports: cluster.ports }))
      expect(error).toMatchObject({ code: 'ProtocolMismatch', message: expect.stringContaining('Raft') })
    }
  })
})
