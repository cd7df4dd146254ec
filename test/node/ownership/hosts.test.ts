/** The tour of `node-and-client.test.ts` by the other ways to reach a cluster. */
import { expect, test } from 'vitest'
import { anonymous } from '../../../execution/index.ts'
import { connect } from '../../../src/client/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { Application } from './application.ts'
import programs from './programs.ts'
import { expectNoDifference } from './run.ts'
import { tour } from './tour.ts'

test.each([
  ['a follower', 'raft'],
  ['node.as', 'raft'],
  ['a client', 'raft'],
  ['a client', 'bft'],
  ['node.as', 'bft'],
  ['a client with agree', 'bft'],
  ['a client with verify', 'bft'],
])('destroying the data of every method of %s on %s changes nothing', async (through, consensus) => {
  await expectNoDifference(consensus, through)
})

/** These parts give the same answers in real time, except for times and the ids of leases. */
const { keys, transactions, watches, collections, leases, streams, programs: calls } = tour
const repeatable = [keys, transactions, watches, collections, leases, streams, calls]

async function inRealTime(app: Application, through: string): Promise<string[]> {
  const options = { thread: true, listen: '127.0.0.1:0', programs: new URL('programs.ts', import.meta.url) }
  const opening = openNode(options)
  app.drop(options)
  await using node = await opening
  await node.ready()
  await using client = await connect({ endpoints: [node.address], programs })
  const host = { itself: node, 'node.as': node.as(anonymous), 'a socket': client }[through]
  for (const part of repeatable) await part(app, host)
  const answers = app.answers.map((line) => line.replaceAll(/(Ms":|"lease":|^Leases.list \[)[\d,]+/g, '$1'))
  for (const part of [tour.sync, tour.documents, tour.modules, tour.settings]) await part(app, host)
  app.drop(node.status())
  return [...answers, ...node.status().offered]
}

test.each(['itself', 'node.as', 'a socket'])(
  'a node in a thread answers a careless application alike through %s',
  async (through) => {
    const [careful, careless] = await Promise.all([false, true].map((is) => inRealTime(new Application(is), through)))
    expect(careless).toEqual(careful)
  },
)
