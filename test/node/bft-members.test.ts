/** The membership of a BFT cluster changes only with the operator's signature. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { text } from '../../base/index.ts'
import type { Node } from '../../src/node/index.ts'
import { signChange } from '../../src/replica/index.ts'
import { nodeKeys } from '../../src/disk/index.ts'
import { change, key, operator, restoreWithoutOperator } from './signed-members.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']

const codeOf = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'ok',
    (error: { code: string }) => error.code,
  )

describe('the operator of a cluster of four', () => {
  let world: World
  let nodes: Node[]
  beforeEach(async () => {
    world = new World()
    world.usual = { consensus: 'bft', operator }
    nodes = await world.form(...names)
  })
  afterEach(async () => {
    await Promise.all(nodes.map((node) => node.close()))
    world.stop()
  })
  const join = async (name: string): Promise<Node> => {
    const node = await world.open(name, { join: ['a:1', 'b:1', 'c:1'] })
    nodes.push(node)
    return node
  }
  const membersOf = async (node: Node): Promise<string> =>
    (await node.admin.members()).map(({ name }) => name).join(' ')

  test('lets a node in and takes one out while clients write, and nothing is lost', async () => {
    const [a, b, c, d] = nodes as [Node, Node, Node, Node]
    const acknowledged: string[] = []
    let isOver = false
    const write = async (node: Node, own: string): Promise<void> => {
      for (let at = 0; !isOver; at++) {
        await node.store.put(`${own}${at}`, 'x')
        acknowledged.push(`${own}${at}`)
      }
    }
    const writing = [write(b, 'b'), write(c, 'c')]
    const e = await join('e')
    await change(a, { joining: [e] })
    await e.ready()
    const atJoin = acknowledged.length
    await world.until(() => acknowledged.length > atJoin + 20)
    await change(b, { leaving: ['a'] })
    expect((await a.stopped)?.code).toBe('Removed')
    const atLeave = acknowledged.length
    await world.until(() => acknowledged.length > atLeave + 20)
    isOver = true
    await Promise.all(writing)
    await e.store.put('last', 'x')
    for (const node of [b, c, d, e]) {
      expect(await membersOf(node)).toBe('b c d e')
      const { entries } = await node.store.range({ prefix: '', limit: 10_000 })
      const keys = new Set(entries.map((entry) => text(entry.key)))
      expect(acknowledged.filter((one) => !keys.has(one))).toEqual([])
    }
    // Four members tolerate one failure, so progress shows that the new member votes.
    await d.close()
    await e.store.put('without d', 'x')
    expect((await b.store.get('without d'))?.text()).toBe('x')
  })

  test('alone changes the members, and only to so many as bear a liar', async () => {
    const [a, b] = nodes as [Node, Node]
    const e = await join('e')
    const thief = nodeKeys.pair(new Uint8Array(32).fill(8))
    expect(await codeOf(change(a, { joining: [e], by: thief }))).toBe('PermissionDenied')
    expect(await codeOf(a.admin.addMember('e', 'e:1'))).toBe('PermissionDenied')
    expect(await codeOf(change(a, { leaving: ['b'] }))).toBe('UnsafeMembershipChange')
    expect(await codeOf(change(a, { leaving: ['x'] }))).toBe('MemberUnknown')
    expect(await membersOf(b)).toBe('a b c d')
    await change(a, { joining: [e] })
    // A signed change cannot be replayed.
    const { clusterId } = await a.admin.card()
    const old = signChange({ clusterId, epoch: 0, leaving: ['b'], joining: [] }, (bytes) => key.sign(bytes))
    expect(await codeOf(a.admin.changeMembers(old))).toBe('ProposalDropped')
  })

  test('exchanges a member that has lost its directory for a new one of the same name', async () => {
    const [a, b, , d] = nodes as [Node, Node, Node, Node]
    await a.store.put('k', 'before')
    await d.close()
    world.disks.delete('d')
    const again = await join('d')
    await change(b, { joining: [again], leaving: ['d'] })
    await again.ready()
    expect((await again.store.get('k'))?.text()).toBe('before')
    await again.store.put('k', 'after')
    expect((await a.store.get('k'))?.text()).toBe('after')
    // Retrying after a lost response is harmless.
    expect(await codeOf(change(b, { joining: [again], leaving: ['d'] }))).toBe('MemberExists')
  })

  test('finds a member again that was away while others came and went', async () => {
    const [a, b, , d] = nodes as [Node, Node, Node, Node]
    await d.close()
    const e = await join('e')
    await change(a, { joining: [e] })
    await e.ready()
    const f = await join('f')
    await change(a, { joining: [f], leaving: ['a'] })
    await f.ready()
    await b.store.put('k', 'x')
    const again = await world.open('d', { join: ['b:1'] })
    nodes.push(again)
    await again.ready()
    expect((await again.store.get('k'))?.text()).toBe('x')
    expect(await membersOf(again)).toBe('b c d e f')
  })

  test('finds the members again after the power failed for all', async () => {
    const [a] = nodes as [Node]
    const e = await join('e')
    await change(a, { joining: [e] })
    await e.ready()
    await a.store.put('k', 'x')
    await Promise.all(nodes.map((node) => node.close()))
    nodes = await Promise.all([...names, 'e'].map((name) => world.open(name, { join: ['a:1'] })))
    await Promise.all(nodes.map((node) => node.ready()))
    const last = nodes.at(-1) as Node
    expect((await last.store.get('k'))?.text()).toBe('x')
    await last.store.put('k', 'on')
    expect(await membersOf(last)).toBe('a b c d e')
  })
})

test.each([
  ['alone', {}],
  ['with peers', { peers: Object.fromEntries(names.map((name) => [name, `${name}:1`])) }],
])('founding a cluster %s without an operator is refused, and writes nothing', async (_, options) => {
  const world = new World()
  const opening = world.open('a', { consensus: 'bft', operator: undefined, ...options })
  await expect(opening).rejects.toThrow('run "nitrostate trust operator-key FILE"')
  expect(await world.disk('a').list('.')).toEqual([])
  world.stop()
})

test('a cluster that was restored without an operator starts again, keeps its members, and says so', async () => {
  const world = new World()
  await restoreWithoutOperator(world, names)
  for (const node of await world.form(...names)) await node.close()
  const nodes = await world.form(...names)
  const [a] = nodes as [Node]
  expect(await codeOf(change(a, { leaving: ['b'] }))).toBe('ProtocolMismatch')
  expect(await codeOf(a.admin.removeMember('b'))).toBe('ProtocolMismatch')
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

test('one member alone grows to four by one change', async () => {
  const world = new World()
  world.usual = { consensus: 'bft', operator }
  const [a] = (await world.form('a')) as [Node]
  await a.store.put('k', 'x')
  const joining = await Promise.all(['b', 'c', 'd'].map((name) => world.open(name, { join: ['a:1'] })))
  await change(a, { joining })
  await Promise.all(joining.map((node) => node.ready()))
  const [b] = joining as [Node]
  await b.store.put('k', 'y')
  expect((await a.store.get('k'))?.text()).toBe('y')
  await Promise.all([a, ...joining].map((node) => node.close()))
  world.stop()
})
