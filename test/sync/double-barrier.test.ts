/** How a participant leaves a double barrier when its wait ends early. */
import { expect, onTestFinished, test } from 'vitest'
import { World } from '../node/world.ts'

async function begin(...names) {
  const world = new World()
  const nodes = await world.form(...names)
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  })
  return { world, nodes }
}

test('a wait ends soon after its limit, although an outage keeps its place from being given back', async () => {
  const { world, nodes } = await begin('a', 'b')
  let code
  void nodes[0].sync.enter('round', { count: 2, waitMs: 5_000 }).catch((error) => (code = error.code))
  await world.pass(500)
  const closed = nodes[1].close()
  await world.pass(5_500)
  expect(code).toBe('Timeout')
  await closed
})

test('a signal of null counts as none', async () => {
  const { nodes } = await begin('a')
  const together = await nodes[0].sync.enter('round', { count: 1 })
  await together.leave({ signal: null })
  expect(together.state).toBe('released')
})
