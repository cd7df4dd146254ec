/**
 * Tests the checkers of streams, broadcasts and settings over a real state machine, with facts that satisfy their
 * properties and facts that violate them.
 */
import { expect, test } from 'vitest'
import { present, utf8 } from '../../../base/index.ts'
import { waitingIdOf } from '../../../execution/index.ts'
import { put } from '../../../src/store/index.ts'
import { Checkers } from '../../simulator/checkers/checker.ts'
import { History } from '../../../src/testing/history/history.ts'
import { OneHistory } from '../../simulator/checkers/store/one-history.ts'
import { effectKey, labelled } from '../../simulator/checkers/streams/facts.ts'
import type { StreamFact } from '../../simulator/checkers/streams/facts.ts'
import { addStreamCheckers } from '../../simulator/checkers/streams/standard.ts'
import { Violations } from '../../../src/testing/checkers/violations.ts'
import { StreamHarness } from '../../execution/streams-harness.ts'
import { entry, uncounted } from './fixtures.ts'

const [stream, group, name] = ['orders', 'billing', 'default/orders']

/** A stream with one partition and one group, whose commands all checkers of streams see. */
async function scene(flags?: number[]) {
  const box = new StreamHarness({ streamSizes: { blockBytes: 1, ids: 2 } }, flags)
  const violations = new Violations()
  const checkers = new Checkers(violations)
  addStreamCheckers(checkers, checkers.add(new OneHistory(() => 0, checkers.reportOf('one history'))), uncounted)
  box.ran = () => checkers.observer('n1').applied?.(entry(box.machine.appliedIndex, 1), box.machine)
  await box.streams.set(name, { partitions: 1 })
  await box.streams.begin(name, group, 1)
  const tell = (...facts: StreamFact[]): void => facts.forEach((fact) => checkers.told(fact))
  return {
    box,
    tell,
    inMachine: present(box.machine.streams.find(name), name),
    ask: (label: number, { key, id }: { key?: string; id?: string } = {}) =>
      tell({ kind: 'append began', stream, labels: [label], key, id, source: 'app' }),
    append: (label: number, options: { key?: string; id?: string } = {}) =>
      box.streams.append(name, [{ value: labelled(label, 20), ...options }]),
    /** The event has its sequence as its label. */
    handler: (kind: 'event begun' | 'event handled', sequence: number, hasEffect = false) =>
      tell({ kind, stream, group, sequence, label: sequence, hasEffect }),
    move: (next: number) => box.streams.move(name, group, [{ partition: 0, next }]),
    async bury(from: number) {
      const { events } = await box.streams.read(name, { from })
      await box.streams.bury(name, group, present(events[0], 'an event'), { attempts: 3, reason: 'no' })
    },
    async found() {
      await box.store.put('last', 'entry')
      checkers.finished({ history: new History(checkers), finals: new Map() })
      return violations.found
    },
  }
}

test('appends of one process with one key are in the log in the order of their calls', async () => {
  const { ask, append, found } = await scene()
  const keys = ['a', 'b', 'a', 'a']
  for (const [at, key] of keys.entries()) ask(at + 1, { key })
  for (const label of [2, 1, 4, 3]) await append(label, { key: keys[label - 1] ?? '' })
  expect(await found()).toEqual([
    'keys keep their order: app appended #3 before #4 with the key a; orders has them as 4 and 3',
  ])
})

test('no handler gets an event before the one before it with its key is handled or buried', async () => {
  const { append, handler, bury, found } = await scene()
  for (const label of [1, 2, 3, 4]) await append(label, { key: 'a' })
  await append(5, { key: 'b' })
  handler('event begun', 5)
  await bury(1)
  handler('event begun', 2)
  handler('event handled', 2)
  handler('event begun', 3)
  handler('event begun', 4)
  handler('event handled', 3)
  expect(await found()).toEqual([
    'keys keep their order: billing got event 4 of orders before it was done with 3; both have the key a',
  ])
})

test('what was acknowledged is in the log under its sequence, or an event with its id is', async () => {
  const { ask, append, tell, found } = await scene()
  for (const label of [1, 2]) ask(label, { id: 'x' })
  for (const label of [3, 4]) ask(label)
  await append(1, { id: 'x' })
  for (const [label, sequence] of [
    [1, 1],
    [2, 1],
    [3, 1],
    [4, 2],
  ] as const)
    tell({ kind: 'append ended', label, outcome: { sequence } })
  expect(await found()).toEqual([
    'no event is lost: a producer was told that #3 is event 1 of orders; the log has #1 there',
    'no event is lost: a producer was told that #4 is event 2 of orders; the log has nothing there',
  ])
})

test('a reader gets every event that retention has left, up to the last one that was acknowledged', async () => {
  const { box, ask, append, tell, found } = await scene()
  for (const label of [1, 2, 3, 4]) await append(label)
  await box.streams.set(name, { retainBytes: 60 })
  ask(4)
  tell({ kind: 'append ended', label: 4, outcome: { sequence: 4 } })
  for (const [reader, sequences] of [
    [2, 3, 4],
    [2, 4],
    [2, 3],
    [2, 3, 3, 4],
  ].entries()) {
    tell({ kind: 'reading began', reader, stream, from: 1 })
    for (const sequence of sequences) tell({ kind: 'event read', reader, sequence, label: sequence })
    tell({ kind: 'reading ended', reader })
  }
  expect(await found()).toEqual([
    'no event is lost: reader 3 of orders got 3 in place of 4',
    'no event is lost: reader 1 of orders missed 3 to 3',
    'no event is lost: reader 2 of orders missed 4 to 4',
  ])
})

