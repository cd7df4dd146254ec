import { describe, expect, test } from 'vitest'
import type { MemberInfo, NodeStatus } from '../../src/api/index.ts'
import { clusterProblems } from '../../src/platform/dashboard/overview/cluster-problems.ts'
import { clusterAfter } from '../../src/platform/dashboard/overview/cluster-status.ts'
import type { Cluster } from '../../src/platform/dashboard/overview/cluster-status.ts'
import { withFirstSeen, headline, joined } from '../../src/platform/dashboard/overview/problem.ts'
import type { Finding } from '../../src/platform/dashboard/overview/problem.ts'
import { serviceProblems } from '../../src/platform/dashboard/overview/service-problems.ts'
import type { ServicesStatus } from '../../src/platform/dashboard/overview/service-problems.ts'
import { clockText } from '../../src/platform/dashboard/components/format.ts'
import { servicesOf } from '../../src/platform/dashboard/services/model.ts'
import type { Progress, DesiredState } from '../../src/platform/runner/codec.ts'
import type { HostState, Instance, ServiceState } from '../../src/platform/runner/deploy/index.ts'
import { suspensionReason, waitingReason } from '../../src/replica/space/warnings.ts'

const now = 1_800_000_000_000
const healthy: NodeStatus = {
  name: '',
  id: 0,
  role: 'follower',
  version: '1.0.0',
  clusterId: 'c',
  incarnation: 'i',
  address: '',
  term: 2,
  leader: 'n1',
  commitIndex: 200_000,
  appliedIndex: 200_000,
  durableAppliedIndex: 200_000,
  firstIndex: 1,
  lastIndex: 200_000,
  revision: 10,
  keys: 1,
  sessions: 1,
  active: [],
  offered: [],
  stateHash: 'a',
  logBytes: 0,
  lateMs: 1,
  worstLateMs: 5,
  uptimeMs: 1,
  ready: true,
  waiting: '',
}

type MemberReply = Partial<NodeStatus> | 'away' | 'silent'

/** Returns the cluster status of members n1, n2, ... after one more polling round. */
function round(all: readonly MemberReply[], before?: Cluster, last: Partial<MemberInfo> = {}): Cluster {
  const table = all.map((said, i): MemberInfo => ({
    name: `n${i + 1}`,
    id: i + 1,
    address: `10.0.0.${i + 1}:7401`,
    incarnation: 'i',
    role: 'voter',
    connected: said !== 'away',
    leader: false,
    match: undefined,
    ...(i === all.length - 1 ? last : {}),
  }))
  const statuses = new Map<string, NodeStatus>()
  for (const [i, said] of all.entries()) {
    if (typeof said === 'object') statuses.set(`n${i + 1}`, { ...healthy, name: `n${i + 1}`, ...said })
  }
  return clusterAfter(before, { at: before === undefined ? now : before.at + 2000, table, statuses })
}

const told = (findings: readonly Finding[]): string[] =>
  findings.map(({ tone, what, follows }) => `${tone}: ${what}. ${follows}`)
const whats = (...all: MemberReply[]): string[] => clusterProblems(round(all)).map(({ what }) => what)

test('backups are a problem while they fail or are overdue, by the member that knows the newest one', () => {
  const last = { timeMs: now - 7_200_000, ageMs: 7_200_000, member: 'n1', file: 'f' }
  const failure = { timeMs: now, member: 'n2', reason: 'DiskFull' }
  const late = { backup: { last, isOverdue: true } }
  expect(whats({ backup: { last, isOverdue: false } }, {}, {})).toEqual([])
  expect(whats({ backup: { last } }, late, {})).toEqual(['A backup is overdue'])
  expect(whats(late, { backup: { last: { ...last, timeMs: now }, isOverdue: false } }, {})).toEqual([])
  expect(told(clusterProblems(round([{ backup: { last, failure, isOverdue: false } }, {}, {}])))).toEqual([
    'warn: Backups are failing. The last good one is 2 h old. The latest attempt failed on n2: DiskFull.',
  ])
})

