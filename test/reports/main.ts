/**
 * Evaluates a test run for the scripts in `.ci/`. Its two arguments are the file that vitest's JSON reporter wrote, and
 * a file to which the line `passed failed skipped` is appended. The exit code is 1 if a test failed or was skipped
 * without a reason.
 */
import { appendFileSync, readFileSync } from 'node:fs'
import { root } from '../sources.ts'
import { judge } from './judge.ts'
import type { TestReport } from './judge.ts'

const [reportFile = '', countsFile = ''] = process.argv.slice(2)
const report = JSON.parse(readFileSync(reportFile, 'utf8')) as TestReport
const maySkip = process.env['NITROSTATE_TEST_DATA'] === undefined
const { passed, failed, skipped, problems } = judge(report, root, maySkip)
for (const problem of problems) process.stdout.write(`${problem}\n`)
appendFileSync(countsFile, `${passed} ${failed} ${skipped}\n`)
process.exitCode = problems.length === 0 ? 0 : 1
