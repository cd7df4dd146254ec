/** Clients with the option `agree`, in a BFT cluster where one member returns false responses. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fromLatin1, isNitroError, latin1 } from '../../base/index.ts'
import type { Link, Transport } from '../../net/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client, ConnectOptions } from '../../src/client/index.ts'
import { connect as connectPage } from '../../src/client/web.ts'
import { runFoldTask } from '../../src/documents/fold-task.ts'
import { inlineFolding } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']
const endpoints = names.map((name) => `${name}:1`)

/** Wraps a transport so that the responses of the member at `d:1` are falsified. */
function lying(transport: Transport): Transport {
  const lie = (said: string): string => said.replaceAll('truth', 'a lie')
  const wrap = (link: Link): Link =>
    new Proxy(link, {
      get(of, name) {
        if (name === 'start') {
          const start: Link['start'] = (handlers) =>
            of.start({
              frame: (bytes) => handlers.frame(fromLatin1(lie(latin1(bytes)))),
              drain: () => handlers.drain?.(),
              close: (error) => handlers.close(error),
            })
          return start
        }
        const value: unknown = Reflect.get(of, name)
        return typeof value === 'function' ? value.bind(of) : value
      },
    })
  return {
    listen: (address, accept) => transport.listen(address, accept),
    dial: async (address, options) => {
      const link = await transport.dial(address, options)
      return address === 'd:1' ? wrap(link) : link
    },
  }
}

describe('in a cluster of four with a liar', () => {
  const world = new World()
  let nodes: Node[]
  const open = (options: Partial<ConnectOptions> = {}): Promise<Client> => {
    const ports = { ...world.clientPorts, transport: lying(world.network.transport('client')) }
    return connect({ endpoints, agree: true, ports, ...options })
  }
  /** Makes these requests while somebody else writes without a pause. */
  const amidWrites = async (requests: () => Promise<void>): Promise<void> => {
    const state = { isOver: false }
    const write = async (): Promise<void> => {
      for (let at = 0; !state.isOver; at++) await nodes[0]?.store.put('other', `${at}`)
    }
    await Promise.all([write(), requests().finally(() => (state.isOver = true))])
  }
  beforeAll(async () => {
    world.usual = { consensus: 'bft' }
    world.folding = inlineFolding(world.time, () => runFoldTask)
    nodes = await world.form(...names)
  })
  afterAll(async () => {
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  })

  test('documents are read and changed while others write', async () => {
    await using client = await open()
    await amidWrites(async () => {
      const note = await client.store.doc('note')
      await note.change((doc) => doc.text('body').insert(0, 'truth')).anchored()
      await using reader = await open()
      expect((await reader.store.doc('note')).text('body').toString()).toBe('truth')
    })
    await client.store.forgetDoc('note', { timeoutMs: 60_000 })
  })

  test('its own client is deceived', async () => {
    const client = await open({ endpoints: ['d:1'], agree: false })
    await client.store.put('k', 'truth')
    expect((await client.store.get('k'))?.text()).toBe('a lie')
    await client.close()
  })

  test('nobody who asks several members takes a wrong answer, whatever else is written', async () => {
    await amidWrites(async () => {
      for (let round = 0; round < 4; round++) {
        const client = await open()
        const { store } = client
        for (let at = 0; at < 4; at++) {
          await store.put('k', `truth ${at}`)
          expect((await store.get('k'))?.text()).toBe(`truth ${at}`)
          const { previous } = await store.put('k', 'truth again', { prev: true })
          expect(previous?.text()).toBe(`truth ${at}`)
          expect((await store.range({ prefix: 'k' })).entries.map((one) => one.text())).toEqual(['truth again'])
        }
        expect((await store.history('k', { limit: 1 })).versions.map((one) => one.text())).toEqual(['truth again'])
        await client.close()
      }
    })
  })

  test('leases and locks work, and each command happens once', async () => {
    await amidWrites(async () => {
      for (let round = 0; round < 3; round++) {
        const client = await open()
        const lease = await client.leases.grant({ ttlMs: 60_000 })
        expect((await client.leases.timeToLive(lease.id)).remainingMs).toBeGreaterThan(50_000)
        const lock = await client.sync.lock('gate', { label: 'truth' })
        expect((await client.sync.inspect('gate')).holders.map(({ label }) => label)).toEqual(['truth'])
        await lock.unlock()
        const before = (await client.store.get('n'))?.version ?? 0
        for (let at = 0; at < 5; at++) await client.store.put('n', `${at}`)
        expect((await client.store.get('n'))?.version).toBe(before + 5)
        await client.close()
      }
    })
  })

  test('with one honest member left there is no answer, but Unavailable', async () => {
    const client = await open({ timeoutMs: 3_000 })
    await client.store.put('k', 'truth')
    await Promise.all([nodes[0]?.close(), nodes[1]?.close()])
    const error = await client.store.get('k').catch((thrown: unknown) => thrown)
    expect(isNitroError(error, 'Unavailable') && error.message).toContain(
      'no answer that 2 members agree on came in time',
    )
    await client.close()
  })
})

describe('agree is refused', () => {
  const messageOf = (options: ConnectOptions): Promise<unknown> =>
    connect({ agree: true, ...options }).catch((error: { readonly message: string }) => error.message)

  test('without the addresses of four members', async () => {
    expect(await messageOf({ endpoints: endpoints.slice(1) })).toContain('at least 4, not 3')
  })

  test('in web pages', async () => {
    await expect(connectPage({ endpoints, agree: true })).rejects.toThrow('agree does not work in web pages')
  })

  test('by a cluster on Raft, and where too few answer', async () => {
    const world = new World()
    const nodes = await world.form('a', 'b')
    const ports = world.clientPorts
    expect(await messageOf({ endpoints, ports })).toContain('this one runs Raft')
    await nodes[1]?.close()
    // The client dials the members in a random order.
    const [need, ...reasons] = String(await messageOf({ endpoints, ports })).split('; no endpoint can be reached; ')
    expect(need).toBe('agree needs answers of 2 members')
    expect(reasons.toSorted()).toEqual(
      ['b:1', 'c:1', 'd:1'].map((at) => `${at}: Unavailable, cannot reach ${at}: nothing listens there`),
    )
    await nodes[0]?.close()
    world.stop()
  })
})