describe('problems of a BFT cluster', () => {
  const honest = { role: 'leader', evidence: [] } as const
  const against = (member: string, more = {}): Partial<NodeStatus> => ({
    evidence: [{ member, view: 7, votes: ['finalize', 'nullify'], ...more }],
  })
  const shortages = [{ member: 'n1', memberId: 1, resource: 'disk', blocksGrowth: true }] as const
  const space = { bytes: 9, keys: 1, historyBytes: 0, quotaBytes: 0, quotaKeys: 0, reachedQuotas: [], shortages }

  test('a member is called Byzantine once more members confirm it than may lie, and until it is removed', () => {
    expect(whats(against('n3'), against('n3'), honest, honest)).toEqual(['n3 is proven to be Byzantine'])
    expect(whats(against('n3', { removed: true }), against('n3', { removed: true }), honest, honest)).toEqual([])
    expect(whats(against('n3'), against('n3'), honest, honest, honest, honest, honest).join()).not.toContain('n3')
  })

  test.each<[Partial<NodeStatus>, string[]]>([
    [against('n1'), ['n4 reports evidence that too few members confirm']],
    [{ name: 'n1', ready: false }, ['n4 is not ready']],
    [{ stateHash: 'b' }, ['n4 reports another state than other members']],
    [{ commitIndex: 1e12, term: 1e12, sessions: 1e6 }, []],
    [{ appliedIndex: 200_001, space }, []],
  ])('the false report %j blames no other member', (lie, expected) => {
    expect(whats(honest, honest, honest, lie)).toEqual(expected)
  })

  test('the false reports of a Byzantine member are no further problems', () => {
    const findings = clusterProblems(
      round([against('n4'), against('n4'), honest, { ...against('n1'), stateHash: 'b' }]),
    )
    expect(told(findings)).toEqual([expect.stringMatching(/n4 is proven.*reports evidence.*reports another state/)])
  })

  test('a shortage and a lag that enough members confirm are problems', () => {
    const [short, behind] = [
      { ...honest, space },
      { ...honest, commitIndex: 1, appliedIndex: 1 },
    ]
    expect(whats(short, short, behind, honest)).toEqual(['n3 is behind', 'n1 is short of disk space'])
  })

  test('one member that claims a quorum does not hide that the others have none', () => {
    const cutOff = { ...honest, leader: '', ready: false }
    expect(whats(cutOff, cutOff, cutOff, honest)).toEqual(['The members reach no quorum'])
  })
})

