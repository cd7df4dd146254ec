import { afterAll, beforeAll, describe } from 'vitest'
import type { Node } from '../../src/node/index.ts'
import type { Client } from '../../src/client/index.ts'
import { leaseSuite } from '../compliance/leases.ts'
import { storeSuite } from '../compliance/store.ts'
import { followerOf, members } from '../support/protocol.ts'
import { World } from './world.ts'

describe('in a cluster', () => {
  const world = new World()
  let nodes: Node[]
  let client: Client
  beforeAll(async () => {
    nodes = await world.form(...members)
    client = await world.connect(...members)
  })
  afterAll(async () => {
    await client.close()
    await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    world.stop()
  })

  describe('the store of a follower', () => {
    storeSuite(async () => {
      const follower = followerOf(nodes)
      await follower.store.deleteRange({ all: true })
      return { store: follower.store, close: () => Promise.resolve() }
    })

    leaseSuite(async () => {
      const { store, leases, session } = followerOf(nodes)
      await store.deleteRange({ all: true })
      return { store, leases, session, pass: (ms) => world.pass(ms) }
    })
  })

  describe('the store of a client', () => {
    storeSuite(async () => {
      await client.store.deleteRange({ all: true })
      return { store: client.store, close: () => Promise.resolve() }
    })

    leaseSuite(async () => {
      const { store, leases, session } = client
      await store.deleteRange({ all: true })
      return { store, leases, session, pass: (ms) => world.pass(ms) }
    })
  })
})
