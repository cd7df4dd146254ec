import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { properties } from '../../simulator/checkers/checker.ts'
import { divergenceProperties } from '../divergence/checker.ts'
import { meshProperties } from '../mesh/checks.ts'
import { replicaProperties } from '../replicas/checks.ts'
import { mutants, testedMutants } from './all.ts'
import { patched } from './mutant.ts'
import type { Mutant } from './mutant.ts'
import { partOf } from './pool.ts'
import { verdictOf } from './test-judge.ts'

const root = join(import.meta.dirname, '../../..')
const all = [...mutants, ...testedMutants]

test.each(all)('$name: every patch fits the product exactly once and changes it', (mutant) => {
  for (const file of new Set(mutant.patches.map((patch) => patch.file))) {
    const text = readFileSync(join(root, file), 'utf8')
    expect(patched(file, text, mutant)).not.toBe(text)
  }
})

test('mutants have names of their own, a reason, and promises that checkers know', () => {
  expect(new Set(all.map((one) => one.name)).size).toBe(all.length)
  for (const { why } of all) expect(why.length).toBeGreaterThan(20)
  for (const { breaks } of mutants) {
    expect(breaks.length).toBeGreaterThan(0)
    for (const property of breaks)
      expect([...properties, ...meshProperties, ...divergenceProperties, ...replicaProperties]).toContain(property)
  }
})

test.each(testedMutants)('$name: its tests exist', ({ tests: { file, only = '' } }) => {
  expect(readFileSync(join(root, file), 'utf8')).toContain(only)
})

test('a mutant is caught only by a test that passes without it, and that neither hangs nor trips over the patch', () => {
  const passed = { title: 't', status: 'passed', failureMessages: [] }
  const failed = (message: string) => ({ title: 't', status: 'failed', failureMessages: [message] })
  const noticed = failed('AssertionError: expected 1 to be 2')
  expect(verdictOf([passed], [noticed]).isCaught).toBe(true)
  for (const [without, withIt] of [
    [[passed], [passed]],
    [[passed], []],
    [[], [noticed]],
    [[passed, noticed], [noticed]],
    [[passed], [failed('Error: Test timed out in 120000ms.')]],
    [[passed], [failed('Error: STACK_TRACE_ERROR')]],
    [[passed], [failed('ReferenceError: x is not defined')]],
  ])
    expect(verdictOf(without, withIt).isCaught).toBe(false)
})

test('a patch that fits nowhere, or twice, is refused', () => {
  const mutant = (find: string): Mutant => ({
    name: 'm',
    why: '',
    climate: 'rot',
    breaks: [],
    patches: [{ file: 'f', find, replace: 'x' }],
  })
  expect(patched('f', 'a b', mutant('b'))).toBe('a x')
  expect(() => patched('f', 'a b', mutant('c'))).toThrow(/0 times in f/)
  expect(() => patched('f', 'b b', mutant('b'))).toThrow(/2 times in f/)
})

test('the parts that the search runs hold every mutant once', () => {
  const parts = Array.from({ length: 10 }, (_, at) => partOf(all, `${at + 1}/10`))
  expect(parts.flat()).toEqual(all)
  for (const wrong of ['0/10', '11/10', '3', '']) expect(() => partOf(all, wrong)).toThrow('such as 3/10')
})
