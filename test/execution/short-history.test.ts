/** Keys under the prefixes that a program names have a short history, which costs other keys nothing and hides no gap. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { encodeValue, latin1, text, utf8 } from '../../base/index.ts'
import {
  decodeHistoryResult,
  defineProgram,
  encodeCompactArgs,
  encodeEraseArgs,
  encodeHistoryArgs,
  flagsUpTo,
  manifestOf,
  metadataKey,
} from '../../execution/index.ts'
import { mayCoverStreamKeys } from '../../execution/format/permission-key.ts'
import { State } from '../../execution/keys/state.ts'
import { digestOf } from './digest-of.ts'
import { MachineHarness, call, del, payloadOf, put } from './harness.ts'

const methods = {
  /** Puts and deletes keys in one revision, and emits an event under those that end with `!`. */
  change(tx, changes) {
    for (const [key, value] of changes) {
      if (key.endsWith('!')) tx.emit(key, value ?? '')
      else if (value === null) tx.delete(key)
      else tx.put(key, value)
    }
  },
}
const programs = ['jobs', 'mails'].map((name) =>
  defineProgram({ name, version: 1, methods, shortHistory: [`${name}/`] }),
)
const change = (changes, program = 'jobs') => call(program, 'change', encodeValue(changes))
const configure = (changes) => call('nitro cluster', 'configure', encodeValue(changes))
const prefixed = (prefix) => ({ start: utf8(`${prefix}/`), end: utf8(`${prefix}0`) })
const everything = { start: utf8('a'), fromKey: true }
const compacted = expect.objectContaining({ code: 'Compacted' })

/** Its short history holds 500 bytes. */
function member(options = {}, settings = {}) {
  const harness = new MachineHarness({ programs, ...options })
  payloadOf(harness.run(configure({ historyBytes: 32_000, ...settings })))
  harness.flush()
  return harness
}

/** Adds and finishes jobs for some seconds of log time. Each takes two revisions. */
function work(harness, jobs) {
  for (let job = 0; job < jobs; job++) {
    const key = `jobs/${job}`
    harness.apply([change([[key, 'new']]), change([[key, null]])], harness.machine.logTime + 100)
    if (job % 7 === 0) harness.flush()
  }
}

test('finished jobs leave, and do not push out the history of another key, also across restarts', () => {
  const harness = member({}, { historyRevisions: 5 })
  harness.apply([put('config', 'old'), put('config', 'new')])
  for (let round = 0; round < 3; round++) {
    work(harness, 200)
    harness.flush()
    harness.restart()
  }
  expect(text(harness.range({ start: utf8('config'), revision: 1 }).records[0].value)).toBe('old')
  expect(harness.machine.space.historyBytes).toBeLessThan(4_000)
  expect(harness.machine.indexBytes).toBeLessThan(4_000)
})

test('a revision that also changes another key counts', () => {
  const harness = member({}, { historyRevisions: 5 })
  for (let n = 0; n < 20; n++) {
    harness.run(change(['jobs/1', 'config'].map((key) => [key, `${n}`])))
  }
  expect(harness.machine.compactRevision).toBe(15)
})

test('only a reader that covers dropped changes is refused, and is told where it can begin', () => {
  const harness = member()
  harness.run(change([['mails/1', 'sent']], 'mails'))
  harness.run(put('config', 'v'))
  work(harness, 100)
  const { machine } = harness
  const first = machine.shortCompactRevision
  for (const range of [prefixed('jobs'), everything, { start: utf8('jobs/0') }]) {
    expect(() => harness.range({ ...range, revision: first - 1 })).toThrow(
      expect.objectContaining({ code: 'Compacted', details: { compactRevision: first, shortHistory: true } }),
    )
    expect(harness.range({ ...range, revision: first }).revision).toBe(machine.revision)
  }
  expect(() => machine.visitEvents(2, () => true)).toThrow(compacted)
  // An idle prefix is readable since its last change.
  expect(harness.range({ ...prefixed('mails'), revision: 2 }).count).toBe(1)
  expect(harness.range({ start: utf8('a'), end: utf8('jobs/'), revision: 2 }).count).toBe(1)
  const versions = machine.query('kv', 'history', encodeHistoryArgs({ key: utf8('jobs/0') }))
  expect(decodeHistoryResult(payloadOf(versions))).toMatchObject({ compactRevision: first, versions: [] })
})

