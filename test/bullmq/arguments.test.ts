/** Whatever a caller passes to the program, its queues stay consistent, and can be obliterated. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { decodeValue, encodeValue, text, utf8 } from '../../base/index.ts'
import { bullmqKeyPrefix, bullmqProgramName } from '../../execution/index.ts'
import { states, under } from '../../src/bullmq/program/codec.ts'
import { bullmqProgram } from '../../src/bullmq/program/index.ts'
import { MachineHarness, call, errorOf, payloadOf } from '../execution/harness.ts'
import { activateAll } from '../support/activation.ts'
import { expectConsistent } from './invariants.ts'

function started() {
  const harness = new MachineHarness({ includedPrograms: [bullmqProgram], activate: false })
  activateAll(harness.machine)
  let logTime = 0
  const apply = (method: string, args) =>
    harness.apply([call(bullmqProgramName, method, encodeValue(args))], (logTime += 300))[0]
  const { start, end } = under(bullmqKeyPrefix)
  return {
    apply,
    run: (...requests) => JSON.parse(decodeValue(payloadOf(apply('add', JSON.stringify(requests)))) as string).answers,
    stored: () =>
      new Map(
        harness.range({ start: utf8(start), end: utf8(end) }).records.map((one) => [text(one.key), text(one.value)]),
      ),
  }
}

// Few names, so that operations meet the same jobs.
const queues = ['bull:a', 'bull:a"/']
const queue = fc.constantFrom(...queues)
const id = fc.constantFrom('a', 'b', '__proto__', '\ud800', '1', '2', 'repeat:a:1000')
const token = fc.constantFrom('t', 't', 't', '0', 'u')
const number = fc.constantFrom(0, 0, 1, 2, 1000, 2000, 1.5)
const flag = fc.boolean()
const json = fc.constantFrom('"x"', JSON.stringify('long'.repeat(200)))
const object = fc.constant('{}')
const maybe = (arbitrary) => fc.option(arbitrary, { nil: undefined, freq: 2 })
const state = fc.constantFrom('completed', 'failed')
const { record } = fc

const parent = record({ queue, id, onFailure: maybe(fc.constantFrom('fail', 'continue', 'ignore', 'drop')) })
const deduplication = record({ id, ttl: number, extend: flag, replace: flag, reschedule: flag, keepLastIfActive: flag })
const draft = record({
  id: maybe(id),
  name: json,
  data: json,
  opts: object,
  timestamp: number,
  delay: maybe(number),
  priority: maybe(number),
  lifo: flag,
  waitsForChildren: maybe(flag),
  parent: maybe(parent),
  deduplication: maybe(deduplication),
  schedulerId: maybe(id),
})
const taker = record({ token, lockMs: number, limiter: maybe(record({ max: number, duration: number })), process: id })
const failure = record({ reason: json, stacktrace: json })
const run = record({ opts: object, priority: number, deduplicationId: maybe(id) })
const scheduler = record({
  name: json,
  data: json,
  opts: object,
  rule: object,
  every: maybe(number),
  offset: maybe(number),
})
const keep = record({ count: maybe(number), age: maybe(number) })
const field = fc.constantFrom('paused', 'concurrency', 'max', 'duration', 'opts.maxLenEvents', '__proto__')

/** Each operation with its weight and its arguments. */
const operations = {
  add: [10, draft],
  addFlow: [2, fc.array(record({ queue, job: draft }), { maxLength: 4 })],
  take: [8, fc.tuple(taker, maybe(fc.array(token, { maxLength: 2 }))).map(([one, further]) => ({ ...one, further }))],
  putBack: [2, fc.tuple(taker, id).map(([one, id]) => ({ ...one, id }))],
  finish: [10, record({ id, token, state, value: json, keep, metricsPoints: number, next: maybe(taker) })],
  delay: [2, record({ id, token, from: number, delay: number, failure: maybe(failure), next: maybe(taker) })],
  retry: [1, record({ id, token, lifo: flag, failure })],
  giveBack: [1, record({ id, token })],
  waitForChildren: [2, record({ id, token, child: maybe(parent) })],
  extendLock: [1, record({ id, token, lockMs: number })],
  recoverStalled: [
    1,
    record({ intervalMs: number, stallsMax: number, cursor: maybe(record({ after: id, sequence: number })) }),
  ],
  setData: [1, record({ id, data: json })],
  setProgress: [1, record({ id, progress: json })],
  log: [2, record({ id, row: json, keep: number })],
  trimLog: [1, record({ id, keep: number })],
  setDelay: [1, record({ id, delay: number })],
  setPriority: [1, record({ id, priority: number, lifo: flag })],
  promote: [1, record({ id })],
  rerun: [2, record({ id, state, lifo: flag })],
  moveToWait: [1, record({ state: fc.constantFrom('completed', 'failed', 'delayed'), until: maybe(number) })],
  remove: [2, record({ id, withChildren: flag })],
  removeUnprocessedChildren: [1, record({ id, after: maybe(fc.constantFrom('u', 'p', 'l', '\ud800')) })],
  leaveParent: [1, record({ id })],
  purge: [1, record({ cursor: record({ states: fc.subarray([...states]), after: maybe(id) }), until: maybe(number) })],
  obliterate: [1, record({ force: flag })],
  cleanUp: [1, record({})],
  upsertScheduler: [2, record({ id, next: maybe(number), scheduler, run })],
  scheduleNext: [1, record({ id, after: id, next: maybe(number), run })],
  removeScheduler: [1, record({ id })],
  removeClaim: [1, record({ id })],
  limitRate: [1, record({ ms: number })],
  changeMeta: [
    1,
    fc.array(record({ field, value: maybe(fc.constantFrom('1', '-1', '1e308', 'x', '')) }), { maxLength: 2 }),
  ],
  pause: [1, record({ isPaused: flag })],
  publish: [1, record({ event: id, fields: fc.array(record({ field, value: id }), { maxLength: 2 }), keep: number })],
  trimEvents: [1, record({ keep: number })],
  listClient: [1, record({ id, description: maybe(id) })],
}

