import { expect, test } from 'vitest'
import { StateSurvivesCrashes } from '../../../src/testing/checkers/replica/state-survives-crashes.ts'
import { Coverage, addExemptions, exemptIn, exemptionTable } from '../../simulator/coverage-table/coverage.ts'
import { exemptions } from '../../simulator/coverage-table/exemptions.ts'
import { Violations } from '../../../src/testing/checkers/violations.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { QueueChecker } from '../../simulator/workloads/queues/checker.ts'

test('an exemption is counted only when it prevents a violation', () => {
  const [coverage, found] = [new Coverage(), [] as string[]]
  const checker = new StateSurvivesCrashes((what) => found.push(what), exemptIn(coverage))
  checker.damaged('n1')
  for (const hasState of [true, true, false]) {
    expect(coverage.list()).toEqual({})
    if (hasState) checker.loaded('n1')
    checker.opened('n1')
    checker.down('n1')
  }
  expect(found).toEqual([])
  expect(coverage.list()).toEqual({ 'exempt: state survives crashes: the disk was damaged': 1 })
})

test('jobs of a key overlap either by an exemption or as a violation', () => {
  const [coverage, violations] = [new Coverage(), new Violations()]
  const checker = new QueueChecker(violations, exemptIn(coverage))
  const job = (id: string) => checker.asked({ id, key: 'a', delayMs: undefined })
  const ended = checker.began(job('1'), () => 'jobs of a key run alone: the other handler was aborted')
  checker.began(job('2'), () => undefined)
  ended()
  checker.began(job('3'), () => undefined)
  expect(coverage.list()).toEqual({ 'exempt: jobs of a key run alone: the other handler was aborted': 1 })
  expect(violations.found).toEqual(['jobs of a key run alone: job 2 begins while job 1 runs'])
})

test('a cluster counts the exemptions of its checkers, and another run takes over only those', async () => {
  const three = cluster(3, { seed: 1 })
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  const follower = three.leader() === 'n1' ? 'n2' : 'n1'
  three.hangDisk(follower)
  three.stop(follower, 0)
  await three.run(10)
  const sum = new Coverage()
  addExemptions(sum, three.coverage)
  expect(sum.list()).toEqual({ 'exempt: nodes stay up: a pause or a hanging disk has held up a stop': 1 })
})

test('the table shows exemptions that were never used, and no run has to reach them', () => {
  const coverage = new Coverage()
  exemptIn(coverage)(exemptions[1])
  const counts = exemptionTable(coverage, exemptions).map((line) => Number(line.split(' ').at(-1)))
  expect(counts).toEqual(exemptions.map((_, at) => (at === 1 ? 1 : 0)))
  expect(coverage.missing().filter((row) => row.startsWith('exempt: '))).toEqual([])
})
