/**
 * The knobs of a simulation: its random parameters, which are derived from the seed and printed with it. Every knob is
 * chosen independently, so that many runs cover all combinations: few and many kinds of faults, close together and far
 * apart (swarm testing).
 */
import type { DurabilityPoint } from '../../src/testing/disk/durability-points.ts'
import { faultyOf } from '../../consensus/simplex/index.ts'
import type { BacklogFloors, StreamSizes } from '../../execution/index.ts'
import type { ReplicaSizes } from '../../src/replica/index.ts'
import {
  appFaultKinds,
  clientFaultKinds,
  deviceFaultKinds,
  faultKinds,
  behaviourNames,
  runnerFaultKinds,
} from './coverage-table/rows.ts'
import type {
  AppFaultKind,
  ClientFaultKind,
  DeviceFaultKind,
  FaultKind,
  BehaviourName,
  RunnerFaultKind,
} from './coverage-table/rows.ts'
import { grayFaultKinds, lastingFaultKinds } from './coverage-table/gray-rows.ts'
import type { LastingFaultKind } from './coverage-table/gray-rows.ts'
import type { DiskTiming } from '../../src/testing/disk/disk.ts'
import type { AccessKnobs } from './workloads/access/knobs.ts'
import { knobsOfDraws } from './workloads/draws/knobs.ts'
import type { DrawKnobs } from './workloads/draws/knobs.ts'
import type { FoldSizes } from '../../src/testing/ports/folding.ts'
import { knobsOfModules } from './workloads/modules/knobs.ts'
import type { ModuleKnobs } from './workloads/modules/knobs.ts'
import type { SeededRandom } from '../../src/testing/runtime/random.ts'

/** How damage to disks is placed. `minority` leaves a quorum of good copies. `any` may not, so then the run checks only safety. */
export type DamageRule = 'none' | 'minority' | 'any'