describe('problems of the cluster', () => {
  test('a healthy cluster has none, with one member or three', () => {
    expect([...whats({}), ...whats({}, {}, {})]).toEqual([])
  })

  test('a member that is away says how many more losses the cluster bears', () => {
    expect(told(clusterProblems(round([{}, 'away', {}])))).toEqual(['bad: n2 is away. One more loss stops writes.'])
    expect(told(clusterProblems(round([{}, 'away', {}, {}, {}])))).toEqual([
      'warn: n2 is away. The cluster tolerates 1 more loss.',
    ])
    expect(told(clusterProblems(round([{}, 'away'], undefined, { role: 'learner' })))).toEqual([
      'warn: n2 is away. It has no vote, so writes go on.',
    ])
  })

  test('without a majority it names whom to start, and never advises to replace a member', () => {
    const findings = clusterProblems(round([{ leader: '' }, 'away', 'away']))
    expect(findings[0]).toMatchObject({ what: 'The cluster has no majority', stopsAll: true })
    expect(findings[0]?.follows).toContain('1 of 3 voters is there, and writes need 2')
    expect(findings[0]?.helps).toContain('Start n2 and n3')
    expect(findings.map(({ helps }) => helps).join()).not.toContain('replace')
  })

  test('a BFT cluster of seven bears two losses, where Raft bears three', () => {
    const seven = (said: MemberReply): MemberReply[] => [said, said, said, said, 'away', 'away', 'away']
    expect(whats(...seven({ evidence: [] }))).toContain('The cluster has no quorum')
    expect(whats(...seven({}))).not.toContain('The cluster has no majority')
  })

  test('members that only the page does not reach are no loss of the majority', () => {
    expect(whats({}, 'silent', 'silent')).toEqual(['n2 and n3 do not answer this page'])
  })

  test('when nobody answers that is one problem, and what the members said last is kept with its time', () => {
    const cluster = clusterAfter(round([{}, {}, {}]), { at: now + 2000, table: undefined, statuses: new Map() })
    expect(clusterProblems(cluster).map(({ what }) => what)).toEqual(['No member answers this page'])
    expect(cluster.members.map(({ lastReport: said }) => said?.at)).toEqual([now, now, now])
  })

  test.each<[Partial<NodeStatus>, string]>([
    [{ appliedIndex: 189_999 }, 'n2 is behind'],
    [{ durableAppliedIndex: 99_999 }, 'n2 stores its state too slowly'],
    [{ worstLateMs: 250 }, 'n2 is slow'],
    [{ ready: false, waiting: 'state' }, 'n2 is not ready'],
    [{ certificateEndMs: now + 3_600_000 }, 'A certificate of n2 is about to expire'],
    [{ certificateEndMs: now - 1 }, 'A certificate of n2 is out of date'],
    [{ sessions: 9001 }, 'The sessions of clients are near their limit'],
    [{ version: '1.1.0' }, 'The members run different releases'],
  ])('%j is told as "%s"', (status, what) => {
    expect(whats({}, status, {})).toEqual([what])
  })

  test('an alarm is one problem, which names the call and asks for a choice until one is made', () => {
    const divergence = { index: 7, program: 'shop', method: 'buy', differsFrom: [], isOutvoted: false, chosen: '' }
    const alarmed = ['a', 'b', 'c'].map((stateHash) => ({ ready: false, stateHash, divergence }))
    expect(clusterProblems(round(alarmed))).toMatchObject([
      {
        stopsAll: true,
        follows: 'n1, n2 and n3 serve no clients. The first call that differed is shop.buy, in entry 7.',
        command: ['nitrostate', 'member', 'choose-state', 'NAME'],
      },
    ])
    const fetching = { ready: false, divergence: { ...divergence, chosen: 'n1' } }
    expect(clusterProblems(round([{}, {}, fetching]))).toMatchObject([
      { stopsAll: false, helps: expect.stringContaining('n1 has been chosen') },
    ])
  })

  test('an interrupted call is one problem with its command, and is not blamed on the processor', () => {
    const reason = 'the call of shop.buy in entry 7 was interrupted; there is no report from n3'
    const waiting = `${reason}; if it never ends, run "nitrostate program skip 7 0"`
    const stopped = { ready: false, waiting, worstLateMs: 5000 }
    expect(clusterProblems(round([stopped, stopped, 'away']))).toMatchObject([
      { what: 'n3 is away' },
      {
        stopsAll: true,
        follows: `n1 and n2 serve no clients: ${reason}.`,
        command: ['nitrostate', 'program', 'skip', '7', '0'],
      },
    ])
  })

  test('hashes of different places in the log are not compared, and a certificate for two days is no problem', () => {
    expect(whats({}, { stateHash: 'b', appliedIndex: 199_999, certificateEndMs: now + 2 * 86_400_000 }, {})).toEqual([])
  })

  test('no leader is a problem, and so are four changes of it', () => {
    expect(whats({ leader: '' }, { leader: '' }, { leader: '' })).toEqual(['The cluster has no leader'])
    const after = (leaders: string[]): readonly Finding[] =>
      clusterProblems(leaders.reduce((before, leader) => round([{ leader }, { leader }], before), round([{}, {}])))
    expect(after(['n2', 'n1', 'n2', 'n2'])).toEqual([])
    expect(after(['n2', 'n1', 'n2', 'n1']).map(({ what }) => what)).toEqual(['The leader keeps changing'])
  })

  test('writes per second come from the newest revision, and have a gap where it goes back', () => {
    const second = round([{ revision: 30 }, { revision: 50 }], round([{}, {}]))
    const third = round([{ revision: 30 }, 'away'], second)
    expect(third.samples.map(({ writesPerSecond }) => writesPerSecond)).toEqual([undefined, 20, undefined])
  })

  test('the chart of ticks shows the late one that a problem tells of, although the last one came in time', () => {
    expect(round([{}, { worstLateMs: 296 }]).samples.map(({ lateMs }) => lateMs)).toEqual([296])
  })
})

