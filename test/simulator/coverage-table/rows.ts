/**
 * The rows of the simulator's coverage table: the situations that runs must reach, because a simulator that never
 * reaches a situation proves nothing about it. Over 300 runs no row may stay at zero.
 *
 * A new row needs its name here, and a call of `hit` where the situation is seen. A row that comes from the nodes' log
 * needs only a line in {@link rowsByLogMessage}; a row that comes from reported events needs a handler in `node-coverage.ts`.
 */
import { durabilityPoints } from '../../../src/testing/disk/durability-points.ts'
import { byzantineDrawRows, drawRows } from './draw-rows.ts'
import { grayFaultKinds, grayRows } from './gray-rows.ts'
import { accessRows } from './access-rows.ts'
import { jobRows } from './job-rows.ts'
import { moduleRows } from './module-rows.ts'
import { receiptRows } from './receipt-rows.ts'

/** The kinds of faults. `faults/` has one function for each. */
export const faultKinds = [
  'crash',
  'kill',
  'stop',
  'blackout',
  'crash at a point',
  'pause',
  'stall',
  'wall clock jump',
  'sleep',
  'partition',
  'one way',
  'pair',
  'split',
  'slow route',
  'duplicates',
  'failed sync',
  'full disk',
  'rot in the log',
  'misdirected log write',
  'rot in another file',
  'wiped directory',
  'rot in the state',
  'wrong state value',
  'lost state record',
  'lost middle batch',
  'lost last batches',
  'short iterator',
  'empty database',
  ...grayFaultKinds,
] as const

export type FaultKind = (typeof faultKinds)[number]

/** The kinds of faults of clients with locks and elections. `faults/clients.ts` has one function for each. */
export const clientFaultKinds = [
  'client pause',
  'client stall',
  'client kill',
  'client cut off',
  'client slow route',
] as const

export type ClientFaultKind = (typeof clientFaultKinds)[number]

/** The kinds of faults of encrypted clusters. `faults/trust.ts` has one function for each. */
export const trustFaultKinds = [
  'man in the middle',
  'stolen incarnation',
  'plain stranger',
  'ended certificate',
  'revoked certificate',
  'encryption required or not',
] as const

export type TrustFaultKind = (typeof trustFaultKinds)[number]

/** The kinds of faults of apps. `faults/apps.ts` has one function for each. */
export const appFaultKinds = [
  'app kill',
  'app pause',
  'apps cut off from each other',
  'app cut off from the cluster',
  'apps restarted in turn',
] as const

export type AppFaultKind = (typeof appFaultKinds)[number]

/** The kinds of faults of devices and others that change documents. `faults/devices.ts` has one function for each. */
export const deviceFaultKinds = ['device asleep', 'device restart', 'device pause', 'device without its disk'] as const

export type DeviceFaultKind = (typeof deviceFaultKinds)[number]

/** The kinds of faults of runners and their machines. `faults/runners.ts` has one function for each. */
export const runnerFaultKinds = [
  'runner kill',
  'runner kill amid a start',
  'runner pause',
  'planner pause amid a write',
  'runner cut off',
  'machine cut off',
  'machine reboot',
  'service kill',
  'lock process kill',
] as const

export type RunnerFaultKind = (typeof runnerFaultKinds)[number]

/** The behaviours of Byzantine members. `byzantine/behaviours.ts` has one function for each. */
export const behaviourNames = [
  'silent',
  'twins',
  'forker',
  'withholder',
  'signer',
  'replayer',
  'repeater',
  'wrong clock',
  'hoarder',
  'flooder',
  'usurper',
  'false snapshots',
  'false documents',
  'false folds',
  'forger',
  'time shifter',
  'overloader',
  'draw forger',
  'spender',
  'false maker',
  'activator',
  'false hashes',
  'impostor',
] as const

/** A `deceiver` follows the consensus protocol, and lies only to clients and in its commands. */
export type BehaviourName = (typeof behaviourNames)[number] | 'deceiver'

/** The rows about documents. */
const documentRows = [
  'document: change anchored',
  'document: change refused',
  'document: refused after its end',
  'document: changed alone',
  'document: deleted',
  'document: deleted while open',
  'document: history forgotten on request',
  'document: past missing',
  'document: merged in parts',
  'document: upload abandoned',
  'document: folded',
  'document: floor raised',
] as const

/** The rows about runners. */
const runnerRows = [
  'runner: update done',
  'runner: update failed',
  'runner: instance taken from a host that is gone',
  'runner: process adopted',
  'runner: pid of a record given out again',
  'runner: stray killed',
  'runner: single service lost its lock',
] as const

/** The rows about services. */
const serviceRows = [
  'service: answered',
  'service: surely not executed',
  'service: outcome unknown',
  'service: stream ended',
  'service: stream broke off',
  'service: idempotent call ran twice',
  'service: keyed call answered again',
  'service: registry out of reach',
  'service: answered amid a rolling restart',
] as const

/** The rows about streams, broadcasts and settings. */
const streamRows = [
  'stream: appended',
  'stream: appended in a transaction',
  'stream: surely not appended',
  'stream: outcome unknown',
  'stream: id was known',
  'stream: id was forgotten',
  'stream: event read',
  'stream: event delayed',
  'stream: events dropped by retention',
  'group: handled',
  'group: handled with a transaction',
  'group: event tried again',
  'group: handled event came again',
  'group: dead letter',
  'group: handler went on after its time limit',
  'group: overtaken by retention',
  'notice: delivered',
  'notice: not delivered',
  'settings: changed',
  'settings: rolled back',
] as const

