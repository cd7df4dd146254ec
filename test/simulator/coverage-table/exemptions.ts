/**
 * The exemptions of the checkers: the cases in which a checker accepts what would otherwise violate its property. Runs
 * count each use in their coverage, so that an exemption that swallows most of a check is noticed. Unlike other rows,
 * an exemption may stay at zero.
 */
import { basicExemptions } from '../../../src/testing/checkers/exempt.ts'

/** The exemptions of the standard checkers, which watch every cluster of the simulator. Each name begins with the property. */
export const standardExemptions = [
  ...basicExemptions,
  'counted copies exist: the follower is in a later term',
  'leader completeness: the leader has won late',
  'what is written stays: the disk was damaged',
  'what is written stays: a snapshot in flight has replaced the log',
  'what is written stays: the cluster has replaced an earlier entry',
  'what is written stays: a write in flight has replaced the entry',
  'promises before answers: a later term has replaced the vote',
  'promises before answers: a later leader has replaced the entries',
  'stable leader: a transfer has begun',
  'stable leader: the leader was heard in the same turn',
  'first keys count: it is the only member',
  'members prove themselves: the frame is a leader hint',
  'members prove themselves: a public request to join, or its reply',
  'no plain text once encryption is required: the frame closes the link',
  'no plain text once encryption is required: the link has time to close',
  'void certificates open nothing: the frame closes the link',
  'void certificates open nothing: the link has time to close',
  'ended leases stay ended: it lives on within the grace period of BFT',
  'ended leases stay ended: a client may have chosen the id',
  'lease bound: the owner has asked to end the lease',
  'watch guarantees: the previous record was compacted',
  'refused changes are told: the disk was lost',
  'refused changes are told: the author ended before it had saved',
  'folds keep values: the parts of the base are damaged',
  'states keep updates: the state is damaged',
  'honest dealers stay: the dealer did not answer an accusation',
  'honest dealers stay: the dealer is not needed, or has too few verdicts',
  'enough members hold the key: a share was lost as the round ended',
  'replacements are ready first: the planner may have had an old view',
  'replacements are ready first: the host may no longer have the labels',
  'instances are those of the registry: no node has finished the entry',
  'delayed events come when due: the wall time has stepped back',
  'no event is lost: a reader has skipped what retention had dropped',
  'no event is lost: retention has dropped it unseen',
  'no event is lost: no node has finished the entry',
  'no event is lost: retention has overtaken a group',
  'nothing left behind: its client does not report to the checkers',
  'run: checks are left out, since the model of the store has a gap',
  'run: checks are left out, since the model of locks has a gap',
  'run: checks are left out, since the model of streams has a gap',
  'run: checks are left out, since the model of documents has a gap',
  'run: the checkers of BFT are left out beside an older release',
] as const

/** The exemptions of the checkers that workloads add. */
export const workloadExemptions = [
  'draws come: damage has left too few shares',
  'due times run once: a dead waiter was still in the queue',
  'due times run once: the runner had another schedule',
  'due times run once: due during a long run',
  'due times run once: due during a run that lost its runner',
  'due times run once: a fault came between the record and the run',
  'due times run once: the runner could not know that an instance was up',
  'ended credentials open nothing: the member decides alone, and may lag',
  'ended credentials open nothing: the token of a watch has only expired',
  'jobs are handed over: a fault came at the close',
  'jobs are handed over: the runner was recording a run',
  'jobs of a key run alone: the other handler is paused or dead',
  'jobs of a key run alone: the other handler was aborted',
  'jobs of a key run in order: the job was delayed',
  'jobs of a key run in order: somebody has asked to retry the job',
  'modules count each call once: no node has finished the entry',
  'no event is lost: a restored cluster has released it anew',
  'progress: an app meets an invalid certificate at its start',
  'queues keep their jobs: a removal got no answer',
  'refusals match shortages: accepted while the room changes',
  'refusals match shortages: refused while the room changes',
  'what is wanted runs: no release was ever ready',
  'what is wanted runs: a sound release was given up under faults',
  'run: the gray phase is left out, since no member can be spared',
  'run: only safety is checked, since damage may be anywhere',
  'run: the last repair is left out',
] as const

/** The exemptions of runs with verifying clients. */
export const receiptExemptions = [
  'receipts are true: the result of the command was not seen',
  'only users write as users: the lock is that of the accomplice',
  'keys stay with their users: signatures are not required yet',
] as const

/** The exemptions of simulated meshes. */
export const meshExemptions = [
  'the living stay: there is heavy loss, a partition or a long pause',
  'the reachable are not suspected: there are faults beyond one bad link',
  'nobody is told what it knows: it has asked in the same turn',
] as const

export const exemptions = [
  ...standardExemptions,
  ...workloadExemptions,
  ...receiptExemptions,
  ...meshExemptions,
] as const

export type Exemption = (typeof exemptions)[number]

/** Counts one use of an exemption. It returns true, so that it can end the condition under which the exemption applies. */
export type Exempt = (exemption: Exemption) => true