describe('one cause is one problem', () => {
  const symptoms = { ready: false, appliedIndex: 150_000, durableAppliedIndex: 1, worstLateMs: 900 }
  const disk = { freeBytes: 1, totalBytes: 2 ** 34 }

  test.each<[Partial<NodeStatus>, string]>([
    [{ worstLateMs: 300 }, 'n1, n2 and n3 are slow'],
    [{ disk }, 'The disks of n1, n2 and n3 are nearly full'],
    [{ pendingWriteMs: 3000 }, 'The disks of n1, n2 and n3 hang'],
    [{ certificateEndMs: now + 1 }, 'Certificates of n1, n2 and n3 are about to expire'],
  ])('%j on all members is "%s"', (status, what) => {
    expect(whats(status, status, status)).toEqual([what])
  })

  test.each<[Partial<NodeStatus>, string]>([
    [{ waiting: 'the event loop is stalled: every tick is late' }, 'n2 is slow'],
    [{ waiting: 'the disk is stalled: a write to the log hangs' }, 'The disk of n2 hangs'],
    [{ waiting: 'receiving a snapshot' }, 'n2 is not ready'],
    [{ waiting: waitingReason, pendingWriteMs: 9000, disk }, 'n2 is short of disk space'],
    [{ waiting: suspensionReason('memory') }, 'n2 is short of memory'],
  ])('%j with all its symptoms is "%s", in plain words', (cause, what) => {
    const findings = clusterProblems(round([{}, { ...symptoms, ...cause }, {}]))
    expect(findings).toMatchObject([{ what, follows: expect.stringContaining('clients') }])
    expect(told(findings).join()).not.toMatch(/tick|event loop|stall/)
  })

  test('members that are away are named in the outage that they cause', () => {
    const leaderless = { leader: '', ready: false }
    expect(told(clusterProblems(round([leaderless, 'away', 'away'])))).toEqual([
      expect.stringContaining('no majority. n2 and n3 are away.'),
    ])
    expect(clusterProblems(round(['away', leaderless, leaderless], round([{}, {}, {}])))).toMatchObject([
      { what: 'n1 is away', stopsAll: true },
    ])
  })

  test('a slow member explains the changes of the leader', () => {
    const cluster = { ...round([{}, { worstLateMs: 900 }, {}]), leaderChanges: [1, 2, 3, 4] }
    expect(told(clusterProblems(cluster))).toEqual([expect.stringMatching(/n2 is slow.*The leader changed 4 times/)])
  })

  test('different causes stay apart', () => {
    expect(whats({ worstLateMs: 300, disk }, { pendingWriteMs: 3000 }, 'away')).toEqual([
      'n3 is away',
      'n1 is slow',
      'The disk of n2 hangs',
      'The disk of n1 is nearly full',
    ])
  })
})

const host: HostState = {
  name: 'm1',
  host: { memoryMb: 1, labels: {}, node: '24', address: '' },
  isDrained: false,
  placed: [],
}
const place = { namespace: 'shop', name: 'mailer' }
const ended = { code: 1, signal: null, at: now - 3000 }

