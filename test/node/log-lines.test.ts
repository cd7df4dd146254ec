/** The messages that a node logs for operators. */
import { afterEach, expect, test } from 'vitest'
import { type Logger, silentLogger } from '../../base/index.ts'
import { World } from './world.ts'

const world = new World()

afterEach(() => world.stop())

test('what is in force is said once, and the loss of the majority in words', async () => {
  const lines: string[] = []
  const say = (_: object, message: string): void => void lines.push(message)
  const logger: Logger = { ...silentLogger, info: say, warn: say, child: () => logger }
  const peers = { a: 'a:1', b: 'b:1' }
  const nodes = await Promise.all(['a', 'b'].map((name) => world.open(name, { peers, logger })))
  await Promise.all(nodes.map((node) => node.ready()))
  await world.pass(1_000)
  expect(lines.filter((line) => line === 'programs and flags in force')).toHaveLength(nodes.length)
  expect(lines.filter((line) => line.endsWith(' leader')).toSorted()).toEqual([
    'elected as leader',
    'following a leader',
  ])
  world.network.partition('a', 'b', 'blackhole')
  await world.pass(3_000)
  expect(lines).toContain('leads no longer: it did not hear from a majority of the voters')
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
})