/** The rows about locks and elections. */
const syncRows = [
  'sync: granted at once',
  'sync: handed over',
  'sync: shared by several',
  'sync: refused without waiting',
  'sync: waited too long',
  'sync: cancelled on the way',
  'sync: cancelled while queued',
  'sync: cancel came before its acquire',
  'sync: no answer to an acquire',
  'sync: session lost before the grant',
  'sync: session given up',
  'sync: ended while it waited',
  'sync: expired while held',
  'sync: held too long, or expired',
  'sync: signal fired',
  'sync: guarded write accepted',
  'sync: guarded write refused',
  'sync: release under an old token refused',
  'sync: holder did not look for over its time to live',
  'sync: client came back as a stranger',
  'sync: leader replaced while some waited',
  'deploy: holder slept',
  'deploy: other permits refused',
  'deploy: two versions owned all items',
  'election: won',
  'election: proclaimed',
  'election: refused to proclaim',
  'election: observed',
  'election: observed that nobody leads',
] as const

const others = [
  'cluster: leader elected',
  'cluster: leader replaced',
  'cluster: leadership handed over',
  'cluster: vote refused',
  'cluster: pre-vote refused',
  'cluster: candidate without success',
  'cluster: learner admitted',
  'cluster: joint configuration',
  'cluster: member promoted',
  'log: suffix replaced',
  'log: append refused',
  'log: started after a snapshot',
  'log: compacted',
  'snapshot: sent',
  'snapshot: received and installed',
  'snapshot: broken off',
  'read: confirmed by a quorum',
  'read: asked by a follower',
  'read: asked again',
  'read: entry applied under a lease',
  'repair: state fetched from a peer',
  'repair: state rebuilt from the log',
  'repair: damage seen while running',
  'repair: damaged log refused',
  'repair: lost identity refused',
  'repair: member replaced after damage',
  'repair: end after a failed sync',
  'repair: end because the disk was full',
  'operator: member added',
  'operator: member removed',
  'operator: member replaced',
  'operator: transfer',
  'operator: rolling restart',
  'operator: snapshot saved',
  'operator: restored into a new cluster',
  'client: answered',
  'client: timed out',
  'client: cancelled',
  'client: refused',
  'client: outcome unknown',
  'client: new session',
  'client: session evicted',
  'transaction: done',
  'transaction: condition failed',
  'transaction: nested',
  'program: emitted an event',
  'program: taken back',
  'history: range read now',
  'history: read in the past',
  'history: read of a compacted revision',
  'history: read of the future',
  'history: compacted on request',
  'history: compacted by itself',
  'history: the short one dropped more',
  'lease: granted',
  'lease: renewed',
  'lease: revoked',
  'lease: found ended',
  'lease: ended by time',
  'lease: over and not swept',
  'watch: events',
  'watch: progress',
  'watch: slow reader',
  'watch: begun again elsewhere',
  'watch: overtaken by compaction',
  'follow: state',
  'follow: events',
  'follow: begun anew',
] as const

/** All rows of the table, in its order. */
export const coverageRows = [
  ...others,
  ...syncRows,
  ...serviceRows,
  ...streamRows,
  ...documentRows,
  ...runnerRows,
  ...faultKinds.map((kind) => `fault: ${kind}` as const),
  ...clientFaultKinds.map((kind) => `fault: ${kind}` as const),
  ...trustFaultKinds.map((kind) => `fault: ${kind}` as const),
  ...appFaultKinds.map((kind) => `fault: ${kind}` as const),
  ...deviceFaultKinds.map((kind) => `fault: ${kind}` as const),
  ...runnerFaultKinds.map((kind) => `fault: ${kind}` as const),
  ...drawRows,
  ...byzantineDrawRows,
  ...moduleRows,
  ...jobRows,
  'queue: worker cut off during a long job',
  'queue: drained and checked',
  'backlog: exceeded the quota of bytes',
  'backlog: exceeded the quota of keys',
  'backlog: refused at the bound of bytes',
  'backlog: refused at the bound of keys',
  'backlog: refused in a shortage',
  'backlog: worked off at the quota',
  ...accessRows,
  ...grayRows,
  ...durabilityPoints.map((point) => `power lost at ${point}` as const),
  ...behaviourNames.map((name) => `liar: ${name}` as const),
  ...receiptRows,
] as const

/** The name of a row. */
export type CoverageRow = (typeof coverageRows)[number]

/** Log lines of nodes that show that a row was reached. */
export const rowsByLogMessage: Readonly<Record<string, CoverageRow>> = {
  'fetching the state from a peer': 'repair: state fetched from a peer',
  'rebuilding the state from the log': 'repair: state rebuilt from the log',
  'state damaged: fetching it from a peer': 'repair: damage seen while running',
  'sending a snapshot': 'snapshot: sent',
  'state replaced by a snapshot': 'snapshot: received and installed',
  'snapshot not sent': 'snapshot: broken off',
  'snapshot not begun': 'snapshot: broken off',
  'a received snapshot was left behind': 'snapshot: broken off',
  'half a snapshot was left behind': 'snapshot: broken off',
}
