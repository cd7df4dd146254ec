import { expect, test } from 'vitest'
import { root } from '../sources.ts'
import { judge as judgeWith } from './judge.ts'
import type { TestReport, Verdict } from './judge.ts'

const release = 26
const titles = ['test/b.test.ts: one', 'test/b.test.ts: other: with a colon']

const judge = (report: TestReport, root: string, on: number, maySkip: boolean): Verdict =>
  judgeWith(report, root, on, maySkip, { [release]: titles })

/** A report in which the tests that are known to fail end as `status`, and one more as `other`. */
function reportOf(status: string, other: string): TestReport {
  const known = titles.map((title) => {
    const [file = '', fullName = ''] = title.split(/: (.*)/)
    return { name: `/clone/${file}`, status, assertionResults: [{ fullName, status }] }
  })
  return {
    testResults: [
      ...known,
      { name: '/clone/a.test.ts', status: other, assertionResults: [{ fullName: 'a', status: other }] },
    ],
  }
}

test('a run is good when just those tests fail that are known to', () => {
  const verdict = judge(reportOf('failed', 'passed'), '/clone', release, false)
  expect(verdict).toEqual({ passed: 1, failed: 0, skipped: 0, known: titles.length, problems: [] })
  expect(judge(reportOf('failed', 'passed'), '/clone', 1, false).failed).toBe(titles.length)
})

test('a run is bad when another test fails, or one that is known to fail passes or is gone', () => {
  expect(judge(reportOf('failed', 'failed'), '/clone', release, false).problems).toContain('failed: a.test.ts: a')
  expect(judge(reportOf('passed', 'passed'), '/clone', release, false).failed).toBe(titles.length)
  expect(judge({ testResults: [] }, '/clone', release, false).failed).toBe(titles.length)
})

test('what is known to fail in a file of the other half of the tests is not missed', () => {
  const { testResults } = reportOf('failed', 'passed')
  const failures = { [release]: ['test/tidy.test.ts: one'] }
  expect(judgeWith({ testResults: testResults.slice(-1) }, root, release, false, failures).problems).toEqual([])
})

test('a test may be skipped only where its data is missing', () => {
  expect(judge(reportOf('failed', 'skipped'), '/clone', release, true).skipped).toBe(1)
  expect(judge(reportOf('failed', 'skipped'), '/clone', release, false).problems).toContain(
    'skipped although its data is there: a.test.ts: a',
  )
})