test('before flag 27 the option does nothing, and the state keeps the format of the previous release', () => {
  const harness = member({ flags: flagsUpTo(26) }, { historyBytes: 1_000_000, historyRevisions: 150 })
  work(harness, 100)
  harness.flush()
  expect([harness.machine.compactRevision, harness.machine.shortCompactRevision]).toEqual([50, 50])
  expect(harness.disk.get(latin1(metadataKey))[0]).toBe(2)
})

test('an erasure waits until the short history has left the disk', () => {
  const harness = member({ garbageBytes: Infinity })
  harness.apply([change([['jobs/1', 'SECRET']]), change([['jobs/1', null]]), call('kv', 'compact', encodeEraseArgs(2))])
  for (let flushes = 0; harness.machine.erasures.finished === 0; flushes++) {
    expect(flushes).toBeLessThan(100)
    harness.seal({ toleratedBytes: () => Infinity, stepBytes: 1, roomBytes: Infinity })
    harness.write()
    harness.flushed()
  }
  expect([...harness.disk.values()].map((value) => latin1(value)).join()).not.toContain('SECRET')
})

test('the changes of other keys keep no page of short records alive', () => {
  const state = new State(() => undefined, 0, 4)
  state.short.addPrefix('jobs/')
  const pages = new Set()
  for (let n = 0; n < 8; n++) {
    for (const key of ['jobs/1', 'jobs/2', 'jobs/3', 'config']) state.put(utf8(key), utf8('v'), ++state.revision, 0)
    pages.add(state.current('config') >> 14)
  }
  expect(pages.size).toBe(2)
})

test('the notices of queues matter only to ranges that can hold the key of a queue', () => {
  const covering = [
    ['\0n', '\0o'],
    ['\0nshop/', '\0nshop0'],
    ['\0nshop/streams/q', '\0nshop/streams/q\0'],
    ['\0na/z', '\0nc'],
  ]
  const apart = [
    ['\0nshop/services/', '\0nshop/services0'],
    ['\0s', '\0t'],
    ['\x01', undefined],
  ]
  expect(covering.filter(([start, stop]) => !mayCoverStreamKeys(start, stop))).toEqual([])
  expect(apart.filter(([start, stop]) => mayCoverStreamKeys(start, stop))).toEqual([])
})

test('bad prefixes are refused, and other prefixes make another version', () => {
  const withPrefixes = (shortHistory) => defineProgram({ name: 'p', version: 1, methods, shortHistory })
  for (const bad of [true, 'p/', [''], ['\0q'], [1], ['p'.repeat(65)], Array(9).fill('p/')])
    expect(() => withPrefixes(bad)).toThrow(/shortHistory must list/)
  const hashes = [undefined, ['a/'], ['b/']].map((one) => manifestOf([withPrefixes(one)]).programs[0].hash)
  expect(new Set(hashes).size).toBe(3)
})

const key = fc.constantFrom('a', 'jobs/1', 'jobs/2', 'jobs/3', 'k', 'mails/1', 'mails/2')
const changes = fc.uniqueArray(
  fc.tuple(fc.oneof(key, key, fc.constantFrom('jobs/!', 'k!')), fc.option(fc.constantFrom('x', 'y'), { freq: 3 })),
  { selector: ([name]) => name, maxLength: 3 },
)
const step = fc.oneof(
  { weight: 6, arbitrary: fc.tuple(fc.constant('put'), key) },
  { weight: 2, arbitrary: fc.tuple(fc.constant('delete'), key) },
  { weight: 3, arbitrary: fc.tuple(fc.constantFrom('jobs', 'jobs', 'mails'), changes) },
  { weight: 1, arbitrary: fc.tuple(fc.constant('compact'), fc.integer({ min: 5, max: 30 })) },
)
const chore = fc.constantFrom('none', 'none', 'none', 'seal', 'flush', 'restart')