/** A run's knobs. Times are in virtual milliseconds. */
export interface Knobs extends AccessKnobs, DrawKnobs, ModuleKnobs {
  readonly nodes: number
  /** The consensus protocol. */
  readonly consensus: 'raft' | 'bft'
  /** The Byzantine members, each with its behaviour. */
  readonly liars: Readonly<Record<string, BehaviourName>>
  /** The length of the fault phase. */
  readonly faultsMs: number
  /** Through how many deploys a scheduled job is taken after the run; 0 for runs without jobs. */
  readonly jobDeploys: number
  /** Whether the cluster has formed before the first fault. */
  readonly formFirst: boolean
  /** In some runs, the durability point at which a node loses power before the cluster has formed. */
  readonly firstCrash: DurabilityPoint | undefined
  /** Time between two faults. */
  readonly pauseMs: readonly [min: number, max: number]
  /** How often each kind of fault is chosen, relative to the other kinds. */
  readonly weights: Readonly<Record<FaultKind, number>>
  /** The share of faults that hit the leader instead of a random node. */
  readonly aimAtLeader: number
  readonly damage: DamageRule
  /** The time in which members read their whole disk; 0 if they don't. A run in which they do ends with a repair. */
  readonly scrubIntervalMs: number
  /** Whether an operator changes the members during the faults. */
  readonly reconfigure: boolean
  /** The pause between two tasks of the operator. */
  readonly operatorPauseMs: readonly [min: number, max: number]
  /** Whether the run first requires progress of a bare majority, while the other nodes stay down. */
  readonly coreFirst: boolean
  /** The faults of which the gray phase picks one; empty for a run without that phase. */
  readonly lastingFaults: readonly LastingFaultKind[]
  /** Whether all nodes lose power once more at the end. */
  readonly blackoutAtEnd: boolean
  readonly clients: number
  readonly workers: number
  /** How many clients use the state engine: transactions, history, leases, watches. */
  readonly stateClients: number
  /** How many clients use locks and elections, the mean pause of their workers, and the time between two of their faults. */
  readonly syncClients: number
  readonly syncEveryMs: number
  /** How long these clients run before the end of the faults. The time is limited because they cost as much as all other clients. */
  readonly syncMs: number
  readonly syncPauseMs: readonly [min: number, max: number]
  /** How often each kind of fault of these clients is chosen. */
  readonly syncWeights: Readonly<Record<ClientFaultKind, number>>
  /** How many replicas go through deploys that change their items and permits, on systems that sleep. They run for `syncMs` too. */
  readonly deployedReplicas?: number
  /** How many instances each of two services has; 0 for runs without services. */
  readonly instances: number
  /**
   * The mean pause of their callers, how long these work before the end of the faults, and the time between two faults
   * of apps.
   */
  readonly callEveryMs: number
  readonly callMs: number
  readonly appPauseMs: readonly [min: number, max: number]
  /** How often each kind of fault of apps is chosen. */
  readonly appWeights: Readonly<Record<AppFaultKind, number>>
  /** How many apps use streams, broadcasts and settings; 0 for none. They work as long as callers do, and meet the same faults. */
  readonly streamApps: number
  /** The mean pause of their workers. */
  readonly streamEveryMs: number
  /** The partitions of the stream that keeps everything, and how much the other one keeps. */
  readonly partitions: number
  readonly retention: { readonly retainBytes: number } | { readonly retainMs: number }
  /** How long the partitions of a silent consumer wait for it. */
  readonly consumerTtlMs: number
  /** The sizes of a stream's blocks and unsealed tail, and how many ids it remembers for deduplication. */
  readonly streamSizes: Partial<StreamSizes>
  /** How many apps use a queue, for `callMs`. They need a `skew` of at most 0.01. */
  readonly queueApps?: number
  /** The least by which marked methods may exceed a quota, in runs with a queue. */
  readonly backlogFloors: BacklogFloors
  /** The share of the runs with a queue in which a member holds the newest flag back at first. Default 0. */
  readonly heldBackRate?: number
  /** How many devices change documents, beside one client without a disk; 0 for runs without documents. */
  readonly devices: number
  /** The mean pause of their workers, how long they work before the end of the faults, and the time between two of their faults. */
  readonly documentEveryMs: number
  readonly documentMs: number
  readonly devicePauseMs: readonly [min: number, max: number]
  /** How often each kind of fault of devices is chosen. */
  readonly deviceWeights: Readonly<Record<DeviceFaultKind, number>>
  /** When members fold documents, and how much history they keep. */
  readonly folds: FoldSizes
  /** The length of the parts in which bases and some updates are stored; 0 for runs without parts. */
  readonly partBytes: number
  /** How many machines have runners; 0 for none. They work throughout the fault phase. */
  readonly runners: number
  /** The mean pause of the deployer, and the time between two faults of runners. */
  readonly deployEveryMs: number
  readonly runnerPauseMs: readonly [min: number, max: number]
  /** How often each kind of fault of runners is chosen. */
  readonly runnerWeights: Readonly<Record<RunnerFaultKind, number>>
  /** How many revisions the state machine keeps by itself. */
  readonly historyRevisions: number
  /** Whether the keys of transactions have a short history, which is as small as that of queues. */
  readonly shortHistory?: boolean
  /** How many leases the state machine sweeps at the start of an entry. With a low number, some expired leases still exist for a while. */
  readonly leaseExpiries: number
  readonly everyMs: number
  /** A run continues until this many operations have begun. */
  readonly operations: number
  readonly hurryRate: number
  readonly cancelRate: number
  /** The share of reads that are `leased`. */
  readonly leasedRate: number
  /** The share of clients that move to the leader. The others stay with the node that answers them. */
  readonly followRate: number
  /** How many sessions the state machine keeps. With a low number, it evicts clients. */
  readonly sessions: number
  readonly tickMs: number
  readonly electionTimeoutMs: number
  readonly delayMs: readonly [min: number, max: number]
  /** How far the rate of clocks deviates from true time, as a fraction. */
  readonly skew: number
  readonly disk: DiskTiming
  readonly sizes: Partial<ReplicaSizes>
  /** Whether members encrypt: from the beginning, or when the log requires it. */
  readonly tls: 'off' | 'on' | 'both'
  /**
   * The lifetime of certificates in such clusters. With a low number, the certificates of clients that are cut off for
   * a while expire.
   */
  readonly certificateTtlMs: number
  /** The time between two faults of encrypted clusters. */
  readonly trustPauseMs: readonly [min: number, max: number]
}

/** Ranges of the pause between faults, from long enough for normal work down to so short that there is hardly ever a quorum. */
const faultPauses: readonly (readonly [number, number])[] = [
  [4_000, 12_000],
  [2_000, 6_000],
  [1_000, 3_500],
  [300, 2_500],
]

