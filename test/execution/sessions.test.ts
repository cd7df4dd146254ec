import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { datedOpen } from '../../execution/index.ts'
import { anyCapacity } from './capacities.ts'
import { MachineHarness, cancel, close, codeOf, numbered, open, put, revisionOf, saidYes } from './harness.ts'

type Step =
  | { readonly kind: 'put'; readonly session: number; readonly seq: number; readonly lag: number }
  | { readonly kind: 'open' | 'close'; readonly session: number }
  | { readonly kind: 'cancel'; readonly session: number; readonly seq: number }
  | { readonly kind: 'flush' | 'restart' }

const session = fc.integer({ min: 1, max: 5 })
const seq = fc.integer({ min: 1, max: 40 })
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('put' as const), session, seq, lag: fc.nat(20) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('open' as const, 'close' as const), session }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('cancel' as const), session, seq }) },
  { weight: 2, arbitrary: fc.constantFrom('flush' as const, 'restart' as const).map((kind) => ({ kind })) },
)

function commandOf(step: Step): Uint8Array | undefined {
  if (step.kind === 'open') return open(step.session)
  if (step.kind === 'close') return close(step.session)
  if (step.kind === 'cancel') return cancel(step.session, step.seq)
  if (step.kind !== 'put') return undefined
  return put(`k${step.session}`, 'v', numbered(step.session, step.seq, Math.max(0, step.seq - 1 - step.lag)))
}

describe('sessions over restarts', () => {
  it('give every answer that a node without restarts gives, and the same hash', async () => {
    await fc.assert(
      fc.property(anyCapacity, fc.array(step, { maxLength: 60, size: 'max' }), (capacity, steps) => {
        const options = { limits: { sessions: 3, sessionWindow: 16 } }
        const steady = new MachineHarness(options)
        const restarting = new MachineHarness({ ...options, capacity })
        const hashedOnce = new MachineHarness(options)
        for (const step of steps) {
          const command = commandOf(step)
          if (command === undefined) {
            restarting.flush()
            if (step.kind === 'restart') restarting.restart()
          } else {
            expect(restarting.run(command)).toEqual(steady.run(command))
            hashedOnce.run(command)
          }
          expect(restarting.hash()).toBe(steady.hash())
        }
        expect(hashedOnce.hash()).toBe(steady.hash())
      }),
      { numRuns: 200 },
    )
  })

  it('execute no number twice, whatever the order, repetition and acknowledgement', async () => {
    const anyCommands = fc.array(fc.tuple(seq, fc.nat(20), fc.boolean()), { maxLength: 80, size: 'max' })
    await fc.assert(
      fc.property(anyCapacity, anyCommands, (capacity, commands) => {
        const harness = new MachineHarness({ capacity })
        harness.run(open(1))
        const revisions = new Map<number, number>()
        for (const [number, lag, restart] of commands) {
          const before = harness.machine.revision
          const result = harness.run(put(`k${number}`, 'v', numbered(1, number, Math.max(0, number - 1 - lag))))
          if (harness.machine.revision > before) {
            expect(revisions.has(number)).toBe(false)
            revisions.set(number, revisionOf(result))
          } else if (codeOf(result) === 'ok') {
            expect(revisionOf(result)).toBe(revisions.get(number))
          } else {
            expect(codeOf(result)).toBe('Superseded')
          }
          if (!restart) continue
          harness.flush()
          harness.restart()
        }
      }),
      { numRuns: 200 },
    )
  })

  it('are not opened again by the same command once they are gone, also after a restart', () => {
    const harness = new MachineHarness({ opensOnce: true })
    const ask = (n: number) => datedOpen(open(n), harness.machine.sessionUses ?? 0)
    const first = ask(1)
    expect(saidYes(harness.run(first))).toBe(true)
    expect(revisionOf(harness.run(put('k', 'v', numbered(1, 1))))).toBe(1)
    harness.run(close(1))
    expect(codeOf(harness.run(first))).toBe('Unavailable')
    harness.flush()
    harness.restart()
    expect(codeOf(harness.run(first))).toBe('Unavailable')
    expect(codeOf(harness.run(put('k', 'v', numbered(1, 1))))).toBe('SessionEvicted')
    // A request dated in the future is rejected, because it would allow the command to be replayed.
    expect(codeOf(harness.run(datedOpen(open(2), 1_000)))).toBe('Unavailable')
    expect(saidYes(harness.run(ask(2)))).toBe(true)
  })

  it('are opened at the next attempt if a member asks that does not know how often they were used', () => {
    const harness = new MachineHarness({ opensOnce: true })
    expect(codeOf(harness.run(open(1)))).toBe('Unavailable')
    expect(saidYes(harness.run(datedOpen(open(1), harness.machine.sessionUses ?? 0)))).toBe(true)
  })
})
