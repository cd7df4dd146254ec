import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { isNitroError } from '../../../base/index.ts'
import { CallWorld } from './world.ts'
import type { Peer } from './world.ts'

/** What can happen to an instance. `ran` notes that a handler has run. */
const events = {
  kill: (peer) => peer.kill(),
  drain: (peer) => peer.drain(),
  hang: (peer, ran) => (peer.answer = ({ input }) => ran(input)),
  overload: (peer) => (peer.answer = (call) => call.fail('Overloaded')),
  swallowDials: (peer) => (peer.dialMs = Infinity),
  slow: (peer) => (peer.latencyMs = 200),
  recover(peer, ran) {
    peer.dialMs = peer.latencyMs = 1
    peer.restart()
    peer.answer = (call) => {
      ran(call.input)
      call.reply('done')
    }
  },
} satisfies Record<string, (peer: Peer, ran: (input: unknown) => void) => unknown>

const steps = fc.array(
  fc.record({
    afterMs: fc.integer({ min: 0, max: 400 }),
    event: fc.constantFrom(...(Object.keys(events) as (keyof typeof events)[])),
    peer: fc.integer({ min: 0, max: 3 }),
    /** A bit for each instance that the registry lists from then on. */
    listed: fc.integer({ min: 1, max: 15 }),
  }),
  { minLength: 3, maxLength: 25 },
)

const timeoutMs = 600
const addresses = ['a:1', 'b:1', 'c:1', 'd:1']

test('whatever happens to instances, calls end in time, run no more often than allowed, and say the truth', async () => {
  const run = async (plan: typeof steps extends fc.Arbitrary<infer Plan> ? Plan : never): Promise<void> => {
    const world = new CallWorld()
    const peers = world.serve('greeter', ...addresses)
    const runs = new Map<unknown, number>()
    const ran = (input: unknown): void => void runs.set(input, (runs.get(input) ?? 0) + 1)
    for (const peer of peers) events.recover(peer, ran)
    let isOver = false
    const happen = async (): Promise<void> => {
      for (const { afterMs, event, peer, listed } of plan) {
        await world.sleep(afterMs)
        events[event](peers[peer]!, ran)
        world.source.set('greeter', ...addresses.filter((_, i) => (listed & (1 << i)) !== 0))
      }
      isOver = true
    }
    let next = 0
    const caller = async (idempotent: boolean): Promise<void> => {
      while (!isOver) {
        const input = next++
        const beganMs = world.time.monotonicMs()
        const call = world.calling.call('greeter', 'hello', input, { timeoutMs, idempotent })
        const [result] = await Promise.allSettled([call])
        expect(world.time.monotonicMs() - beganMs).toBeLessThanOrEqual(timeoutMs + 10)
        const times = runs.get(input) ?? 0
        expect(times).toBeLessThanOrEqual(idempotent ? 3 : 1)
        if (result.status === 'fulfilled') expect(times).toBeGreaterThan(0)
        else if (!isNitroError(result.reason)) throw result.reason
        else if (result.reason.executed === 'no') expect(times).toBe(0)
        await world.sleep(5)
      }
    }
    await world.until(Promise.all([happen(), caller(true), caller(false), caller(false)]))
    for (const peer of peers) events.recover(peer, ran)
    world.source.set('greeter', ...addresses)
    // Longer than a failed instance is ever avoided.
    await world.time.pass(70_000)
    for (let i = 0; i < 20; i++)
      await world.until(world.calling.call('greeter', 'hello', -1, { balance: 'roundRobin' }))
    await world.calling.close()
  }
  await fc.assert(fc.property(steps, run), { numRuns: 25 })
})
