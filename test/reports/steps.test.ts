/** The steps of `.ci/run` and `.ci/full`: a run is green only if every step came to its end and passed. */
import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { root } from '../sources.ts'

function runSteps(script: string) {
  const { status, stdout } = spawnSync('bash', ['-c', `source .ci/steps.sh\n${script}\nfinish`], {
    cwd: root,
    encoding: 'utf8',
  })
  return [status, stdout.trimEnd().split('\n').at(-1)]
}

test.for([
  ['all steps pass', 'step a true; queue b true; queue c true; run_queue', 0, '3 passed, 0 failed'],
  ['a command fails in the middle of a step', 'step a "false; true"; step b true', 1, '1 passed, 1 failed'],
  ['a queued step fails', 'queue a false; queue b true; run_queue', 1, '1 passed, 1 failed'],
  ['tests end without a report', 'step a "unit_tests true"', 1, '0 passed, 1 failed'],
  // These steps have a process group of their own, which `kill 0` ends.
  ['a step in the background is killed', 'in_background step a "kill -9 0"; wait', 1, '0 passed, 1 failed'],
  ['a lane is killed with its step', 'queue a "kill -9 0"; queue b true; run_queue', 1, '1 passed, 2 failed'],
])('the exit code and the last line are right when %s', ([, script, status, line]) => {
  expect(runSteps(script)).toEqual([status, line])
})
