/** Registers the standard checkers, which watch every cluster of the simulator. */
import { leaseGraceMs } from '../../../src/replica/index.ts'
import type { Exempt } from '../coverage-table/exemptions.ts'
import { addBasicCheckers } from '../../../src/testing/checkers/basic.ts'
import type { BasicCheckers } from '../../../src/testing/checkers/basic.ts'
import { BatchesOnce } from './bft/batches-once.ts'
import { CertificateValidity } from './trust/certificate-validity.ts'
import type { Checkers } from './checker.ts'
import { CommittedIsDurable } from './raft/committed-is-durable.ts'
import { CommittedEntries } from './raft/committed-entries.ts'
import { CountedCopiesExist } from './raft/counted-copies-exist.ts'
import { addDocumentCheckers } from './documents/standard.ts'
import type { DocumentCheckers } from './documents/standard.ts'
import { addDrawCheckers } from './draws/standard.ts'
import type { DrawCheckers } from './draws/standard.ts'
import { EncryptionIsRequired } from './trust/encryption-required.ts'
import { EndedLeases } from './store/ended-leases.ts'
import { StableMemberKeys } from './trust/stable-member-keys.ts'
import { FlagActivation } from './replica/flag-activation.ts'
import { ActivationStatus } from './replica/activation-status.ts'
import { LeaderAppendOnly } from './raft/leader-append-only.ts'
import { LeaderCompleteness } from './raft/leader-completeness.ts'
import { LeaseBound } from './store/lease-bound.ts'
import { LogMatching } from './raft/log-matching.ts'
import { MemberAuthentication } from './trust/member-authentication.ts'
import { OneHistory } from './store/one-history.ts'
import { PersistBeforeSend } from './raft/persist-before-send.ts'
import { ReadsAgree } from './store/reads-agree.ts'
import { LeasesCoverCommits } from './raft/read-leases.ts'
import { RepliesAfterDurability } from './raft/replies-after-durability.ts'
import { addRunnerCheckers } from './runners/standard.ts'
import { SignedOnce } from './bft/signed-once.ts'
import { StableLeader } from './raft/stable-leader.ts'
import { addServiceCheckers } from './services/standard.ts'
import type { ServiceCheckers } from './services/standard.ts'
import { addStreamCheckers } from './streams/standard.ts'
import type { StreamCheckers } from './streams/standard.ts'
import { addSyncCheckers } from './sync/standard.ts'
import type { SyncCheckers } from './sync/standard.ts'
import { TransactionsAtomic } from './store/transactions-atomic.ts'
import type { Violations } from '../../../src/testing/checkers/violations.ts'
import { WatchGuarantees } from './store/watch-guarantees.ts'
import { LogDurability } from './raft/log-durability.ts'

/** The checkers and shared models that a simulation reads directly. */
export interface StandardCheckers extends BasicCheckers {
  readonly committed: CommittedEntries
  readonly inForce: ActivationStatus
  readonly history: OneHistory
  readonly leases: LeaseBound
  readonly sync: SyncCheckers
  readonly services: ServiceCheckers
  readonly streams: StreamCheckers
  readonly documents: DocumentCheckers
  readonly draws: DrawCheckers
}

/** The parameters of a run that checkers need in addition to its events. */
export interface CheckedRun {
  /** The consensus protocol. The properties of Raft are not checked with `bft`. */
  readonly consensus?: 'raft' | 'bft' | undefined
  nowMs(): number
  /** A node that heard from its leader less than this ago has not reached an election timeout, even if its clock is wrong. */
  readonly recentMs: number
  /** How far clocks may deviate from true time, as a fraction. */
  readonly skew: number
  readonly violations: Violations
}

/** Adds the shared models and all standard checkers to a run. */
export function addStandardCheckers(checkers: Checkers, run: CheckedRun): StandardCheckers {
  return addCountingCheckers(checkers, run, () => true)
}