/** Durability points of a node that forms a cluster. Points that a node passes only then are listed twice. */
const formingPoints: readonly DurabilityPoint[] = [
  'bootstrap:intent-saved',
  'bootstrap:intent-saved',
  'bootstrap:before-form',
  'bootstrap:before-form',
  'state:before-pointer',
  'state:after-pointer',
  'state:before-write',
  'state:after-write',
  'wal:after-write',
  'wal:after-sync',
]

/** Kinds of faults that need a damage rule that allows them. */
export const damagingKinds: ReadonlySet<FaultKind> = new Set([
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
])

/** The relative frequency of kinds that are much rarer or more common than others. */
const commonness: Partial<Record<FaultKind, number>> = { blackout: 0.2, 'crash at a point': 2 }

/** The probability that a run leaves a kind out altogether. */
const absentRate = 0.3

export function pickKnobs(random: SeededRandom): Knobs {
  const size = random.between(0, 1)
  const nodes = size < 0.85 ? 3 : size < 0.95 ? 5 : 1
  const lot = random.between(0, 1)
  const damage = lot < 0.3 ? 'none' : lot < 0.9 ? 'minority' : 'any'
  const hasGrayPhase = random.split('gray phase').chance(0.6)
  const knobs: Knobs = {
    nodes,
    consensus: 'raft',
    liars: {},
    faultsMs: hasGrayPhase ? 52_000 : 60_000,
    formFirst: random.chance(0.8),
    firstCrash: random.chance(0.25) ? random.pick(formingPoints) : undefined,
    pauseMs: random.pick(faultPauses),
    weights: pickWeights(random, damage),
    aimAtLeader: random.between(0.1, 0.7),
    damage,
    scrubIntervalMs: random.split('scrubbing').pick([0, 0, 0, 0, 2_000, 6_000]),
    reconfigure: nodes === 3 && random.chance(0.35),
    operatorPauseMs: random.pick([
      [1_000, 5_000],
      [4_000, 15_000],
    ]),
    coreFirst: random.chance(0.5),
    lastingFaults: hasGrayPhase ? lastingFaultKinds : [],
    blackoutAtEnd: random.chance(0.3),
    clients: 3,
    workers: 2,
    stateClients: 2,
    ...pickSync(random.split('sync')),
    ...pickServices(random.split('services')),
    ...pickStreams(random.split('streams')),
    ...pickDocuments(random.split('documents')),
    ...pickRunners(random.split('runners')),
    ...knobsOfDraws(random.split('draws')),
    backlogFloors: random.split('backlog').pick([
      { bytes: 500, keys: 3 },
      { bytes: 8_000, keys: 60 },
    ]),
    jobDeploys: 0,
    ...knobsOfModules(random.split('modules')),
    access: false,
    accessEveryMs: random.split('access').between(10_000, 16_000),
    historyRevisions: random.split('history').pick([100_000, 100_000, 40]),
    leaseExpiries: random.split('expiries').pick([500, 500, 1]),
    everyMs: random.between(500, 1_000),
    operations: 200,
    hurryRate: random.between(0, 0.25),
    cancelRate: random.between(0, 0.1),
    leasedRate: random.split('leased reads').pick([0, 0.5, 0.9]),
    sessions: random.chance(0.15) ? 2 : 10_000,
    tickMs: random.pick([50, 100]),
    electionTimeoutMs: random.pick([300, 500, 500, 1_000]),
    delayMs: random.pick([
      [0.1, 1],
      [0.2, 3],
      [2, 20],
    ]),
    skew: random.pick([0, 0.005, 0.05, 0.2]),
    disk: pickDisk(random),
    sizes: {
      flushIntervalMs: random.pick([10, 40, 200]),
      logRetainEntries: random.pick([4, 12, 60]),
      logRetainBytes: 16 << 10,
      logSegmentBytes: random.pick([2 << 10, 2 << 10, 8 << 10]),
    },
    followRate: random.pick([0, 0.5, 1]),
    tls: random.split('tls').pick(['off', 'off', 'off', 'off', 'off', 'off', 'on', 'both']),
    certificateTtlMs: random.split('certificates').pick([86_400_000, 20_000]),
    trustPauseMs: [500, 5_000],
  }
  // To bound the cost of a run, it has runners only if it has no lock clients, apps or devices.
  const runners = knobs.syncClients + knobs.instances + knobs.streamApps + knobs.devices > 0 ? 0 : knobs.runners
  // Disks also stall after the faults. Consumer groups must make progress then, which they can't if one stall outlasts
  // their grants.
  const consumerTtlMs = 2 * knobs.disk.stallMs > knobs.consumerTtlMs ? 3_000 : knobs.consumerTtlMs
  return { ...knobs, runners, consumerTtlMs }
}

