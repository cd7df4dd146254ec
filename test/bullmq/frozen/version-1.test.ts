/** Members replay the calls in their logs, and members of two releases run side by side. So a released version never changes. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { strictMethodGuard } from '../../../src/node/containment/method-guard.ts'
import { codeFolder, digestOfCode, readRecording, replay } from './recording.ts'

const { code, steps } = readRecording()
const advice = 'until version 1 is released, run "npm run record:bullmq"; afterwards a change needs a new version'

test.each([
  ['as a node without programs runs them', {}],
  ['also under the guards, and when each runs twice', { guard: strictMethodGuard, checkPrograms: true }],
])('the recorded calls give the recorded results and states, %s', (_, options) => {
  for (const [at, step] of replay(steps, options).entries()) expect(step, `call ${at}: ${advice}`).toEqual(steps[at])
})

test('the code is the one that was recorded, since no recording takes every branch', () => {
  expect(digestOfCode(), advice).toBe(code)
})

test('the recording has every operation', async () => {
  const files = readdirSync(codeFolder).filter((name) => name.endsWith('.ts'))
  const exported = (await Promise.all(files.map((name) => import(join(codeFolder, name))))).flatMap(Object.entries)
  const operations = exported.flatMap(([name, table]) => (name.endsWith('Operations') ? Object.keys(table) : []))
  const succeeded = steps.filter(({ result }) => typeof result === 'string')
  const recorded = new Set(succeeded.flatMap(({ args }) => JSON.parse(args).map(([operation]) => operation)))
  expect(operations).toContain('take')
  expect(
    operations.filter((name) => !recorded.has(name)),
    'use them in workload.ts',
  ).toEqual([])
})
