import { expect, test, vi } from 'vitest'
import { addBftCheckers } from '../../simulator/checkers/bft/standard.ts'
import { Checkers, properties } from '../../simulator/checkers/checker.ts'
import { addStandardCheckers } from '../../simulator/checkers/standard.ts'
import { DocumentLog } from '../../simulator/checkers/documents/log.ts'
import { addBftDocumentCheckers } from '../../simulator/checkers/documents/standard.ts'
import { addDrawCheckers } from '../../simulator/checkers/draws/standard.ts'
import { SyncLog } from '../../simulator/checkers/sync/log.ts'
import { Violations } from '../../../src/testing/checkers/violations.ts'
import { entry, machine, message, uncounted } from './fixtures.ts'

test('every report reaches those who listen to it, pictures first, with the name of the node', () => {
  const checkers = new Checkers(new Violations())
  const heard: string[] = []
  checkers.add({ applied: (node, { index }) => heard.push(`picture ${node} ${index}`) })
  checkers.add({
    property: 'equal state',
    applied: (node, { index }) => heard.push(`checker ${node} ${index}`),
    sent: (node, { type }) => heard.push(`checker ${node} ${type}`),
    down: (node) => heard.push(`checker ${node} down`),
  })
  const observer = checkers.observer('n1')
  observer.applied(entry(1, 1), machine(1))
  observer.sent(message('MsgApp'))
  observer.leads(3)
  checkers.down('n1')
  expect(heard).toEqual(['picture n1 1', 'checker n1 1', 'checker n1 MsgApp', 'checker n1 down'])
})

test('a violation names the promise it broke, and a hundred of them are enough', () => {
  const violations = new Violations()
  const checkers = new Checkers(violations)
  checkers.reportOf('election safety')('two leaders')
  expect(violations.found).toEqual(['election safety: two leaders'])
  for (let i = 0; i < 200; i++) violations.add('progress', `${i}`)
  expect(violations.all).toHaveLength(100)
})

test('each promise about nodes and clients has a checker', () => {
  const checkers = new Checkers(new Violations())
  const names: string[] = []
  const add = checkers.add.bind(checkers)
  checkers.add = (one) => {
    if ('property' in one) names.push(String(one.property))
    return add(one)
  }
  const hears = [vi.spyOn(SyncLog.prototype, 'add'), vi.spyOn(DocumentLog.prototype, 'add')]
  const run = { nowMs: () => 0, recentMs: 400, skew: 0, violations: new Violations() }
  for (const consensus of ['raft', 'bft'] as const) addStandardCheckers(checkers, { consensus, ...run })
  addBftCheckers(checkers, { nowMs: run.nowMs, isHonest: () => true, answerBytesPerSecond: undefined })
  addBftDocumentCheckers(checkers, new DocumentLog(), 0, uncounted)
  // The checkers of draws have no `property` field, so they are identified by the reporters that they request.
  const reports = vi.spyOn(checkers, 'reportOf')
  addDrawCheckers(checkers, true, uncounted)
  names.push(...reports.mock.calls.map(([property]) => property))
  // Some checkers listen only to the log of locks or documents, and are not added to `checkers`.
  for (const log of hears) {
    for (const [one] of log.mock.calls) if ('property' in one) names.push(String(one.property))
    log.mockRestore()
  }
  // The simulation and its workloads check these directly.
  const byTheRun = [
    'progress',
    'convergence',
    'backlogs are worked off',
    'quotas hold',
    'ranges see pending changes',
    'reserves hold',
    'nodes stay up',
    'damage is repaired',
    'requests end in time',
    'refusals match shortages',
    'nothing left behind',
    'permissions hold',
    'due times run once',
    'crashing releases are rolled back',
    'jobs are handed over',
    'wall clock ends no grant',
    'items have one owner',
    'replays keep answers',
    'folds are right',
    'what is wanted runs',
    ...['queues keep their jobs', 'no job is stranded', 'jobs take effect once'],
    ...['jobs of a key run in order', 'jobs of a key run alone', 'counts equal jobs'],
    ...['urgent jobs run first', 'jobs get their attempts', 'paused queues start no job'],
    ...['one value for a name', 'draws are true', 'the key stays', 'draws come'],
    ...['the version in force answers', 'modules count each call once', 'modules begin afresh'],
    ...['modules compute alike', 'modules keep to their folder', 'queries of modules change nothing', 'modules answer'],
    ...['receipts are true', 'honest members prove their answers', 'signed commands run once', 'not executed is true'],
    'ended credentials open nothing',
    ...['only users write as users', 'keys stay with their users', 'operators decide'],
  ]
  expect([...new Set([...names, ...byTheRun])].toSorted()).toEqual([...properties].toSorted())
})
