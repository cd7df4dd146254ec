/** The values whose bytes are in `../stored/small-files.json`. A sample never changes; a new form of a file gets a new sample. */
import { voteText } from '../../../consensus/simplex/index.ts'
import type { Vote } from '../../../consensus/simplex/index.ts'
import { founded, member, pairOf, withOperators } from '../../proofs/history.ts'
import type { access } from './access.ts'

interface Sample {
  readonly file: keyof typeof access
  readonly value: unknown
  /** What reading gives, if that is not the value itself. */
  readonly read?: unknown
}

const bytes = (length: number, first: number): Uint8Array => Uint8Array.from({ length }, (_, at) => first + at)
const clusterId = bytes(32, 100)
const keyed = [1, 2, 3].map(member)
const plain = keyed.map(({ name, incarnation, address }) => ({ name, incarnation, address }))
const own = { name: 'n2', incarnation: member(2).incarnation }
const alarm = { index: 70_000, program: 'bank', method: 'pay', differsFrom: ['n2', 'n3'], isOutvoted: true }
const choice = { member: 'n3', timeMs: 1_700_000_000_000, signature: bytes(64, 1) }
const skipped = [
  { index: 200, position: 0 },
  { index: 300, position: 2 },
]
const records = [
  { index: 7, position: 0, digest: 0x01020304 },
  { index: 7, position: 1, digest: 5 },
  { index: 2 ** 40, position: 1, digest: 0xfffefdfc },
]

export const samples: Readonly<Record<string, Sample>> = {
  'identity of a new node': { file: 'identity', value: { ...own, stage: 'new' } },
  'identity of a joining node': { file: 'identity', value: { ...own, stage: 'joining', clusterId } },
  'identity of a founder': { file: 'identity', value: { ...own, stage: 'intent', bootstrap: plain } },
  'identity of a member whose founders have keys': {
    file: 'identity',
    value: { ...own, stage: 'member', clusterId, raftId: 2, bootstrap: keyed },
  },
  keys: {
    file: 'keys',
    value: 1,
    read: 'ece846a229092cea40de77a6045103078e0d55ab52a980bebad178b2b5513061a9860e9d749ef28c5c09816a2200105f32efffd7e7bcf77fe73563493558f970',
  },
  secret: { file: 'secret', value: bytes(32, 1) },
  shares: {
    file: 'shares',
    value: {
      owner: 'the cluster and the member',
      shares: [3, 4].map((round) => ({ round, bytes: bytes(32, round) })),
      seeds: [{ round: 4, bytes: bytes(32, 50) }],
    },
  },
  'log/witness': {
    file: 'log/witness',
    value: {
      term: 9,
      vote: 2,
      commit: 2 ** 40,
      durableNumber: 500,
      durableIndex: 2 ** 40 + 1,
      durableTerm: 8,
      firstSegment: 3,
      lastSegment: 5,
      compactedIndex: 100,
      compactedTerm: 7,
    },
  },
  'state/current with the third database': { file: 'state/current', value: 3 },
  'state/opening after three crashes': { file: 'state/opening', value: 3 },
  calls: { file: 'calls', value: records, read: { records, mayLackCalls: false } },
  'membership without keys': membership(plain),
  'membership with keys': membership(keyed),
  moves: {
    file: 'moves',
    value: {
      settledAt: 'n1:2',
      replaced: new Map([
        [2, 'n2:1'],
        [300, 'n3:1'],
      ]),
    },
  },
  'divergence with an alarm': { file: 'divergence', value: { alarm, stage: 'closed', hasStopped: true } },
  'divergence with a pending choice': {
    file: 'divergence',
    value: { alarm: { ...alarm, isOutvoted: false }, choice, stage: 'pending', hasStopped: false },
  },
  'divergence with a followed choice': { file: 'divergence', value: { choice, stage: 'followed', hasStopped: false } },
  'interrupted-calls with skipped calls': { file: 'interrupted-calls', value: { appliedIndex: 400, skipped } },
  'interrupted-calls with a promise': blockedCall('promised', true),
  'interrupted-calls with a withdrawn promise': blockedCall('withdrawn', false),
  'interrupted-calls with a retry': blockedCall('retrying', false),
  'saved-calls': {
    file: 'saved-calls',
    value: [
      { id: 'answered', index: 200, limitMs: 30_000, outcome: bytes(5, 1) },
      { id: 'interrupted', index: 300, limitMs: 1000 },
    ],
  },
  'epochs of the founders': {
    file: 'epochs',
    value: founded(),
    read: { newest: 0, voters: [1, 2, 3, 4], operators: ['founder'] },
  },
  'epochs after a signed change': {
    file: 'epochs',
    value: withOperators(2),
    read: { newest: 1, voters: [1, 2, 3, 4], operators: ['o0', 'o1'] },
  },
  evidence: {
    file: 'evidence',
    value: [
      [vote(4, 'notarize', 'a'), vote(4, 'notarize', 'b')],
      [vote(2, 'finalize', 'a'), vote(2, 'nullify', '')],
    ],
    read: [
      { member: 'n4', view: 300, votes: ['notarize', 'notarize'] },
      { member: 'n2', view: 300, votes: ['finalize', 'nullify'] },
    ],
  },
  'seed-revision': { file: 'seed-revision', value: 5_000_000_001 },
  'seed-deactivated': { file: 'seed-deactivated', value: ['bank', 'counter'] },
  'seed-deactivated without programs': { file: 'seed-deactivated', value: [] },
  origin: { file: 'origin', value: { clusterId: 'ab'.repeat(32), index: 2 ** 40 } },
  conflict: { file: 'conflict', value: [{ address: 'n2:1', clusterId: 'cd'.repeat(32), members: ['n2', 'n3'] }] },
  'seed-revision that is exact': {
    file: 'seed-revision with a backup',
    value: {
      revision: 1_700_000_002_000_000,
      backup: { revision: 1_700_000_000_000_000, lastWriteMs: 1_700_000_001_000 },
    },
    read: { minRevision: 1_700_000_002_000_000, isExact: true },
  },
  upgrade: { file: 'upgrade', value: { flag: 26, ranMs: 200_000_000, savedAtMs: 1_700_000_000_000 } },
}

function membership(founders: typeof plain): Sample {
  const members = founders.map((founder, at) => ({ ...founder, id: at + 1, target: at === 0 ? 'voter' : 'learner' }))
  const confState = { voters: [1], learners: [3], votersOutgoing: [1, 2], learnersNext: [2], autoLeave: true }
  const configuration = { clusterId, members, nextId: 5, removed: [bytes(16, 4)], confState }
  return { file: 'membership', value: { index: 2 ** 40, term: 9, configuration } }
}

function blockedCall(stance: string, isApproved: boolean): Sample {
  const blocked = { index: 401, position: 3, stance, isApproved }
  return { file: 'interrupted-calls', value: { appliedIndex: 400, blocked, skipped } }
}

function vote(signer: number, kind: Vote['kind'], letter: string): Vote {
  const subject = { kind, epoch: 0, view: 300, hash: letter.repeat(32), clock: 0, wall: 0 }
  return { ...subject, signer, signature: pairOf(signer).sign(voteText(founded().clusterId, subject)) }
}
