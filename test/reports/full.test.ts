/** `.ci/full` records the steps that have passed, and runs only the others on the same code. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeClone } from './clone.ts'

/** The step `b` runs what the file `../b` says, and the first step counts five tests. */
const suites = `
suites='
one  1  the first
two  2  the second
rare 0  only repeated
'
tools_one() { ran tools; }
suite_one() { alone a 'ran a; echo 5 0 0 >>"$output.counts"'; }
suite_two() { alone b 'ran b; source ../b'; beside c 'ran c'; }
search_rare() { repeat 1 d 'ran d'; }`

function cloneWhereB(script: string) {
  const clone = makeClone(suites)
  clone.write('../b', script)
  return clone
}

test.for(['INT', 'TERM', 'KILL'])('a run that SIG%s has interrupted goes on where it stopped', async (signal) => {
  const clone = cloneWhereB(`kill -${signal} -- -$$`)
  const first = await clone.run('full')
  expect(first.ran).toEqual(['tools', 'a', 'b'])
  expect(first.code).not.toBe(0)
  clone.write('../b', '')
  expect(await clone.run('full')).toMatchObject({ code: 0, ran: ['b', 'c'], last: '8 passed, 0 failed' })
})

test('a step that has failed or was left out runs again, and the others do not', async () => {
  const clone = cloneWhereB('false')
  expect(await clone.run('full', 'two')).toMatchObject({ code: 1, ran: ['b', 'c'], last: '1 passed, 1 failed' })
  clone.write('../b', 'echo "left out: a program is missing"')
  expect(await clone.run('full', 'two')).toMatchObject({ code: 0, ran: ['b'], last: '1 passed, 0 failed' })
  clone.write('../b', '')
  expect(await clone.run('full', 'two')).toMatchObject({ code: 0, ran: ['b'], last: '2 passed, 0 failed' })
  expect(await clone.run('full', 'two')).toMatchObject({ code: 0, ran: [], last: '2 passed, 0 failed' })
})

test('--again runs what has passed, and a failure then replaces the pass', async () => {
  const clone = cloneWhereB('')
  await clone.run('full', 'two')
  clone.write('../b', 'false')
  expect(await clone.run('full', 'two', '--again')).toMatchObject({ code: 1, ran: ['b', 'c'] })
  expect(await clone.run('full', 'two')).toMatchObject({ code: 1, ran: ['b'] })
})

test('a pass counts only for the same commit with the same uncommitted changes', async () => {
  const clone = cloneWhereB('')
  const changes = [
    () => clone.write('new file', 'untracked'),
    () => clone.write('new file', 'still untracked'),
    () => clone.commit(),
    () => clone.write('new file', 'changed'),
  ]
  await clone.run('full', 'two')
  for (const change of changes) {
    change()
    expect((await clone.run('full', 'two')).ran).toEqual(['b', 'c'])
    expect((await clone.run('full', 'two')).ran).toEqual([])
  }
  clone.git('checkout', '--quiet', '--force', 'HEAD~')
  expect((await clone.run('full', 'two')).ran).toEqual([])
})

test('steps are not recorded once the code has changed under the run', async () => {
  const clone = cloneWhereB('touch edited')
  await clone.run('full')
  rmSync(join(clone.folder, 'edited'))
  expect((await clone.run('full')).ran).toEqual(['b', 'c'])
})

test('a copy without git records nothing', async () => {
  const clone = cloneWhereB('')
  rmSync(join(clone.folder, '.git'), { recursive: true })
  await clone.run('full', 'two')
  expect(await clone.run('full', 'two')).toMatchObject({ code: 0, ran: ['b', 'c'] })
})

test.for([
  [['three'], 'There is no suite "three"'],
  [['one two'], 'There is no suite "one two"'],
  [[''], 'There is no suite ""'],
  [['rare'], '.ci/search rare'],
  [['--changed'], '--changed takes a commit'],
  [['--changed', '--list'], '--changed takes a commit'],
  [['--changed', 'mian'], '"mian" is no commit or branch'],
] as const)('the arguments %j are refused', async ([args, message]) => {
  const { code, ran, output } = await makeClone(suites).run('full', ...args)
  expect([code, ran]).toEqual([2, []])
  expect(output).toContain(message)
})
