import { expect, test } from 'vitest'
import type { Scheduler } from '../../base/index.ts'
import { isNpmShell, whenGone } from '../../src/server/npm-shell.ts'

const npm = (script: string): Record<string, string> => ({ npm_command: 'exec', npm_lifecycle_script: script })

test.each([
  ['nitrostate', 'nitrostate server --data-dir data'],
  ['"nitrostate"', '"nitrostate" server --data-dir data'],
  ['nitrostate server', 'nitrostate server'],
])('the shell in which npm runs %s is watched', (script, line) => {
  expect(isNpmShell(npm(script), ['sh', '-c', line])).toBe(true)
})

test.each([
  ['without npm', {}, ['sh', '-c', 'nitrostate server']],
  ['in the background', npm('nitrostate server & sleep 5'), ['sh', '-c', 'nitrostate server & sleep 5']],
  ['with nohup', npm('nohup nitrostate server'), ['sh', '-c', 'nohup nitrostate server']],
  ['by a program that npm runs', npm('node start.js'), ['sh', '-c', 'nitrostate server']],
  ['by dev', npm('nitrostate'), ['node', 'nitrostate', 'dev']],
  ['by a terminal that has inherited the variables', npm('nitrostate'), ['-bash']],
])('a server that is started %s may outlive its parent', (_how, environment, parent) => {
  expect(isNpmShell(environment, parent)).toBe(false)
})

test('the end of the shell is told once, and not before', () => {
  const due: (() => void)[] = []
  const scheduler: Scheduler = { after: (_ms, run) => (due.push(run), { cancel() {} }), endOfTurn() {} }
  const looks = [true, false, false]
  const told: number[] = []
  whenGone(
    scheduler,
    () => looks.pop() ?? true,
    () => told.push(looks.length),
  )
  for (const run of due) run()
  expect(told).toEqual([0])
})
