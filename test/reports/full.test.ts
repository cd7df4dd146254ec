/** `.ci/full` records the steps that have passed, and runs only the others on the same code. */
import { appendFileSync, rmSync } from 'node:fs'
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

test('a run with --again that is interrupted goes on where it stopped', async () => {
  const clone = cloneWhereB('')
  await clone.run('full')
  clone.write('../b', 'kill -KILL -- -$$')
  await clone.run('full', '--again')
  clone.write('../b', '')
  expect((await clone.run('full')).ran).toEqual(['b', 'c'])
})

test('no queued step begins after the run was killed', async () => {
  const wait = 'while kill -0 $$; do :; done'
  const clone = makeClone(
    `${suites}\nsuite_two() { beside a 'kill -9 $$; ${wait}'; beside b '${wait}'; beside c 'ran c'; }`,
  )
  expect((await clone.run('full', 'two')).ran).toEqual([])
})

test('a torn line in the record hides no later failure', async () => {
  const clone = cloneWhereB('')
  await clone.run('full', 'two')
  appendFileSync(join(clone.folder, '.ci/state/full', clone.git('rev-parse', 'HEAD')), 'one: a\t5')
  clone.write('../b', 'false')
  await clone.run('full', 'two', '--again')
  expect(await clone.run('full', 'two')).toMatchObject({ code: 1, ran: ['b'] })
})

test('steps that have run without the tools of their suite run again', async () => {
  const clone = makeClone(`${suites}\ntools_one() { ran tools; source ../tools; }`)
  clone.write('../b', '')
  clone.write('../tools', 'false')
  expect((await clone.run('full')).code).toBe(1)
  clone.write('../tools', '')
  expect(await clone.run('full')).toMatchObject({ code: 0, ran: ['tools', 'a'] })
})

test('changed code does not count as its commit when git cannot tell what has changed', async () => {
  const clone = cloneWhereB('')
  await clone.run('full', 'two')
  clone.write('new file', '')
  clone.write('.git/index', 'damaged')
  expect((await clone.run('full', 'two')).ran).toEqual(['b', 'c'])
})

test('--changed fails when git cannot compare the commits', async () => {
  const clone = cloneWhereB('')
  const tree = clone.git('rev-parse', 'HEAD^{tree}')
  clone.write('new file', '')
  clone.commit()
  rmSync(join(clone.folder, '.git/objects', tree.slice(0, 2), tree.slice(2)))
  expect((await clone.run('full', '--changed', 'HEAD~')).code).not.toBe(0)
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
  [['--lst'], 'There is no option --lst'],
  [['rare'], '.ci/search rare'],
  [['--changed'], '--changed takes a commit'],
  [['--changed', '--list'], '--changed takes a commit'],
  [['--changed', 'mian'], '"mian" is no commit or branch'],
] as const)('the arguments %j are refused', async ([args, message]) => {
  const { code, ran, output } = await makeClone(suites).run('full', ...args)
  expect([code, ran]).toEqual([2, []])
  expect(output).toContain(message)
})
