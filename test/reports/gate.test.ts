/** The two stages of the gate, with an `npm` that only notes its arguments. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeClone } from './clone.ts'

const firstStage = [
  'compat -- library --release newest',
  'docs:api -- --check',
  'format:check',
  'knip',
  'lint',
  'test --',
  'types',
]

function cloneWhereFails(script: string) {
  const clone = makeClone()
  appendFileSync(join(clone.folder, '.ci/first-stage.sh'), 'unit_tests() { "$@"; }\nwith_release() { "${@:2}"; }\n')
  clone.program('npm', `words="$*"; words=\${words#run --silent }; ran "$words"; [[ $words != '${script}' ]]`)
  clone.program('npx', '')
  return clone
}

test('.ci/check runs the first stage, and the gate goes on after it', async () => {
  const clone = cloneWhereFails('nothing')
  const check = await clone.run('check')
  expect([check.code, check.ran.toSorted(), check.last]).toEqual([0, firstStage, '7 passed, 0 failed'])
  const gate = await clone.run('run')
  expect([gate.code, gate.ran.slice(0, 7).toSorted(), gate.ran[7]]).toEqual([0, firstStage, 'test:slow --'])
})

test.for(['lint', 'test --'])('a failure of "%s" ends the gate after the first stage', async (script) => {
  const { code, ran, last } = await cloneWhereFails(script).run('run')
  expect([code, ran.toSorted(), last]).toEqual([1, firstStage, '6 passed, 1 failed'])
})

test('the second stage goes on after a failure', async () => {
  const { code, ran, last } = await cloneWhereFails('test:slow --').run('run')
  expect([code, last]).toEqual([1, expect.stringMatching(/^\d+ passed, 1 failed$/)])
  expect(ran).toContain('e2e -- tutorial')
})