function mailer(
  instances: readonly Partial<Instance>[],
  progress: Partial<Progress> = {},
  wanted: Partial<DesiredState> = {},
): ServiceState {
  const ready = {
    host: 'm1',
    state: 'ready',
    since: 0,
    release: 3,
    pid: 1,
    address: '',
    restarts: 0,
    adopted: false,
  } as const
  return {
    ...place,
    revision: 7,
    progress: { revision: 7, state: 'done', good: 3, since: now, ...progress },
    wanted: { release: 3, instances: 2, running: true, single: false, on: {}, memoryMb: 0, ...wanted },
    instances: instances.map((one, i) => ({ ...place, ...ready, instance: i + 1, ...one })),
  }
}

const findingsOf = (run: readonly ServiceState[], facts: Partial<ServicesStatus> = {}): readonly Finding[] =>
  serviceProblems({ services: servicesOf(run, new Map()), hosts: [host], standsStill: false, now, ...facts })

describe('problems of services', () => {
  test('one that runs, starts or was stopped has none', () => {
    const starting = mailer([{ state: 'starting' }], { state: 'moving', good: 0 })
    expect(
      [mailer([{}, {}]), starting, mailer([], {}, { running: false })].flatMap((one) => findingsOf([one])),
    ).toEqual([])
  })

  test('a crashing one is the same problem between its attempts and during them', () => {
    for (const state of ['crashing', 'starting'] as const) {
      const findings = findingsOf([mailer([{ state, last: ended, restarts: 4 }])])
      expect(told(findings)).toEqual([
        `bad: shop/mailer is crashing. 0 of 2 are ready: instance 1 ended with exit code 1 at ${clockText(ended.at)} (3 s ago), after 4 restarts.`,
      ])
      expect(findings[0]?.command).toEqual(['nitrostate', 'logs', 'mailer', '--namespace', 'shop'])
    }
  })

  test('one that keeps crashing is told of while it is ready, with its last crash and the setting that it lacks', () => {
    const instances = [{ last: ended, crashes: 3 }, {}]
    expect(findingsOf([mailer(instances)])).toMatchObject([
      { what: 'shop/mailer last crashed', at: ended.at, helps: expect.stringContaining('--auto-rollback') },
    ])
    expect(findingsOf([mailer(instances, {}, { autoRollback: true })])[0]?.helps).not.toContain('--auto-rollback')
    expect(findingsOf([mailer(instances)], { now: now + 600_000 })).toEqual([])
  })

  test('an app that hangs is not taken for one that crashes', () => {
    expect(findingsOf([mailer([{ state: 'starting', isHung: true, last: ended }])])[0]?.what).toBe('shop/mailer hangs')
  })

  test('a failed release offers the way back to the good one', () => {
    const failure = { code: 'ReleaseFailed', message: 'it was not ready in time', lines: [] } as const
    const [finding] = findingsOf([mailer([{}, {}], { state: 'failed', failure }, { release: 4 })])
    expect(finding).toMatchObject({ tone: 'warn', what: 'Release 4 of shop/mailer failed', goodRelease: 3, at: now })
    expect(finding?.follows).toContain('Release 3 runs in its place')
  })

  test('an instance that ended by itself is told of for a minute', () => {
    const run = [mailer([{ last: ended }, {}])]
    expect(findingsOf(run).map(({ what }) => what)).toEqual(['Instance 1 of shop/mailer ended with exit code 1'])
    expect(findingsOf(run, { now: now + 60_000 })).toEqual([])
  })

  const lost = { ...host, name: 'n2', host: undefined, placed: [{ ...place, instance: 2, host: 'n2' }] }

  test('a lost host names the services that it affects, and joins the problem of its member', () => {
    const findings = findingsOf([mailer([{}])], { hosts: [host, lost] })
    expect(told(findings)).toEqual([expect.stringMatching(/The host n2 is lost.*mailer lacks instances/)])
    const withMembers = (...all: MemberReply[]): string[] =>
      told(joined(withFirstSeen(clusterProblems(round(all)), [], now), withFirstSeen(findings, [], now)))
    expect(withMembers({}, 'away', {})).toEqual([expect.stringMatching(/n2 is away.*mailer lacks instances/)])
    expect(withMembers({}, {}, 'away')).toHaveLength(2)
  })

  test('a lost host does not hide what else is wrong with a service', () => {
    const beside = (run: ServiceState): string[] => findingsOf([run], { hosts: [host, lost] }).map(({ what }) => what)
    expect(beside(mailer([{ state: 'crashing' }]))).toEqual(['The host n2 is lost', 'shop/mailer is crashing'])
    expect(beside(mailer([]))).toEqual(['The host n2 is lost', 'shop/mailer is down'])
  })

  test('services of one name in two namespaces are two problems', () => {
    const findings = findingsOf([mailer([]), { ...mailer([]), namespace: 'default' }])
    expect(findings.map(({ id }) => id).sort()).toEqual(['service/mailer', 'service/shop/mailer'])
  })

  test('one cause is one sentence, however many services it holds up', () => {
    const many = Array.from({ length: 1000 }, (_, i) => ({ ...mailer([]), name: `s${i}` }))
    expect(findingsOf(many, { hosts: [] }).map(({ what }) => what)).toEqual(['No runner is there'])
    expect(findingsOf(many, { standsStill: true }).map(({ what }) => what)).toEqual(['Services are paused'])
  })
})

