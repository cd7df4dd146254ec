/** The constructor of dates in a program's methods. */
import rfdc from 'rfdc'
import { expect, test } from 'vitest'
import { decodeValue, encodeValue } from '../../../base/index.ts'
import { emptyProgramSet, nextActivation } from '../../../execution/format/program-set.ts'
import { defineProgram, flagsUpTo, manifestOf } from '../../../execution/index.ts'
import { methodGuard } from '../../../src/node/containment/method-guard.ts'
import { MachineHarness, call, payloadOf } from '../../execution/harness.ts'

const RealDate = Date
const madeBefore = new Date(5)
const programOf = (method, guardDateConstructor?) =>
  defineProgram({ name: 'user', version: 1, guardDateConstructor, methods: { method } })

function run(method, guardDateConstructor?, flags = flagsUpTo()) {
  const box = new MachineHarness({ guard: methodGuard, programs: [programOf(method, guardDateConstructor)], flags })
  return decodeValue(payloadOf(box.run(call('user', 'method', encodeValue(null)))))
}

test('the ways in which libraries recognize dates work as outside of a method', () => {
  const inspect = () => {
    class Deadline extends Date {}
    return [new Date(5), madeBefore, structuredClone(madeBefore), new Deadline(5)].map((date) => [
      date.constructor === Date,
      date.constructor.name,
      date instanceof Date,
      Date.prototype.constructor === Date,
      Reflect.ownKeys(date),
      new date.constructor(+date).getTime(),
    ])
  }
  expect(run(inspect)).toEqual(inspect())
})

test("the constructor of a date shows the log's time", () => {
  const drifts = (tx) => {
    const Clock = madeBefore.constructor
    return [+new Clock(), Clock.now(), Date.parse(Clock()), +new Date()].map((ms) => ms - tx.wallTime)
  }
  expect(run(drifts)).toEqual([0, 0, 0, 0])
})

test('a cloner keeps dates wherever it was made and wherever it is used', () => {
  const cloners = [rfdc(), rfdc({ circles: true })]
  run(() => cloners.push(rfdc()))
  const copy = () => cloners.map((clone) => JSON.stringify(clone({ dates: [madeBefore, new Date(5)] })))
  const expected = Array(3).fill(JSON.stringify({ dates: [madeBefore, madeBefore] }))
  expect([run(copy), copy()]).toEqual([expected, expected])
})

test('collections that hold Date find the constructor of a date, and are put back afterwards', () => {
  const list = [RegExp, Date]
  const maps = [new Map([[Date, 1]]), new WeakMap([[Date, 1]])]
  const all = [...maps, new Set(list), new WeakSet(list)]
  const search = () =>
    [madeBefore.constructor, Error].map((key) => [
      all.map((one) => one.has(key)),
      maps.map((one) => one.get(key) ?? 0),
      [list.includes(key), list.indexOf(key), list.indexOf(key, 2), [Date].includes(key)],
      new Map([[Date, 1]]).delete(key),
    ])
  const before = Object.getOwnPropertyDescriptors(Map.prototype).get
  expect(run(search)).toEqual(search())
  expect(Object.getOwnPropertyDescriptors(Map.prototype).get).toEqual(before)
})

test('the application keeps the original constructor', () => {
  run(() => null)
  expect([Date === RealDate, madeBefore.constructor === RealDate]).toEqual([true, true])
})

test('calls from before the flag are replayed with the guard only if their program asked for it', () => {
  const isGuarded = () => madeBefore.constructor === Date
  expect([undefined, true].map((option) => run(isGuarded, option, flagsUpTo(26)))).toEqual([false, true])
  expect(run(isGuarded, false)).toBe(true)
})

test('a version is not activated while a member ignores its option', () => {
  const [on, off, absent] = [true, false, undefined].map((option) => manifestOf([programOf(String, option)], {}, []))
  expect(off).toEqual(absent)
  expect(nextActivation(emptyProgramSet, [on, absent])).toBeUndefined()
  expect(nextActivation(emptyProgramSet, [on, on])?.programs).toHaveLength(1)
})

test('an option that is no boolean is refused', () => {
  expect(() => programOf(String, 'true')).toThrow('must be true or false')
})
