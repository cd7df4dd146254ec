/** `.ci/search` begins with what has waited longest, and keeps to its minutes. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeClone } from './clone.ts'

const suites = `
suites='
one  0  the first
two  0  the second
once 1  never repeated
'
search_one() { repeat 10 a 'ran a; spend 10'; repeat 10 b 'ran b; spend 10; source ../b'; }
tools_two() { ran tools; }
search_two() { repeat 60 long 'ran long; spend 60'; repeat 10 c 'ran c; spend 10'; }
suite_once() { alone d true; }`

/** Its clock moves only when a step calls `spend MINUTES`. */
function cloneWhereB(script: string) {
  const clone = makeClone(suites)
  clone.write('../b', script)
  clone.write('../now', '0')
  clone.program('date', 'cat ../now')
  clone.program('spend', 'now=$(cat ../now); echo $((now + $1 * 60)) >../now')
  return clone
}

test('without minutes, every repetition runs once', async () => {
  const { code, ran } = await cloneWhereB('').run('search')
  expect([code, ran]).toEqual([0, ['a', 'b', 'tools', 'long', 'c']])
})

test('each search goes on with what has waited longest, also on another commit', async () => {
  const clone = cloneWhereB('')
  const first = await clone.run('search', '--minutes', '25')
  expect(first.ran).toEqual(['a', 'b'])
  expect(first.output).toContain('"two: long" needs a search of 60 minutes.\n2 of 4 repetitions wait')
  clone.commit()
  expect((await clone.run('search', '--minutes=20')).ran).toEqual(['tools', 'c', 'a'])
  expect((await clone.run('search', '--minutes', '61')).ran).toEqual(['tools', 'long', 'b'])
})

test('an interrupted repetition is the first of the next search', async () => {
  const clone = cloneWhereB('kill -INT -- -$$')
  expect(await clone.run('search', 'one')).toMatchObject({ code: 130, ran: ['a', 'b'] })
  clone.write('../b', '')
  expect(await clone.run('search', 'one')).toMatchObject({ code: 0, ran: ['b', 'a'] })
})

test('a failure fails the search, keeps its output, shows in the list, and holds up nothing else', async () => {
  const clone = cloneWhereB('echo seed 4711; false')
  const { code, output } = await clone.run('search', '--minutes', '20')
  expect(code).toBe(1)
  const [, kept] = /The whole output is in (.*)\./.exec(output) ?? []
  expect(readFileSync(join(clone.folder, kept), 'utf8')).toBe('seed 4711\n')
  expect((await clone.run('search', '--list')).output).toMatch(
    /two: long.*\n.*two: c.*\n.*one: a \(pass.*\n.*one: b \(FAIL/,
  )
})

test.for([
  [['--minutes'], 'takes a positive whole number'],
  [['--minutes', '0'], 'takes a positive whole number'],
  [['--minutes', '1h'], 'takes a positive whole number'],
  [['--minutes', '9'], 'takes about 10 minutes'],
  [['three'], 'There is no suite "three"'],
  [['once'], '.ci/full once'],
] as const)('the arguments %j are refused', async ([args, message]) => {
  const { code, ran, output } = await cloneWhereB('').run('search', ...args)
  expect([code, ran]).toEqual([2, []])
  expect(output).toContain(message)
})
