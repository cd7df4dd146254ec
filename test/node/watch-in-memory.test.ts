/** The compliance suite for watches, on a node in memory. */
import { afterAll, beforeAll, describe } from 'vitest'
import { openNode } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { noteProgram, watchSuite } from '../compliance/watch.ts'
import { consensus } from '../support/protocol.ts'
import { World } from './world.ts'

const programs = [noteProgram]

describe('watches of a node in memory', () => {
  const world = new World()
  let node: Node
  beforeAll(async () => {
    const { time } = world
    node = await openNode({
      consensus,
      programs,
      sizes: { logSegmentBytes: 1 << 20 },
      ports: { clock: time, scheduler: time },
    })
    await node.ready()
  })
  afterAll(async () => {
    await node.close()
    world.stop()
  })

  watchSuite(async () => {
    await node.store.deleteRange({ all: true })
    const { store, engine, programs } = node
    return { store, engine, programs, close: () => Promise.resolve() }
  })
})