const extremes = [-1, -(2 ** 53) + 1, 2 ** 53 - 1, 1e308, 1e-9, '', '{', '"\ud800"', 'x'.repeat(1001), { toString: 1 }]
const junk = fc.oneof(fc.constantFrom(...extremes), fc.jsonValue({ maxDepth: 1 }))

/** Replaces the value that `path` leads to, choosing among the fields at each level. */
function spoil(value, [choice, ...rest]: number[], replacement) {
  const fields = typeof value === 'object' && value !== null ? Object.keys(value) : []
  if (choice === undefined || fields.length === 0) return replacement
  const chosen = fields[choice % fields.length]
  return Object.assign(Array.isArray(value) ? [] : {}, value, { [chosen]: spoil(value[chosen], rest, replacement) })
}

const wellFormed = fc.oneof(
  ...Object.entries(operations).map(([name, [weight, args]]) => ({
    weight,
    arbitrary: fc.tuple(
      fc.constant(name),
      fc.oneof(fc.constant(queues[0]), queue),
      fc.constantFrom(0, 1000, 2000, 200_000),
      args,
    ),
  })),
)
const spoiled = fc
  .tuple(wellFormed, fc.constantFrom(1, 2, 3, 3, 3, 3), fc.array(fc.nat(20), { minLength: 1, maxLength: 3 }), junk)
  .map(([request, part, path, replacement]) => spoil(request, [part, ...path], replacement))
const request = fc.oneof({ weight: 4, arbitrary: wellFormed }, { weight: 1, arbitrary: spoiled })

test('no sequence of requests makes a call fail, or a queue inconsistent', async () => {
  const calls = fc.array(fc.array(request, { minLength: 1, maxLength: 6 }), { minLength: 30, maxLength: 30 })
  await fc.assert(
    fc.property(calls, (sequence) => {
      const program = started()
      for (const requests of sequence) {
        program.run(...requests)
        expectConsistent(program.stored())
      }
      for (const name of queues)
        program.run(['pause', name, 0, { isPaused: true }], ['obliterate', name, 0, { force: true }])
      const isLeft = (key) => queues.some((name) => key.includes(`${JSON.stringify(name)}/`)) && !key.includes('"/c/')
      expect([...program.stored().keys()].filter(isLeft)).toEqual([])
    }),
    { numRuns: 20 },
  )
})

const job = { name: '"job"', data: '{}', opts: '{}', timestamp: 0 }

test.each([
  ['no text', 'add', 7],
  ['no JSON', 'add', '['],
  ['an inherited name', 'add', '[["constructor","q",0,{}]]'],
  ['too many requests', 'add', JSON.stringify(Array.from({ length: 1001 }, () => ['cleanUp', 'q', 0, {}]))],
  ['a new job for the method that may exceed the quota', 'work', JSON.stringify([['add', 'q', 0, job]])],
])('a call with %s fails whole', (_, method, args) => {
  const program = started()
  expect(errorOf(program.apply(method, args)).code).toBe('ProgramError')
  expect(program.stored().size).toBe(0)
})

test('data that a worker could not parse is refused, and data of any depth needs no stack', () => {
  const deep = '['.repeat(200_000) + ']'.repeat(200_000)
  const add = (fields) => ['add', 'q', 0, { ...job, ...fields }]

  expect(started().run(add({ data: '{' }), add({ opts: 'null' }), add({ id: '2' }), add({ data: deep }))).toEqual([
    { refused: 'invalidArgument', problem: 'data must be JSON' },
    { refused: 'invalidArgument', problem: 'opts must be the JSON of an object' },
    { refused: 'invalidArgument', problem: 'Custom Id cannot be integers' },
    '1',
  ])
})

test('a call that would read without bound is undone', () => {
  const program = started()
  const children = Array.from({ length: 200 }, () => ({ queue: 'q', job: { ...job, parent: { queue: 'q', id: 'p' } } }))
  program.run(['addFlow', 'q', 0, [{ queue: 'q', job: { ...job, id: 'p', waitsForChildren: true } }, ...children]])
  program.run(['take', 'q', 0, { token: 't', lockMs: 1e9 }])
  const removals = Array.from({ length: 1000 }, () => ['remove', 'q', 0, { id: 'p', withChildren: true }])

  expect(errorOf(program.apply('work', JSON.stringify(removals))).details).toMatchObject({ code: 'LimitExceeded' })
})

test('a call that would rewrite the longest metrics for each of its jobs is undone', () => {
  const program = started()
  const ids = Array.from({ length: 20 }, (_, at) => String(at + 1))
  for (const _ of ids) program.run(['add', 'q', 0, job], ['take', 'q', 0, { token: '0', lockMs: 0 }])
  const outcome = { token: '0', state: 'completed', value: '1', keep: {}, metricsPoints: 100_000 }
  const finishes = ids.map((id, at) => ['finish', 'q', at * 6e9, { id, ...outcome }])

  expect(errorOf(program.apply('work', JSON.stringify(finishes))).details).toMatchObject({ code: 'LimitExceeded' })
  expect(program.run(...finishes.slice(0, 3))).toEqual([{}, {}, {}])
})
