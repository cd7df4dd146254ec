/** A compaction with `erase` leaves no deleted value in the stored records of a machine. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { latin1, utf8 } from '../../base/index.ts'
import { encodeCompactArgs, encodeEraseArgs, encodeRemoveArgs, flagsUpTo } from '../../execution/index.ts'
import { activateCommand } from '../support/activation.ts'
import { digestOf } from './digest-of.ts'
import { DocumentHarness, Writer, merge } from './documents-harness.ts'
import { call, cancel, codeOf, del, numbered, open, put, revisionOf, saidYes } from './harness.ts'
import { SignedHarness, openAt } from './signed/harness.ts'

const erase = (revision) => call('kv', 'compact', encodeEraseArgs(revision))
const take = (key, header) =>
  call('kv', 'remove', encodeRemoveArgs({ range: { start: utf8(key) }, prevKv: true }), header)
const stored = ({ disk }) => [...disk].map(([key, value]) => key + latin1(value)).join()
/** It moves one block, and tolerates any garbage that no erasure asks for. */
const step = { toleratedBytes: () => Infinity, stepBytes: 1, roomBytes: Infinity }

function harnessWith(lastFlag = 25, options = {}) {
  const harness = new DocumentHarness({ garbageBytes: Infinity, ...options })
  harness.run(activateCommand({ programs: [], flags: flagsUpTo(lastFlag).filter((flag) => flag > 4) }))
  harness.flush()
  return harness
}

function flushStep(harness) {
  harness.seal(step)
  harness.write()
  harness.flushed()
}

function finish(harness, meanwhile = () => {}) {
  const wanted = harness.machine.erasures.requested
  for (let steps = 0; harness.machine.erasures.finished < wanted; steps++) {
    if (steps > 2_000) throw new Error('the erasure does not end')
    meanwhile()
    flushStep(harness)
  }
}

test('nothing that was deleted or overwritten stays, whenever the machine flushes, writes or restarts', async () => {
  const kinds = fc.constantFrom('put', 'put', 'put', 'delete', 'type', 'deleteDoc', 'flush', 'restart', 'erase')
  const steps = fc.array(fc.tuple(kinds, fc.nat(5)), { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(steps, fc.integer({ min: 2, max: 5 }), (drawn, capacity) => {
      const [harness, steady] = [harnessWith(25, { capacity }), harnessWith()]
      const both = (run) => [harness, steady].forEach(run)
      const live = new Map()
      const deleted = []
      let erased = []
      const drop = (name) => {
        deleted.push(...(live.get(name) ?? []))
        live.delete(name)
      }
      for (const [at, [kind, slot]] of [...drawn, ['erase', 0], ...drawn.slice(0, 9)].entries()) {
        const value = `<value ${at}>`
        const name = kind === 'put' || kind === 'delete' ? `key ${slot}` : `document ${slot}`
        if (kind === 'put' || kind === 'delete' || kind === 'deleteDoc') drop(name)
        if (kind === 'put' || kind === 'type') live.set(name, [...(live.get(name) ?? []), value])
        if (kind === 'put') both((one) => one.run(put(name, value)))
        else if (kind === 'delete') both((one) => one.run(del({ start: utf8(name) })))
        else if (kind === 'type') both((one) => one.run(merge(name, new Writer(at + 1).type(value))))
        else if (kind === 'deleteDoc') both((one) => one.delete(name))
        else if (kind === 'erase') {
          both((one) => one.run(erase(one.machine.revision)))
          erased = [...deleted]
        } else flushStep(harness)
        if (kind === 'restart') harness.restart()
      }
      finish(harness)
      both((one) => one.flush())
      const bytes = stored(harness)
      expect(erased.filter((value) => bytes.includes(value))).toEqual([])
      expect([...live.values()].flat().filter((value) => !bytes.includes(value))).toEqual([])
      harness.restart()
      expect(harness.machine.erasures.requested).toBe(0)
      expect([harness.hash(), digestOf(harness.disk)]).toEqual([steady.hash(), digestOf(steady.disk)])
    }),
    { numRuns: 25 },
  )
})

test('an erasure takes many steps, and ends although garbage and further requests keep coming', () => {
  const harness = harnessWith(25, { capacity: 4 })
  for (let at = 0; at < 100; at++) harness.run(put(`key ${at}`, 'stays'))
  harness.run(merge('name of ada', new Writer(1).type('text of ada')))
  harness.flush()
  harness.delete('name of ada')
  harness.run(erase(harness.machine.revision))
  let steps = 0
  finish(harness, () => harness.apply([put('key 99', `${steps++}`), erase(harness.machine.revision + 1)]))
  expect(steps).toBeGreaterThan(10)
  expect(stored(harness)).not.toContain('of ada')
})

test('a revision that was compacted already is erased, and a future one is refused', () => {
  const harness = harnessWith()
  harness.run(put('ada', 'secret'))
  harness.run(del({ start: utf8('ada') }))
  harness.run(call('kv', 'compact', encodeCompactArgs(revisionOf(harness.run(put('a', '1'))))))
  harness.flush()
  expect(codeOf(harness.run(erase(4)))).toBe('FutureRevision')
  expect(stored(harness)).toContain('secret')
  expect([revisionOf(harness.run(erase(1))), harness.machine.compactRevision]).toEqual([3, 3])
  finish(harness)
  expect(stored(harness)).not.toContain('secret')
})

test('without the flag, the option is refused as arguments that are too long', () => {
  const harness = harnessWith(24)
  harness.run(put('a', '1'))
  expect(harness.run(erase(1))).toEqual(harness.run(call('kv', 'compact', Uint8Array.of(1, 7))))
  expect([codeOf(harness.run(erase(1))), harness.machine.compactRevision]).toEqual(['MalformedFrame', 0])
})

test.each([false, true])('remembered results go, and no command runs twice (restarted: %s)', (restarts) => {
  const harness = harnessWith()
  const commands = [put('ada', 'secret', numbered(1, 1)), take('ada', numbered(1, 2))]
  const [, first] = harness.apply([open(1), ...commands, cancel(1, 3)])
  harness.flush()
  if (restarts) harness.restart()
  harness.run(erase(2))
  finish(harness)
  expect(stored(harness)).not.toContain('secret')
  harness.restart()
  harness.run(put('ada', 'back'))
  const [again, taken, cancelled] = harness.apply([...commands, cancel(1, 3)])
  expect([again, codeOf(taken), saidYes(cancelled), harness.get('ada')]).toEqual([first, 'Superseded', true, 'back'])
})

test('so do the results of signed commands, and no receipt confirms their replacement', () => {
  const harness = new SignedHarness()
  const commands = [put('ada', 'secret', numbered(1, 1)), take('ada', numbered(1, 2))]
  harness.signed('ada', openAt(1, 3), ...commands)
  harness.flush()
  const args = encodeEraseArgs(harness.machine.revision)
  expect(['ada', 'root'].map((user) => codeOf(harness.as(user, 'kv', 'compact', args)))).toEqual([
    'PermissionDenied',
    'ok',
  ])
  finish(harness)
  expect(stored(harness)).not.toContain('secret')
  harness.restart()
  expect(harness.codes('ada', ...commands)).toEqual(['ok!', 'Superseded'])
})
