/** A rejected request gives the caller the same error on every path that it can take. */
import { describe, expect, test } from 'vitest'
import { NitroError, utf8 } from '../../base/index.ts'
import { connect, type Client, type ConnectOptions } from '../../src/client/index.ts'
import { put } from '../../src/store/index.ts'
import { UsersWorld } from './auth/users.ts'

const users = new UsersWorld()
const ada = { user: 'ada', password: 'lovelace' }

function clientOf(name: string, options: Partial<ConnectOptions> = {}): Promise<Client> {
  return connect({ endpoints: [`${name}:1`], followLeader: false, ports: users.world.clientPorts, ...options })
}

async function refusalOf(request: Promise<unknown>): Promise<string> {
  const error = await request.catch((thrown: unknown) => thrown)
  if (!(error instanceof NitroError)) throw new Error(`the request was not refused: ${String(error)}`)
  return `${error.code}: ${error.message}`
}

describe.each(['raft', 'bft'] as const)('on %s, each member and its clients', (consensus) => {
  test('name the limit with its value, and a cause of which the details say nothing', async () => {
    const names = ['a', 'b', 'c', 'd']
    users.world.usual = { consensus, limits: { transactionKeys: 1, valueBytes: 8 } }
    users.nodes = await users.world.form(...names)
    for (const key of ['k1', 'k2']) await users.nodes[0].store.put(key, '')
    for (const [at, node] of users.nodes.entries()) {
      await using client = await clientOf(names[at])
      for (const { store } of [node, client]) {
        expect(await refusalOf(store.deleteRange({ prefix: 'k' }))).toBe(
          'LimitExceeded: too many keys changed by one request: the limit transactionKeys is 1; { atomic: false } deletes them in several revisions',
        )
        expect(await refusalOf(store.put('k', '123456789'))).toBe(
          'ValueTooLarge: the value has 9 bytes; the limit is 8',
        )
        expect(await refusalOf(store.txn().then(put('k', '1'), put('k', '2')).commit())).toBe(
          'InvalidArgument: two operations of a transaction change the same key',
        )
      }
    }
  })
})

describe('a missing permission', () => {
  test('is named with its keys, stream or program, at the leader and at followers', async () => {
    await users.cluster('a', 'b', 'c')
    for (const name of ['a', 'b', 'c']) {
      await using client = await clientOf(name, ada)
      const { programs, store } = client
      const requests = {
        'write the key "größe"': () => store.put('größe', ''),
        'read the key "other"': () => store.get('other'),
        'read the keys with the prefix "ap"': () => store.range({ prefix: 'ap' }),
        'write the range from key "app/" up to key "b"': () => store.deleteRange({ start: 'app/', end: 'b' }),
        'read the range from key "app/" on': () => store.range({ start: 'app/' }),
        'read all keys': () => store.range({}),
        'read the keys with the prefix "w/"': () => store.watch({ prefix: 'w/' })[Symbol.asyncIterator]().next(),
        'write the stream "shop/orders"': () => client.streams.append('shop/orders', [{ value: utf8('1') }]),
        'write the program "bank"': () => programs.call('bank', 'pay', null),
      }
      for (const [what, request] of Object.entries(requests))
        expect(await refusalOf(request())).toBe(`PermissionDenied: ada has no role that may ${what}`)
    }
  })

  test('leaves the details as they are, and names no key that somebody else has attached to a lease', async () => {
    const [node] = await users.cluster('a')
    const { id } = await node.leases.grant({ ttlMs: 60_000 })
    await node.store.put('theirs', '', { lease: id })
    await using client = await clientOf('a', ada)
    const error = await client.store.put('app/mine', '', { lease: id }).catch((thrown) => thrown)
    expect(error.message).toBe(`ada has no role that may write all keys of lease ${id}`)
    expect(error.details).toEqual({ user: 'ada', access: 'write', key: utf8('theirs') })
  })

  test.each([
    ['control characters', utf8('a\u001b[2J\n\u202e"'), String.raw`"a\u001b[2J\n\u202e\""`],
    ['bytes that are no text', Uint8Array.of(0xff, 0x9b), '0xff9b'],
    ['4,000 bytes', utf8('😀'.repeat(1000)), `"${'😀'.repeat(100)}..."`],
  ])('shows a key of %s as harmless text', async (_, key, shown) => {
    await users.cluster('a')
    await using client = await clientOf('a', ada)
    expect(await refusalOf(client.store.put(key, ''))).toBe(
      `PermissionDenied: ada has no role that may write the key ${shown}`,
    )
  })
})

test('BFT names the feature that it lacks, also to a client that compares the answers of members', async () => {
  users.world.usual = { consensus: 'bft' }
  users.nodes = await users.world.form('a', 'b', 'c', 'd')
  await using client = await clientOf('a')
  await using comparing = await clientOf('a', { endpoints: ['a:1', 'b:1', 'c:1', 'd:1'], agree: true })
  const lacks = 'ProtocolMismatch: a cluster that runs BFT has no'
  for (const { trust } of [users.nodes[0], client, comparing]) {
    expect(await refusalOf(trust.invite({}))).toMatch(`${lacks} invites for machines, because`)
  }
})

test('a document that is opened a moment before its flag is on waits for it', async () => {
  const { world } = users
  const peers = { a: 'a:1', b: 'b:1', c: 'c:1' }
  world.usual = { flagsUpTo: 3 }
  for (const node of await world.form('a', 'b', 'c')) await node.close()
  world.usual = {}
  users.nodes = await Promise.all(['a', 'b'].map((name) => world.open(name, { peers })))
  await users.nodes[0].ready()
  await using client = await clientOf('a')
  const opened = Promise.allSettled([client, users.nodes[0]].map(({ store }) => store.doc('notes')))
  await world.pass(1_000)
  users.nodes.push(await world.open('c', { peers }))
  expect(await opened).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }])
})
