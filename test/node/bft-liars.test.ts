/** How honest members detect a Byzantine member, and how much it can cost them. */
import { afterEach, describe, expect, test, vi } from 'vitest'
import type { Metrics } from '../../base/index.ts'
import type { SimplexOptions } from '../../consensus/simplex/options.ts'
import { Voter } from '../../consensus/simplex/voter.ts'
import type { Node } from '../../src/node/index.ts'
import { BftOutbox } from '../../src/replica/simplex/outbox.ts'
import type { BftOutboxOptions } from '../../src/replica/simplex/outbox.ts'
import { frameKinds } from '../../src/wire/index.ts'
import { World } from './world.ts'

const names = ['a', 'b', 'c', 'd']
const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))

/** Counters and gauges by name, summed over all nodes that have it. */
function counting(): Metrics & { readonly values: Map<string, number> } {
  const values = new Map<string, number>()
  const add = (name: string, amount = 1): void => void values.set(name, (values.get(name) ?? 0) + amount)
  return { values, add, set: (name, value) => void values.set(name, value), observe: (name) => add(name) }
}

async function cluster(metrics = counting()) {
  const world = new World()
  world.usual = { consensus: 'bft', metrics }
  const nodes = (await world.form(...names)) as [Node, Node, Node, Node]
  const liar = (await nodes[3].admin.status()).id
  const close = async (all: readonly Node[] = nodes): Promise<void> => {
    await Promise.all(all.map((node) => node.close()))
    world.stop()
  }
  return { world, nodes, liar, metrics, close }
}

const isOf = (voter: Voter, member: number): boolean => {
  return (voter as unknown as { readonly options: SimplexOptions }).options.self === member
}

afterEach(() => void vi.restoreAllMocks())

describe('a member that votes for and against the same blocks', () => {
  test('is named by the status of all others, also after a restart', async () => {
    const { close, liar, metrics, nodes, world } = await cluster()
    const finalize = Voter.prototype.finalize
    vi.spyOn(Voter.prototype, 'finalize').mockImplementation(function lie(this: Voter, certificate) {
      finalize.call(this, certificate)
      if (!isOf(this, liar)) return
      const vote = this.signed('nullify', certificate.view, '')
      this.cast(vote, { type: 'vote', vote })
    })
    const [a, b, c, d] = nodes
    const found = async (): Promise<unknown[]> => {
      const all = await Promise.all([a, b, c].map((node) => node.admin.status()))
      return all.flatMap(({ evidence = [] }) => evidence.map(({ member }) => member))
    }
    expect(await found()).toEqual([])
    for (let at = 0; (await found()).length < 3; at++) await a.store.put('k', `${at}`)
    expect(await found()).toEqual(['d', 'd', 'd'])
    expect(metrics.values.get('nitrostate_bft_members_accused')).toBe(1)
    const client = await world.connect('b')
    const { evidence } = await client.admin.status()
    expect(evidence?.map(({ votes }) => votes.toSorted())).toEqual([['finalize', 'nullify']])
    await client.close()
    await a.close()
    const again = await world.open('a', { peers })
    await again.ready()
    expect((await again.admin.status()).evidence).toMatchObject([{ member: 'd' }])
    await close([again, b, c, d])
  })
})

describe('a member with wrong signatures', () => {
  test('is cut off for a minute, and comes back', async () => {
    const { close, liar, metrics, nodes, world } = await cluster()
    const [a] = nodes
    const seesLiar = async (): Promise<boolean> => {
      return (await a.admin.members()).some(({ connected, id }) => id === liar && connected)
    }
    const signed = Voter.prototype.signed
    const lie = vi.spyOn(Voter.prototype, 'signed').mockImplementation(function lie(this: Voter, kind, view, hash) {
      const vote = signed.call(this, kind, view, hash)
      return isOf(this, liar) ? { ...vote, signature: vote.signature.map((byte) => byte ^ 1) } : vote
    })
    for (let at = 0; await seesLiar(); at++) await a.store.put('k', `${at}`)
    expect(metrics.values.get('nitrostate_bft_peers_cut_off_total')).toBeGreaterThan(0)
    lie.mockRestore()
    await world.pass(50_000)
    expect(await seesLiar()).toBe(false)
    await a.store.put('k', 'without it')
    await world.pass(15_000)
    expect(await seesLiar()).toBe(true)
    expect((await a.admin.status()).evidence).toEqual([])
    await close()
  })
})

describe('a member that sends what nobody can read', () => {
  test('loses its links, and gets new ones', async () => {
    const { close, liar, nodes, world } = await cluster()
    const [a] = nodes
    const seesLiar = async (): Promise<boolean> => {
      return (await a.admin.members()).some(({ connected, id }) => id === liar && connected)
    }
    const flush = BftOutbox.prototype.flush
    const lie = vi.spyOn(BftOutbox.prototype, 'flush').mockImplementation(function lie(this: BftOutbox) {
      flush.call(this)
      const { others, peers } = (this as unknown as { options: BftOutboxOptions }).options
      if (others().includes(liar)) return
      for (const to of others()) peers.send(to, 'control', frameKinds.bft, Uint8Array.of(0, 99))
    })
    while (await seesLiar()) await world.pass(5)
    lie.mockRestore()
    while (!(await seesLiar())) await world.pass(5)
    await nodes[3].store.put('k', 'v')
    expect((await a.store.get('k'))?.text()).toBe('v')
    await close()
  })
})

test('the metrics of an order count views, blocks, batches and the time that they take', async () => {
  const { close, metrics, nodes } = await cluster()
  for (let at = 0; at < 10; at++) await nodes[at % 4]?.store.put('k', `${at}`)
  const of = (name: string): number => metrics.values.get(`nitrostate_bft_${name}`) ?? 0
  expect(of('batches_final_total')).toBeGreaterThanOrEqual(40)
  expect(of('blocks_final_total')).toBeGreaterThanOrEqual(40)
  expect(of('views_total')).toBeGreaterThanOrEqual(of('views_given_up_total'))
  expect(of('batch_duration_seconds')).toBeGreaterThanOrEqual(10)
  expect(of('members_accused') + of('peers_cut_off_total')).toBe(0)
  await close()
})

test('a view that is given up after a pause is no timeout, and that of a member which has stopped is one', async () => {
  const { close, metrics, nodes, world } = await cluster()
  const of = (name: string): number => metrics.values.get(`nitrostate_bft_${name}_total`) ?? 0
  await nodes[0].store.put('k', 'first')
  await world.pass(1_000)
  const [givenUp, timeouts] = [of('views_given_up'), of('view_timeouts')]
  await nodes[0].store.put('k', 'after a pause')
  expect([of('views_given_up') > givenUp, of('view_timeouts')]).toEqual([true, timeouts])
  await nodes[3].close()
  for (let at = 0; at < 4; at++) await nodes[0].store.put('k', `${at}`)
  expect(of('view_timeouts')).toBeGreaterThan(timeouts)
  await close()
})