/** As many Byzantine members as the cluster tolerates, which all tell the same lie. */
function accomplicesAmong(founders: readonly string[], random: SeededRandom): Record<string, BehaviourName> {
  const lie = random.pick(behaviourNames)
  const liars: Record<string, BehaviourName> = {}
  while (Object.keys(liars).length < faultyOf(founders.length)) liars[random.pick(founders)] = lie
  return liars
}

/**
 * The knobs that differ in BFT runs. These are shorter, since each message has signatures. Services and
 * runners are tested on Raft only.
 */
export function pickBftKnobs(from: SeededRandom, givenNodes?: number): Partial<Knobs> {
  const random = from.split('liars')
  const drawnNodes = random.chance(0.9) ? 4 : 7
  const nodes = givenNodes ?? drawnNodes
  const founders = Array.from({ length: nodes }, (_, at) => `n${at + 1}`)
  let liars: Record<string, BehaviourName> = {}
  for (let left = faultyOf(nodes); left > 0; left--)
    if (random.chance(0.7)) liars[random.pick(founders)] = random.pick(behaviourNames)
  if (faultyOf(nodes) > 1 && random.chance(0.7)) liars = accomplicesAmong(founders, random)
  return {
    nodes,
    liars,
    reconfigure: nodes === 4 && random.chance(0.4),
    // Damaged and Byzantine members together must not exceed the number of faulty members that the cluster tolerates.
    damage: Object.keys(liars).length < faultyOf(nodes) ? 'minority' : 'none',
    // Each view that a Byzantine member leads can take this long.
    electionTimeoutMs: random.pick([300, 300, 500]),
    // After a state transfer a member also needs the blocks of the last 32 views, with their certificates.
    sizes: {
      flushIntervalMs: random.pick([10, 40, 200]),
      logRetainEntries: random.pick([4, 12, 60]),
      logRetainBytes: 64 << 10,
      logSegmentBytes: random.pick([2 << 10, 8 << 10]),
      manyCommands: random.pick([1, 2, 64]),
      answerBytesPerSecond: 256 << 10,
    },
    ...(Object.values(liars).some((lie) => lie === 'false folds' || lie === 'false documents') ? { devices: 2 } : {}),
    instances: 0,
    runners: 0,
    faultsMs: 10_000,
    operations: 60,
    syncMs: 6_000,
    callMs: 5_000,
    accessEveryMs: 6_000,
    // With grants of one second, consumers would never get their share of the partitions: a lost grant lingers for
    // another second and a half.
    consumerTtlMs: 3_000,
  }
}

function pickWeights(source: SeededRandom, damage: DamageRule): Record<FaultKind, number> {
  const weights: Partial<Record<FaultKind, number>> = {}
  for (const kind of faultKinds) {
    const random = kind === 'sleep' || grayFaultKinds.some((gray) => gray === kind) ? source.split(kind) : source
    const absent = random.chance(absentRate) || (damage === 'none' && damagingKinds.has(kind))
    const most = commonness[kind] ?? (damagingKinds.has(kind) ? 0.5 : 1)
    const weight = random.between(most / 5, most)
    weights[kind] = absent ? 0 : weight
  }
  // A wall clock that is set back by the length of a sleep has stood still too, and no read lease survives that.
  if (weights['wall clock jump'] !== 0) weights.sleep = 0
  return weights as Record<FaultKind, number>
}

/**
 * Picks the knobs of clients with locks. It uses a random source of its own, so that it does not affect the other knobs
 * of a seed.
 */
function pickSync(
  random: SeededRandom,
): Pick<Knobs, 'syncClients' | 'syncEveryMs' | 'syncMs' | 'syncPauseMs' | 'syncWeights'> {
  const weights = clientFaultKinds.map((kind) => [kind, random.chance(absentRate) ? 0 : random.between(0.2, 1)])
  return {
    syncClients: random.pick([0, 0, 0, 2, 3]),
    syncEveryMs: random.between(200, 1_000),
    syncMs: 12_000,
    syncPauseMs: random.pick(faultPauses),
    syncWeights: Object.fromEntries(weights) as Record<ClientFaultKind, number>,
  }
}