test('events go only when they are too old, or enough others are left', async () => {
  const { box, append, inMachine, found } = await scene()
  await box.streams.set(name, { retainMs: 1_000 })
  await append(1)
  box.logTime = 1_001
  await append(2)
  expect(inMachine.first).toBe(2)
  inMachine.blocks.shift()
  expect(await found()).toEqual([expect.stringMatching(/^no event is lost: orders dropped 2 to 2 after 0 ms/)])
})

test('a group moves past an event only when it is handled or buried', async () => {
  const { append, handler, move, bury, found } = await scene()
  for (const label of [1, 2, 3]) await append(label)
  handler('event handled', 1)
  await bury(2)
  handler('event begun', 3)
  await move(4)
  expect(await found()).toEqual([
    'no event is lost: billing has moved past event 3 of orders, which is neither handled nor buried',
  ])
})

test('no append is there twice, nor one that surely was not executed, nor an id that is still to be known', async () => {
  const { ask, append, tell, inMachine, found } = await scene()
  for (const [at, id] of ['x', 'y', 'z', 'x'].entries()) await append(at + 1, { id })
  inMachine.ids = undefined
  await append(5, { id: 'z' })
  await append(1)
  for (const [label, executed] of [
    [6, 'maybe'],
    [7, 'no'],
  ] as const) {
    ask(label)
    tell({ kind: 'append ended', label, outcome: { executed } })
    await append(label)
  }
  expect(await found()).toEqual([
    'events are appended once: event 5 of orders has the id "z", as event 3 has',
    'events are appended once: #1 is event 1 of orders, and event 6 of orders',
    'events are appended once: #7 was surely not appended, but is event 8 of orders',
  ])
})

test('the effect of an event is written once, in the step that moves its group, unless it is buried', async () => {
  const { box, append, handler, move, bury, found } = await scene()
  const effect = (sequence: number) => box.store.txn().then(put(effectKey({ stream, group, sequence }), ''))
  const behind = (sequence: number) => box.streams.moved(name, group, [{ partition: 0, next: sequence + 1 }])
  for (const label of [1, 2, 3, 4, 5, 6]) {
    await append(label)
    handler('event begun', label, true)
  }
  await effect(1).then(behind(1)).commit()
  await bury(2)
  await effect(3).commit()
  await effect(3).then(behind(3)).commit()
  await effect(4).commit()
  await bury(4)
  handler('event handled', 5, true)
  await move(6)
  await effect(6).commit()
  expect((await found()).map((what) => what.replace('effects of events are there once: ', ''))).toEqual([
    'billing has moved past event 5 of orders without its effect',
    'the effect of event 3 of orders in billing was written 2 times',
    'the effect of event 4 of orders in billing is there, and so is its dead letter',
    'the effect of event 6 of orders in billing is there, but the group is before it',
  ])
})

test('while a key waits, its group is past the later events of other keys only', async () => {
  const { box, append, handler, found } = await scene([1, 2, 3, 4, 5, 11, 13])
  for (const [at, key] of ['a', 'b', 'c'].entries()) await append(at + 1, { key })
  for (const [key, next] of Object.entries({ a: 1, c: 3 })) {
    const waiting = {
      id: waitingIdOf(utf8(key), next),
      next,
      version: 1,
      attempts: 1,
      crashes: 0,
      sinceMs: 0,
      dueMs: 0,
    }
    await box.streams.move(name, group, [{ partition: 0, next: next + 1, waitingKey: waiting }])
  }
  for (const sequence of [2, 3]) {
    handler('event begun', sequence, true)
    await box.store.put(effectKey({ stream, group, sequence }), '')
  }
  expect(await found()).toEqual([
    'effects of events are there once: the effect of event 3 of orders in billing is there, but the group is before it',
  ])
})

test('a place never goes back, so no event is buried twice', async () => {
  const { append, bury, inMachine, found } = await scene()
  await append(1)
  await bury(1)
  inMachine.groups.get(group)?.places.fill({ next: 1, attempts: 0 })
  await append(2)
  await bury(1)
  expect(await found()).toEqual([
    'places never go back: in partition 0 of orders, billing went from 2 (0 attempts) to 1 (0 attempts)',
    'effects of events are there once: orders.dead.billing has event 1 as 1 and as 2',
  ])
})

test('a notice reaches one member of each queue at most, and no subscription twice', async () => {
  const { tell, found } = await scene()
  const got = (notice: number, source: string, queue?: string): StreamFact => ({
    kind: 'notice handled',
    notice,
    source,
    queue,
  })
  tell(got(1, 'a'), got(1, 'b'), got(1, 'a', 'desk'), got(1, 'a', 'door'), got(2, 'b', 'desk'))
  tell(got(1, 'b', 'desk'), got(1, 'b'))
  expect(await found()).toEqual([
    'notices come at most once: notice 1 for the queue desk was handled by a, and again by b',
    'notices come at most once: notice 1 for b was handled by b, and again by b',
  ])
})

test('in the end every app has the settings of the cluster', async () => {
  const { tell, found } = await scene()
  tell({ kind: 'settings seen', app: 'a', value: '1' }, { kind: 'settings seen', app: 'b', value: '1' })
  tell({ kind: 'settings final', value: '2' }, { kind: 'settings seen', app: 'a', value: '2' })
  expect(await found()).toEqual(['settings end equal: b has 1; the cluster has 2'])
})
