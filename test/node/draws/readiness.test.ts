/** A voter is ready only when it holds its share of the key of draws, if it can get one. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { DrawingCluster } from './cluster.ts'

let cluster: DrawingCluster
beforeEach(async () => {
  cluster = new DrawingCluster()
  await cluster.form('a')
  await cluster.node('a').draws.key()
})
afterEach(() => cluster.end())

test('a new member is not ready before it has its share', async () => {
  const node = await cluster.world.open('b', { join: ['a:1'] })
  cluster.nodes.set('b', node)
  await cluster.world.until(() => node.status().ready)
  expect(node.status().draws?.hasShare).toBe(true)
})

test('a permanent learner and a member that cannot compute draws are ready without a share', async () => {
  cluster.lacksPackage('b')
  await cluster.join('b', 'a')
  await cluster.start('c', { join: ['a:1'], learner: true })
  await cluster.world.pass(2_000)
  expect(['b', 'c'].map((name) => cluster.node(name).status().waiting)).toEqual(['', ''])
})
