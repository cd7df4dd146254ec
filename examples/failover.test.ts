/**
 * A failover test against a simulated cluster, to paste into your own vitest suite. Minutes of cluster time take a
 * moment, and a failing seed always fails in the same way.
 */
import { checkHistory, cluster, recordStore } from 'nitrostate/testing'
import { expect, test } from 'vitest'

test.each([1, 2, 3])('nothing acknowledged is lost when the leader is cut off and crashes, seed %i', async (seed) => {
  const three = cluster(3, { seed })
  three.startAll()
  expect(await three.until(() => three.converged(), 10_000)).toBe(true)

  // A client in its own simulated process. Time is virtual: `answer` advances it until the promise settles.
  const alice = await three.answer(three.client('alice').connect())
  const store = recordStore(three, 'alice', alice.store)
  await three.answer(store.put('colour', 'blue'))

  // Isolate the leader from the other members and the client. The client finds the new leader.
  const first = three.leader() ?? ''
  const others = three.names.filter((name) => name !== first)
  three.partition(first, [...others, 'alice'], 'blackhole')
  const { revision } = await three.answer(store.put('colour', 'green', { timeoutMs: 20_000 }))
  expect(revision).toBeGreaterThan(1)

  // It loses power, comes back, and has to catch up.
  three.crash(first)
  three.heal()
  await three.clock.advance(2_000)
  three.restart(first)
  expect((await three.answer(store.get('colour')))?.text()).toBe('green')
  expect(await three.until(() => three.converged(), 10_000)).toBe(true)

  // Collect the findings of the cluster's checkers: one leader per term, equal states, and a linearizable history.
  expect(await checkHistory(three)).toEqual([])
})