/** Picks the knobs of services, also from a source of its own. */
function pickServices(
  random: SeededRandom,
): Pick<Knobs, 'instances' | 'callEveryMs' | 'callMs' | 'appPauseMs' | 'appWeights'> {
  const weights = appFaultKinds.map((kind) => [kind, random.chance(absentRate) ? 0 : random.between(0.2, 1)])
  return {
    instances: random.pick([0, 0, 0, 0, 0, 0, 0, 2, 2, 3]),
    callEveryMs: random.between(50, 300),
    callMs: 12_000,
    appPauseMs: random.pick(faultPauses),
    appWeights: Object.fromEntries(weights) as Record<AppFaultKind, number>,
  }
}

/** Picks the knobs of streams, also from a source of its own. */
function pickStreams(
  random: SeededRandom,
): Pick<Knobs, 'streamApps' | 'streamEveryMs' | 'partitions' | 'retention' | 'consumerTtlMs' | 'streamSizes'> {
  return {
    streamApps: random.pick([0, 0, 0, 0, 0, 0, 0, 0, 2, 3]),
    streamEveryMs: random.between(300, 900),
    partitions: random.pick([1, 2, 3]),
    retention: random.pick([{ retainBytes: 300 }, { retainBytes: 1_500 }, { retainMs: 1_500 }]),
    consumerTtlMs: random.pick([1_000, 3_000]),
    streamSizes: {
      blockBytes: random.pick([100, 600, 64 << 10]),
      pieceBytes: random.pick([16, 128]),
      openBytes: random.pick([300, 16 << 20]),
      ids: random.pick([3, 10_000]),
      waitingKeys: random.pick([2, 1_000]),
      releasedBytes: random.pick([300, 256 << 10]),
      retainBytes: random.pick([200, 64 << 20]),
    },
  }
}

/** Picks the knobs of documents, also from a source of its own. */
function pickDocuments(
  random: SeededRandom,
): Pick<
  Knobs,
  'devices' | 'documentEveryMs' | 'documentMs' | 'devicePauseMs' | 'deviceWeights' | 'folds' | 'partBytes'
> {
  const weights = deviceFaultKinds.map((kind) => [kind, random.chance(absentRate) ? 0 : random.between(0.2, 1)])
  return {
    devices: random.pick([0, 0, 0, 0, 0, 0, 0, 0, 2, 3]),
    documentEveryMs: random.between(100, 600),
    documentMs: 20_000,
    devicePauseMs: random.pick(faultPauses),
    deviceWeights: Object.fromEntries(weights) as Record<DeviceFaultKind, number>,
    folds: {
      updateBytes: random.pick([200, 1_000, 4_000]),
      quietMs: random.pick([500, 3_000]),
      againMs: 500,
      keepBytes: random.pick([200, 2_000, 256 << 10]),
    },
    partBytes: random.pick([0, 300, 1_000]),
  }
}

/** Picks the knobs of runners, also from a source of its own. */
function pickRunners(
  random: SeededRandom,
): Pick<Knobs, 'runners' | 'deployEveryMs' | 'runnerPauseMs' | 'runnerWeights'> {
  const weights = runnerFaultKinds.map((kind) => [kind, random.chance(absentRate) ? 0 : random.between(0.2, 1)])
  return {
    runners: random.split('number of machines').pick([2, 3, 3, 0, 0, 0, 0, 0]),
    deployEveryMs: random.between(2_000, 8_000),
    runnerPauseMs: random.pick(faultPauses.slice(0, 3)),
    runnerWeights: Object.fromEntries(weights) as Record<RunnerFaultKind, number>,
  }
}

function pickDisk(random: SeededRandom): DiskTiming {
  const slow = random.pick([1, 1, 4])
  return {
    plainMs: [0.01 * slow, 0.1 * slow],
    syncMs: [0.2 * slow, 2 * slow],
    stallRate: random.pick([0, 0.005, 0.02]),
    stallMs: random.pick([150, 800]),
  }
}

/** The knobs as lines of text. */
export function describeKnobs(knobs: Knobs): string[] {
  return Object.entries(knobs).map(([name, value]: [string, unknown]) => `${name} ${shown(value)}`)
}

function shown(value: unknown): string {
  if (typeof value === 'number') return String(Math.round(value * 1000) / 1000)
  if (Array.isArray(value)) return value.map(shown).join(typeof value[0] === 'number' ? ' to ' : ', ')
  if (typeof value !== 'object' || value === null) return String(value)
  return Object.entries(value)
    .filter(([, one]) => one !== 0)
    .map(([name, one]: [string, unknown]) => `${name} ${shown(one)}`)
    .join(', ')
}
