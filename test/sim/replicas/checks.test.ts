import { expect, test, vi } from 'vitest'
import { Grants, KeptData, Meetings, VoterCount } from './checks.ts'

function twoClusters(hidden: readonly string[]) {
  const [split, fall] = [vi.fn<(what: string) => void>(), vi.fn<(what: string) => void>()]
  const exempt = vi.fn<(name: string) => true>()
  const grants = new Grants(split, fall, exempt)
  grants.founded('old', [])
  grants.granted({ cluster: 'old', token: 10, askedMs: 0, atMs: 1 })
  grants.founded('new', hidden)
  return { grants, split, fall, exempt }
}

test.each([
  { hidden: [], askedMs: 4, reports: 1 },
  { hidden: [], askedMs: 2, reports: 0 },
  { hidden: ['old'], askedMs: 4, reports: 0 },
])('an older cluster may grant after a newer one only if it was hidden: %j', ({ hidden, askedMs, reports }) => {
  const { grants, split, fall, exempt } = twoClusters(hidden)
  grants.granted({ cluster: 'new', token: 100, askedMs: 2, atMs: 3 })
  grants.granted({ cluster: 'old', token: 11, askedMs, atMs: 5 })
  expect(split).toHaveBeenCalledTimes(reports)
  expect(fall).not.toHaveBeenCalled()
  expect(exempt).toHaveBeenCalledTimes(hidden.length)
})

test('a new cluster must give higher tokens, even if the old one was hidden', () => {
  const { grants, fall } = twoClusters(['old'])
  grants.granted({ cluster: 'new', token: 10, askedMs: 2, atMs: 3 })
  expect(fall.mock.calls).toEqual([['new gives token 10 after old gave 10']])
})

test('voters may be fewer than the target only until they have reached it', () => {
  const reports: string[] = []
  const exempt = vi.fn<(name: string) => true>()
  const count = new VoterCount(3, (what) => reports.push(what), exempt)
  for (const voters of [1, 5, 3, 2]) count.configured(voters)
  expect(reports).toEqual(['2 of 3 voters are left'])
  expect(exempt).toHaveBeenCalledTimes(1)
})

test.each([
  { cluster: 'old', index: 9, mayReset: false, count: 0 },
  { cluster: 'old', index: 8, mayReset: false, count: 1 },
  { cluster: 'new', index: 9, mayReset: false, count: 1 },
  { cluster: 'new', index: 2, mayReset: true, count: 0 },
])('old files may be deleted after catching up, or by a reset: %j', ({ cluster, index, mayReset, count }) => {
  const reports: string[] = []
  const exempt = vi.fn<(name: string) => true>()
  const data = new KeptData(
    () => mayReset,
    (what) => reports.push(what),
    exempt,
  )
  data.reached('old', 9)
  data.renewed(true)
  data.reached(cluster, index)
  data.deleted()
  expect(reports).toHaveLength(count)
  expect(exempt).toHaveBeenCalledTimes(Number(mayReset))
})

test('a replica may found again only if it never had more than the founding list', () => {
  const reports: string[] = []
  const data = new KeptData(
    () => false,
    (what) => reports.push(what),
    () => true,
  )
  data.reached('first', 1)
  data.renewed(false)
  data.founds()
  data.reached('second', 2)
  data.renewed(true)
  data.founds()
  expect(reports).toEqual(['founds although it has data of second'])
})

test.each([
  ['was sent before they met', 'old', 999, 2_000, 0],
  ['was sent after they met', 'old', 1_000, 2_000, 1],
  ['comes soon after they were parted', 'new', 40_000, 41_000, 1],
  ['comes a minute after they were parted', 'new', 60_000, 61_000, 0],
  ['goes to a third cluster', 'third', 1_000, 2_000, 0],
])('the checker of meetings judges a write that %s', (_, cluster, askedMs, atMs, reports) => {
  const report = vi.fn<(what: string) => void>()
  let nowMs = 1_000
  const meetings = new Meetings(() => nowMs, report)
  meetings.met(['old', 'new'])
  meetings.parted()
  nowMs = atMs
  meetings.wrote(cluster, askedMs)
  expect(report).toHaveBeenCalledTimes(reports)
})
