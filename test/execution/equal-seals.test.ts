/**
 * State machines that apply the same log and are sealed at the same indexes store the same bytes, regardless of when
 * their flushes finish and how often they restart.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { latin1, utf8 } from '../../base/index.ts'
import { MachineHarness, del, numbered, open, put } from './harness.ts'

type Step =
  | { readonly do: 'put'; readonly key: number; readonly bytes: number; readonly session: number }
  | { readonly do: 'delete'; readonly key: number }
  | { readonly do: 'seal' | 'restart' }

const sessions = 3
const anyStep: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({
      do: fc.constant('put' as const),
      key: fc.nat(12),
      bytes: fc.nat(60),
      session: fc.nat(sessions),
    }),
  },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('delete' as const), key: fc.nat(12) }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('seal' as const) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('restart' as const) }) },
)

/** Little history and garbage, so that blocks are soon moved and dropped. */
const options = { capacity: 4, garbageBytes: 256, limits: { historyRevisions: 8, sessions } }

const stored = (harness: MachineHarness): string =>
  [...harness.disk]
    .map(([key, value]) => `${Buffer.from(key, 'latin1').toString('hex')} ${latin1(value)}`)
    .sort()
    .join('\n')

test('seals at the same indexes store the same bytes', async () => {
  let blocks = 0
  await fc.assert(
    fc.property(fc.array(anyStep, { minLength: 40, maxLength: 160 }), (steps) => {
      const prompt = new MachineHarness(options)
      // Its batches reach the disk only right before the next seal.
      const late = new MachineHarness(options)
      const restarting = new MachineHarness(options)
      const boxes = [prompt, late, restarting]
      let sinceSeal: Uint8Array[] = []
      const all = (command: Uint8Array): void => {
        sinceSeal.push(command)
        for (const harness of boxes) harness.run(command)
      }
      const end = (harness: MachineHarness): void => {
        harness.write()
        harness.flushed()
      }
      const seal = (): void => {
        end(late)
        for (const harness of boxes) harness.seal()
        end(prompt)
        end(restarting)
        sinceSeal = []
        blocks = Math.max(blocks, [...prompt.disk.keys()].filter((key) => key.startsWith('b')).length)
      }
      for (let session = 1; session <= sessions; session++) all(open(session))
      const numbers = [0, 0, 0, 0]
      for (const step of steps) {
        if (step.do === 'put') {
          const seq = (numbers[step.session] as number) + 1
          numbers[step.session] = seq
          const header = step.session === 0 ? undefined : numbered(step.session, seq, Math.max(0, seq - 2))
          all(put(`k${step.key}`, 'x'.repeat(step.bytes), header))
        } else if (step.do === 'delete') all(del({ start: utf8(`k${step.key}`) }))
        else if (step.do === 'seal') seal()
        else {
          restarting.restart()
          for (const command of sinceSeal) restarting.run(command)
        }
      }
      seal()
      end(late)
      expect(stored(late)).toBe(stored(prompt))
      expect(stored(restarting)).toBe(stored(prompt))
    }),
    { numRuns: 300 },
  )
  expect(blocks).toBeGreaterThan(1)
})
