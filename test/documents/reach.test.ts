import { expect, onTestFinished, test } from 'vitest'
import { World } from '../node/world.ts'

test('reach waits through an outage for as long as its own time limit allows', async () => {
  const world = new World()
  let [node] = await world.form('a')
  const client = await world.connect('a')
  onTestFinished(async () => {
    await client.close()
    await node.close()
    world.stop()
  })
  const note = await client.store.doc('note')
  const { revision } = await client.store.put('key', 'before')
  await node.close()
  const reached = note.reach(revision + 1, { timeoutMs: 60_000 }).then(
    () => 'reached',
    (error) => error.code,
  )
  await world.pass(20_000)
  ;[node] = await world.form('a')
  await node.store.put('key', 'after')

  expect(await reached).toBe('reached')
})
