import { expect, test } from 'vitest'
import { loudest } from '../../../examples/mesh/loudest.ts'
import { silentMetrics } from '../../../base/index.ts'
import { Members } from '../../../net/gossip/members.ts'
import type { MemberRecord } from '../../../net/gossip/members.ts'
import { Neighbours } from '../../../net/gossip/neighbours.ts'
import { virtualMesh } from '../../../src/testing/cluster/virtual-mesh.ts'
import { MeshChecks, View } from './checks.ts'
import type { MeshProperty } from './checks.ts'
import { simulateMesh } from './runs.ts'

const offer = { type: 'have', origin: 'c', number: 0, floor: 0 } as const
const ignore = (): void => undefined

test.each<[MeshProperty, (checks: MeshChecks, a: View, b: View) => unknown]>([
  ['once and in order', (checks, a) => checks.delivered(a, 'b', 1)],
  [
    'once and in order',
    (checks, a) => {
      for (const number of [0, 0]) checks.delivered(a, 'b', number)
    },
  ],
  ['all arrives', (checks, a) => checks.allArrived([Object.assign(a, { published: 1 })])],
  ['the living stay', (checks, a, b) => checks.declaredDead(a, b)],
  ['the dead are found', (checks, a, b) => checks.missed(b, [a])],
  ['members converge', (checks, a) => checks.converged([a])],
  ['presence converges', (checks, a, b) => checks.converged([a, Object.assign(b, { shows: 1 })])],
  ['idle links are quiet', (checks) => checks.idled('a link', 201)],
  [
    'the reachable are not suspected',
    (checks) => checks.sent('a', 'b', { type: 'suspect', id: 'c', version: 1, by: 'a' }),
  ],
  ['nobody is told what it knows', (checks) => checks.sent('a', 'b', offer)],
])('a breach of "%s" is reported, and nothing else', (property, breach) => {
  const [checks, a, b] = [new MeshChecks({ nowMs: 0 }), new View('a'), new View('b')]
  a.members.add('b')
  b.members.add('a')
  checks.excused = 'nothing'
  checks.received('b', 'a', offer)
  breach(checks, a, b)
  expect(checks.violations.map((text) => text.split(':')[0])).toEqual([property])
})

test('a seed gives the same run of a mesh again', async () => {
  const run = await simulateMesh(1, 6)
  expect(run.violations).toEqual([])
  expect(await simulateMesh(1, 6)).toEqual(run)
})

test('a message goes neither to those who have offered it, nor to its origin after a late summary', async () => {
  expect((await simulateMesh(1)).violations).toEqual([])
})

test('in a large mesh the changes of links within a tick make one card', () => {
  const own: MemberRecord = { type: 'alive', id: 'a', version: 1, address: '', label: '', protocols: [], links: [] }
  const members = new Members(own, new Neighbours(silentMetrics, ignore), {
    joined: ignore,
    gone: ignore,
    accused: ignore,
  })
  for (let at = 0; at < 20; at++) members.alive({ ...own, id: String(at) }, 'b')
  for (let at = 0; at < 5; at++) members.relinked()
  members.tick()
  members.tick()
  expect(members.own.version).toBe(2)
})

test('a protocol of a user meets a partition and a kill under virtual time', async () => {
  const shed = virtualMesh({ seed: 7 })
  shed.network.partition('door', 'lamp')
  const door = await shed.open('door', { protocols: [loudest] })
  const lamp = await shed.open('lamp', { protocols: [loudest] })
  door.protocol(loudest).state = 7
  await shed.run(60_000)
  expect(lamp.protocol(loudest).state).toBe(0)
  shed.network.healAll()
  await shed.run(15_000)
  expect(lamp.protocol(loudest).state).toBe(7)
  shed.kill('door')
  await shed.run(20_000)
  expect(lamp.members()).toHaveLength(1)
})