/** Like {@link addStandardCheckers}, and calls `exempt` for each exemption that a checker uses. */
export function addCountingCheckers(checkers: Checkers, run: CheckedRun, exempt: Exempt): StandardCheckers {
  return addFurtherCheckers(checkers, addBasicCheckers(checkers, run.consensus, exempt), run, exempt)
}

/** Adds the standard checkers to a run that has the basic ones. */
export function addFurtherCheckers(
  checkers: Checkers,
  basic: BasicCheckers,
  run: CheckedRun,
  exempt: Exempt,
): StandardCheckers {
  const report = checkers.reportOf.bind(checkers)
  const { logs } = basic
  const committed = checkers.add(new CommittedEntries(logs))
  const inForce = checkers.add(new ActivationStatus())
  if (run.consensus === 'bft') {
    checkers.add(new BatchesOnce(report('batches come once')))
    checkers.add(new SignedOnce(report('members sign once')))
  } else addRaftCheckers(checkers, run, { logs, committed }, exempt)
  checkers.add(new FlagActivation(report('flags wait for all')))
  checkers.add(new StableMemberKeys(report('first keys count'), exempt))
  checkers.add(new MemberAuthentication(report('members prove themselves'), exempt, run.consensus === 'bft'))
  checkers.add(new EncryptionIsRequired(() => run.nowMs(), report('no plain text once encryption is required'), exempt))
  checkers.add(new CertificateValidity(report('void certificates open nothing'), exempt))
  const history = checkers.add(new OneHistory(() => run.nowMs(), report('one history')))
  const leases = checkers.add(new LeaseBound(history, run.skew, report('lease bound'), exempt, () => run.nowMs()))
  checkers.add(new EndedLeases(report('ended leases stay ended'), exempt, run.consensus === 'bft' ? leaseGraceMs : 0))
  checkers.add(new ReadsAgree(history, report('reads agree')))
  checkers.add(new TransactionsAtomic(history, report('transactions are atomic')))
  checkers.add(new WatchGuarantees(history, run.violations, exempt))
  const sync = addSyncCheckers(checkers, () => run.nowMs(), exempt)
  const services = addServiceCheckers(checkers, history, exempt)
  const streams = addStreamCheckers(checkers, history, exempt)
  const documents = addDocumentCheckers(checkers, exempt)
  addRunnerCheckers(checkers, history, sync.log, exempt)
  const draws = addDrawCheckers(checkers, run.consensus === 'bft', exempt)
  checkers.add({
    finished() {
      if (!history.whole) exempt('run: checks are left out, since the model of the store has a gap')
      if (!sync.log.whole) exempt('run: checks are left out, since the model of locks has a gap')
      if (!streams.log.whole) exempt('run: checks are left out, since the model of streams has a gap')
      if (!documents.log.whole) exempt('run: checks are left out, since the model of documents has a gap')
    },
  })
  return { ...basic, committed, inForce, history, leases, sync, services, streams, documents, draws }
}

function addRaftCheckers(
  checkers: Checkers,
  run: CheckedRun,
  { logs, committed }: Pick<StandardCheckers, 'logs' | 'committed'>,
  exempt: Exempt,
): void {
  const report = checkers.reportOf.bind(checkers)
  checkers.add(new LeaderAppendOnly(report('leader append-only')))
  checkers.add(new LogMatching(logs, report('log matching')))
  checkers.add(new LeaderCompleteness(logs, committed, report('leader completeness'), exempt))
  const durable = checkers.add(new CommittedIsDurable(logs, report('committed is durable')))
  checkers.add(new CountedCopiesExist(logs, report('counted copies exist'), exempt))
  checkers.add(new LogDurability(logs, committed, report('what is written stays'), exempt))
  checkers.add(new PersistBeforeSend(logs, report('promises before answers'), exempt))
  checkers.add(new StableLeader(() => run.nowMs(), run.recentMs, report('stable leader'), exempt))
  checkers.add(new LeasesCoverCommits(report('leases cover commits')))
  checkers.add(new RepliesAfterDurability(committed, durable, report('replies after durability')))
}