function commandOf([kind, what], revision) {
  if (kind === 'put') return put(what, `${revision}`)
  if (kind === 'delete') return del({ start: utf8(what) })
  return kind === 'compact'
    ? call('kv', 'compact', encodeCompactArgs(Math.max(0, revision - what)))
    : change(what, kind)
}

function eventsOf({ machine }, from, [start, end]) {
  const events = []
  const visit = (event) => {
    const previous = event.revision === from ? undefined : event.previous()?.modRevision
    if (event.key >= start && event.key < end)
      events.push([event.revision, event.position, event.kind, event.key, previous])
    return true
  }
  machine.visitEvents(from, visit, 'retained')
  return events
}

const recordsOf = ({ count, records }) => [count, records.map(({ key, modRevision }) => [text(key), modRevision])]

/** Every range at every revision is either refused, or as on a machine that keeps everything. Returns the refusals. */
function compare(harness, whole) {
  const refused = []
  for (const bounds of [
    ['a', 'z'],
    ['a', 'jobs/'],
    ['jobs/', 'jobs0'],
    ['mails/2', 'z'],
  ]) {
    const [start, end] = bounds
    for (let revision = 1; revision <= whole.machine.revision; revision++) {
      const request = { start: utf8(start), end: utf8(end), revision }
      if (harness.machine.compactionOf(revision, { start, end, emits: true }) === undefined) {
        expect(recordsOf(harness.range(request))).toEqual(recordsOf(whole.range(request)))
        expect(eventsOf(harness, revision, bounds)).toEqual(eventsOf(whole, revision, bounds))
      } else {
        expect(end !== 'jobs/' || revision < harness.machine.compactRevision).toBe(true)
        refused.push([start, revision])
      }
    }
  }
  return refused
}

test('members that flush and restart at other times are equal, and answer rightly or with Compacted', async () => {
  const rounds = fc.array(fc.tuple(fc.array(step, { maxLength: 3 }), chore, chore), { minLength: 40, maxLength: 50 })
  let withShortRefusals = 0
  await fc.assert(
    fc.property(rounds, (drawn) => {
      const whole = member({ flags: flagsUpTo(26) }, { historyBytes: 0 })
      const members = [2, 5].map((capacity) => member({ capacity, garbageBytes: 0 }, { historyBytes: 16_000 }))
      for (const [at, [steps, ...chores]] of drawn.entries()) {
        const commands = steps.map((one) => commandOf(one, whole.machine.revision))
        whole.apply(
          commands.filter((_, index) => steps[index][0] !== 'compact'),
          400 * at,
        )
        const results = members.map((harness, index) => {
          const answers = harness.apply(commands, 400 * at)
          if (chores[index] === 'seal') harness.seal()
          else if (chores[index] !== 'none') for (let twice = 0; twice < 2; twice++) harness.flush()
          if (chores[index] === 'restart') harness.restart()
          return [answers, harness.hash(), harness.machine.space.historyBytes]
        })
        expect(results[0]).toEqual(results[1])
      }
      const [refused, others] = members.map((harness) => compare(harness, whole))
      expect(refused).toEqual(others)
      if (refused.some(([, revision]) => revision >= members[0].machine.compactRevision)) withShortRefusals++
      for (const harness of [...members, ...members]) harness.flush()
      expect(digestOf(members[0].disk)).toBe(digestOf(members[1].disk))
    }),
    // Shrinking fifty rounds takes minutes.
    { numRuns: 15, endOnFailure: true },
  )
  expect(withShortRefusals).toBeGreaterThan(3)
})
