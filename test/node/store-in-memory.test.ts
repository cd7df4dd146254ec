/** The compliance suites for stores and leases, on a node in memory. */
import { afterAll, beforeAll, describe } from 'vitest'
import { openNode } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { leaseSuite } from '../compliance/leases.ts'
import { storeSuite } from '../compliance/store.ts'
import { consensus } from '../support/protocol.ts'
import { World } from './world.ts'

describe('the store of a node in memory', () => {
  const world = new World()
  let node: Node
  beforeAll(async () => {
    const { time } = world
    node = await openNode({ consensus, sizes: { logSegmentBytes: 1 << 20 }, ports: { clock: time, scheduler: time } })
    await node.ready()
  })
  afterAll(async () => {
    await node.close()
    world.stop()
  })

  storeSuite(async () => {
    await node.store.deleteRange({ all: true })
    return { store: node.store, close: () => Promise.resolve() }
  })

  leaseSuite(async () => {
    await node.store.deleteRange({ all: true })
    const { store, leases, session } = node
    return { store, leases, session, pass: (ms) => world.pass(ms) }
  })
})
