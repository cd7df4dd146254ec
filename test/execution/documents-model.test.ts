/** Random work on documents and keys, checked against a simple model. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { anyCapacity } from './capacities.ts'
import { Writer, merge } from './documents-harness.ts'
import { Node, Run, step } from './documents-run.ts'

describe('documents', () => {
  it('are on every node what a simple model says, whatever was flushed, folded and restarted', async () => {
    await fc.assert(
      fc.property(
        fc.tuple(anyCapacity, anyCapacity),
        fc.array(step, { minLength: 10, maxLength: 80, size: 'max' }),
        (capacities, steps) => {
          const run = new Run(capacities)
          for (const [at, one] of steps.entries()) {
            run.step(one)
            if (at % 8 === 0 || at === steps.length - 1) for (const node of run.nodes) run.check(node)
          }
        },
      ),
      { numRuns: Number(process.env['NITROSTATE_RUNS'] ?? 12) },
    )
  })

  it('do not come back when what replaced them has left the disk before them', () => {
    const harness = new Node({ capacity: 2, garbageBytes: 1 })
    harness.shorten()
    const ann = new Writer(2)
    for (let i = 0; i < 60; i++) {
      if (i % 4 === 0) harness.merge('a', new Writer(10 + i).type('x'))
      else if (i % 4 === 1) harness.delete('a')
      else harness.merge('b', ann.type('x'))
      if (i % 7 === 6) expect(harness.fold('b')).toBe('ok')
      harness.flush()
      const hash = harness.hash()
      if (i % 5 === 4) harness.reclaim()
      harness.restart()
      expect(harness.hash()).toBe(hash)
    }
  })

  it('are as they were, whatever bytes are sent as an update', async () => {
    const ann = new Writer(2)
    const start = ann.type('hello')
    const updates = [
      ann.type('!'),
      ann.change((doc) => doc.map('m').set('k', [1, 'two'])),
      ann.change((doc) => doc.text('body').delete(0, 2)),
    ]
    const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 })
    await fc.assert(
      fc.property(fc.constantFrom(...updates), damage, (update, changes) => {
        const bytes = update.slice()
        for (const [at, value] of changes) bytes[at % bytes.length] = value
        const harness = new Node({ capacity: undefined })
        harness.merge('a', start)
        const answer = harness.try(merge('a', bytes))
        const { doc } = new Writer(3)
        doc.apply(start)
        // Every document must accept an update that the log accepts.
        if (answer === 'ok') doc.apply(bytes)
        expect(harness.open('a').value()).toEqual(doc.value())
      }),
      { numRuns: Number(process.env['NITROSTATE_RUNS'] ?? 60) },
    )
  })
})