describe('since when', () => {
  const finding = (id: string, tone: Finding['tone']): Finding => ({
    id,
    tone,
    what: `${id} is away`,
    follows: '',
    helps: '',
  })

  test('a problem keeps the time at which it was first seen, and one of the first look may be older', () => {
    const first = withFirstSeen([finding('a', 'warn')], undefined, now)
    const both = [finding('a', 'warn'), finding('b', 'bad')]
    const last = withFirstSeen(both, withFirstSeen(both, first, now + 60_000), now + 180_000)
    expect(last.map((one) => headline(one, now + 180_000))).toEqual([
      `b is away since ${clockText(now + 60_000)} (2 min).`,
      `a is away since ${clockText(now)} or earlier.`,
    ])
  })
})

describe('quotas, disks and memory', () => {
  const space = {
    bytes: 800,
    keys: 5,
    historyBytes: 0,
    quotaBytes: 1000,
    quotaKeys: 0,
    reachedQuotas: [],
    shortages: [],
  }
  const disk = { freeBytes: 2 ** 30, totalBytes: 2 ** 34 }

  test('a quota is a problem before it is reached, also beside members that report no size', () => {
    expect(whats({}, { space })).toEqual([])
    expect(whats({}, { space: { ...space, bytes: 801 } })).toEqual(['The state is near its quota of bytes'])
    expect(whats({ space: { ...space, reachedQuotas: ['quotaBytes'] } })).toEqual([
      'The state is at its quota of bytes',
    ])
  })

  test('a shortage replaces the warning about that disk, and only the newest state counts', () => {
    const short = {
      ...space,
      shortages: [{ member: 'n1', memberId: 1, resource: 'disk', blocksGrowth: true } as const],
    }
    expect(whats({ disk, space: short }, { disk })).toEqual([
      'n1 is short of disk space',
      'The disk of n2 is nearly full',
    ])
    expect(whats({ space: short, appliedIndex: 199_999 }, { space })).toEqual([])
  })

  test('a write that hangs is a problem, and a slow one is not', () => {
    expect(whats({ pendingWriteMs: 1000 }, { pendingWriteMs: 2000 })).toEqual(['The disk of n2 hangs'])
  })

  test('a member that has lost the leader of the others says why it is not ready', () => {
    const cluster = round([{}, {}, { leader: '', ready: false, waiting: 'its disk is full' }])
    expect(told(clusterProblems(cluster))).toEqual(['warn: n3 is not ready. It serves no clients: its disk is full.'])
  })
})
