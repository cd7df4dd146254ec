/** Slow listeners of many documents leave the event loop to others in between. */
import { expect, onTestFinished, test } from 'vitest'
import * as documents from '../../src/documents/index.ts'
import { connect } from '../../src/client/index.ts'
import { preloadDocuments } from '../../src/store/index.ts'
import { World } from '../node/world.ts'

preloadDocuments(documents)

test.each([
  ['changes', (doc, listener) => doc.on('change', listener), (doc) => doc.change((one) => one.counter('c').add(1))],
  ['presence', (doc, listener) => doc.presence.watch(listener), (doc) => doc.presence.set('here')],
])('each slow listener for %s gets a turn of its own', async (_, listen, change) => {
  const world = new World()
  onTestFinished(() => world.stop())
  const { time } = world
  await using node = await world.open('a')
  await node.ready()
  let spentMs = 0
  const clock = { monotonicMs: () => time.monotonicMs() + spentMs, wallMs: () => time.wallMs() + spentMs }
  const scheduler = { after: time.after.bind(time), endOfTurn: (run) => void time.after(1, run) }
  await using client = await connect({ endpoints: ['a:1'], ports: { ...world.clientPorts, clock, scheduler } })
  const names = ['1', '2', '3', '4', '5']
  const turns = []
  for (const name of names) {
    listen(await client.store.doc(name), () => {
      spentMs += 30
      turns.push(time.monotonicMs())
    })
  }
  const written = await Promise.all(names.map((name) => node.store.doc(name)))
  await world.pass(500)
  written.forEach(change)
  await world.pass(500)
  expect(new Set(turns).size).toBe(names.length)
})
