/** Adds a part to the list, and to nothing else. */
import { expect, onTestFinished, test } from 'vitest'
import { memberFrames, text, utf8 } from '../../base/index.ts'
import { independentParts } from '../../src/replica/group/parts.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

const greetingFrame = 63

function addPart(make) {
  independentParts.push(make)
  onTestFinished(() => void independentParts.pop())
}

async function formed(size, consensus = 'raft') {
  const world = cluster(size, { seed: 1, consensus })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  return world
}

test.each(['raft', 'bft'])(
  'on %s, a new part is ticked, gets its frames, and adds to the status',
  async (consensus) => {
    addPart(({ memberStatus, peers }) => {
      const greetings = new Map()
      return {
        frames: { [greetingFrame]: (from, payload) => greetings.set(from, text(payload)) },
        tick() {
          for (const { id } of memberStatus.configuration.members)
            peers.send(id, 'control', greetingFrame, utf8(memberStatus.selfName))
        },
        linkChanged: (peer, isUp) => isUp || greetings.delete(peer),
        status: () => ({ greeted: new Set(greetings.values()) }),
      }
    })
    const world = await formed(4, consensus)
    await world.run(200)
    expect(world.node('n1').status().greeted).toEqual(new Set(['n2', 'n3', 'n4']))
    world.stop('n4')
    await world.run(3_000)
    expect(world.node('n1').status().greeted).toEqual(new Set(['n2', 'n3']))
  },
)

test('a part can hold up applying, and a stop waits for it', async () => {
  const events = []
  let [isHeld, appliedIndex, resume, finish] = [false, 0]
  addPart(({ applier }) => {
    resume = () => applier.resume()
    return {
      start: () => events.push('start'),
      mustWait: () => isHeld,
      applied: (index) => (appliedIndex = index),
      halt: () => events.push('halt'),
      idle: () => new Promise((resolve) => (finish = resolve)),
    }
  })
  const world = await formed(1)
  const node = world.node('n1')
  isHeld = true
  void node.store.put('k', 'v').then(() => events.push('put'))
  await world.run(300)
  expect(events).toEqual(['start'])
  isHeld = false
  resume()
  await world.run(100)
  expect(appliedIndex).toBe(node.status().appliedIndex)
  world.stop('n1')
  await world.run(2_000)
  expect([events, world.isRunning('n1')]).toEqual([['start', 'put', 'halt'], true])
  finish()
  expect(await world.until(() => !world.isRunning('n1'), 2_000)).toBe(true)
})

test('a member does not start with two handlers for one kind of frame', async () => {
  addPart(() => ({ frames: { [memberFrames.health]() {} } }))
  const world = cluster(1, { seed: 1 })
  world.startAll()
  await world.run(500)
  expect(JSON.stringify(world.violations.found)).toContain('frames of kind 27 have one handler')
})
