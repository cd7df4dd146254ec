/**
 * Climates: named presets of the simulator's knobs, each of which concentrates on one kind of fault. A mutant runs in
 * the climate in which its bug does harm, and the unpatched product has to pass the same seeds in the same climate.
 */
import type { Knobs } from '../../simulator/knobs.ts'
import type { ReceiptsClimate } from '../receipts/knobs.ts'
import type { EpisodeName } from '../replicas/run.ts'
import { drawClimates } from './draw-climates.ts'
import { grayClimates } from './gray-climates.ts'
import { accessClimates } from './access-climates.ts'
import { moduleClimates } from './module-climates.ts'
import { appClimates } from './app-climates.ts'
import { runnerClimates } from './runner-climates.ts'
import { dense, only, steady } from './base-knobs.ts'

const readers: Partial<Knobs> = {
  ...steady,
  faultsMs: 5_000,
  clients: 4,
  workers: 8,
  everyMs: 30,
  hurryRate: 0.05,
  pauseMs: [400, 1_500],
  electionTimeoutMs: 1_000,
  followRate: 0,
  weights: only({ duplicates: 1, 'slow route': 0.5 }),
}

/** Clients lock and elect, and little else is done. */
const lockers: Partial<Knobs> = {
  ...steady,
  syncClients: 3,
  syncEveryMs: 120,
  syncMs: 20_000,
  syncPauseMs: [200, 1_500],
  syncWeights: {
    'client pause': 1,
    'client stall': 0.5,
    'client kill': 0.5,
    'client cut off': 1,
    'client slow route': 1,
  },
  faultsMs: 20_000,
  clients: 1,
  workers: 1,
  stateClients: 0,
  operations: 10,
  sessions: 10_000,
  pauseMs: [800, 4_000],
  electionTimeoutMs: 300,
  historyRevisions: 100_000,
}

const callers: Partial<Knobs> = {
  ...lockers,
  skew: 0,
  syncWeights: {
    'client pause': 0,
    'client stall': 0,
    'client kill': 0,
    'client cut off': 0.2,
    'client slow route': 1,
  },
  weights: only({ crash: 0.5, kill: 0.5, pause: 1, 'slow route': 1 }),
}

const founders: Partial<Knobs> = {
  ...steady,
  consensus: 'bft',
  nodes: 4,
  faultsMs: 8_000,
  clients: 2,
  stateClients: 1,
  operations: 30,
  sessions: 10_000,
  coreFirst: false,
  electionTimeoutMs: 500,
}

/** The only faults that matter are those that the Byzantine member controls. */
const steered: Partial<Knobs> = { ...founders, formFirst: true, weights: only({ 'wall clock jump': 1 }) }

/** All climates by name. */
export const climates = {
  /** Four members, one of which is Byzantine in most runs. */
  liars: founders,
  /** One member signs two blocks in each of its views, while routes are slow and cut. */
  twins: {
    ...founders,
    liars: { n2: 'twins' },
    delayMs: [2, 20],
    weights: only({ pair: 1, 'one way': 1, 'slow route': 1, pause: 1 }),
  },
  /** No member is Byzantine, and all lose power repeatedly while disks are slow. */
  blackouts: {
    ...founders,
    liars: {},
    pauseMs: [200, 900],
    disk: { plainMs: [0.01, 0.1], syncMs: [2, 30], stallRate: 0.1, stallMs: 150 },
    weights: only({ crash: 1, blackout: 2 }),
  },
  /** The operator changes the members again and again, while routes are slow and cut, and one member signs for past epochs. */
  epochs: {
    ...founders,
    liars: { n2: 'signer' },
    reconfigure: true,
    operatorPauseMs: [50, 400],
    delayMs: [2, 20],
    weights: only({ pair: 1, 'one way': 1, 'slow route': 1, pause: 1 }),
  },
  /** One member reports arbitrary times, and clients have leases. */
  untimely: { ...founders, liars: { n3: 'wrong clock' }, stateClients: 3, weights: only({ pause: 1 }) },
  /** One member replays old messages. */
  replays: { ...founders, liars: { n4: 'replayer' }, weights: only({ pause: 1, crash: 1 }) },
  /** One member forges a certificate, holds messages back and restarts others. */
  forgery: { ...steered, liars: { n4: 'forger' }, faultsMs: 25_000, electionTimeoutMs: 300 },
  /** One member steers delays and clocks, and clients have leases. */
  'shifted time': { ...steered, liars: { n4: 'time shifter' }, faultsMs: 20_000, stateClients: 3, skew: 0.005 },
  /** One member sends and requests too much. */
  overload: { ...steered, liars: { n4: 'overloader' }, everyMs: 100, faultsMs: 5_000 },
  /** One member sends more than its fuel pays for. */
  spending: { ...steered, liars: { n4: 'spender' }, everyMs: 100, faultsMs: 5_000 },
  /** One member forges makers, and orders of the operator. */
  'false makers': { ...steered, liars: { n4: 'false maker' }, everyMs: 100, faultsMs: 5_000 },
  /** One member is upgraded late, and another one switches its missing flag on. */
  'early flags': { ...steered, liars: { n4: 'activator' } },
  /** One member dials under the names of others, in plain text or with TLS. */
  impostor: { ...steered, liars: { n4: 'impostor' }, faultsMs: 5_000 },
  'encrypted impostor': { ...steered, liars: { n4: 'impostor' }, faultsMs: 5_000, tls: 'on' },
  /** One member sends its blocks to some members only. */
  withheld: { ...steered, liars: { n4: 'withholder' } },
  /** Logs are short and views quick, so members that were down need a state, and one member sends false ones. */
  'false states': {
    ...founders,
    liars: { n2: 'false snapshots' },
    everyMs: 20,
    delayMs: [0.1, 1],
    pauseMs: [500, 2_000],
    disk: { plainMs: [0.01, 0.1], syncMs: [0.1, 0.5], stallRate: 0, stallMs: 0 },
    aimAtLeader: 0,
    sizes: { flushIntervalMs: 40, logRetainEntries: 4, logRetainBytes: 16 << 10, logSegmentBytes: 2 << 10 },
    weights: only({ crash: 1 }),
  },
  /** Leaders die, pause and are cut off, one after the other, while messages take long. */
  turmoil: {
    ...steady,
    pauseMs: [200, 900],
    aimAtLeader: 0.8,
    electionTimeoutMs: 300,
    delayMs: [2, 20],
    weights: only({ crash: 1, kill: 0.5, pause: 1, partition: 1, 'one way': 1, pair: 1, split: 1, 'slow route': 0.5 }),
  },
  /** Members come and go while leaders change. */
  members: {
    ...dense,
    damage: 'none',
    reconfigure: true,
    operatorPauseMs: [50, 400],
    aimAtLeader: 0.6,
    electionTimeoutMs: 300,
    weights: only({ crash: 1, pause: 1, partition: 1, pair: 1, stop: 1 }),
  },
  /** Members come and go while clients write without a pause, and nothing breaks. */
  crowd: {
    ...dense,
    nodes: 4,
    damage: 'none',
    faultsMs: 3_000,
    workers: 4,
    everyMs: 20,
    reconfigure: true,
    operatorPauseMs: [20, 100],
    delayMs: [2, 60],
    weights: only({}),
  },
  /** Power fails again and again, for one and for all, also in the middle of durable steps. */
  power: {
    ...steady,
    pauseMs: [100, 800],
    aimAtLeader: 0.5,
    weights: only({ crash: 1, 'crash at a point': 1, blackout: 0.3, 'failed sync': 0.5, kill: 0.3 }),
  },
  /** Disks corrupt old data. */
  rot: {
    ...dense,
    faultsMs: 20_000,
    damage: 'minority',
    reconfigure: false,
    weights: only({
      crash: 1,
      stop: 0.5,
      'rot in the log': 1,
      'misdirected log write': 1,
      'wiped directory': 0.5,
      'rot in the state': 1,
      'wrong state value': 1,
      'lost state record': 0.5,
    }),
  },
  /** Files other than the log are corrupted, and members are replaced after that. */
  files: {
    ...dense,
    faultsMs: 20_000,
    damage: 'minority',
    reconfigure: false,
    weights: only({ stop: 0.5, 'rot in another file': 2 }),
  },
  /** Members scrub their disks, and one has to repair damage at the end. */
  scrubbing: { ...steady, faultsMs: 4_000, operations: 20, scrubIntervalMs: 2_000, weights: only({ crash: 1 }) },
  /** An intruder intercepts the links of an encrypted cluster, and tries to connect to its members. */
  strangers: { ...steady, tls: 'on', trustPauseMs: [50, 500], weights: only({ crash: 1, kill: 1 }) },
  /** The same while a cluster goes from plain text to encryption, and back. */
  moving: { ...steady, tls: 'both', trustPauseMs: [50, 500], weights: only({ crash: 1, kill: 1 }) },
  /** Members restart with changed programs. These are separate scenarios, without knobs. */
  replay: {},
  'replay-bft': {},
  /** Users with permissions work while leaders crash. This is a separate scenario, without knobs. */
  users: {},
  /** Routes are slow or one-way, or duplicate messages; processes pause. */
  routes: {
    ...steady,
    everyMs: 120,
    pauseMs: [150, 900],
    aimAtLeader: 0.7,
    electionTimeoutMs: 300,
    followRate: 0,
    weights: only({
      pause: 1,
      stall: 0.5,
      'one way': 1,
      pair: 1,
      partition: 1,
      split: 0.5,
      'slow route': 1,
      duplicates: 1,
    }),
  },
  /**
   * Leaders fail while disks are slow and the network is fast, which leaves uncommitted entries of old terms (Raft
   * paper, figure 8).
   */
  tails: {
    ...steady,
    everyMs: 100,
    pauseMs: [150, 700],
    aimAtLeader: 0.9,
    electionTimeoutMs: 300,
    delayMs: [0.1, 0.5],
    disk: { plainMs: [0.01, 0.1], syncMs: [5, 60], stallRate: 0.05, stallMs: 150 },
    weights: only({
      crash: 1,
      'crash at a point': 1,
      kill: 1,
      pause: 0.5,
      partition: 1,
      'one way': 1,
      pair: 1,
      'slow route': 1,
    }),
  },
  /** Disk writes stall while many entries are applied, and logs are kept short. */
  stalls: {
    ...steady,
    workers: 4,
    everyMs: 40,
    pauseMs: [100, 500],
    aimAtLeader: 0.3,
    electionTimeoutMs: 500,
    delayMs: [0.1, 1],
    disk: { plainMs: [0.01, 0.1], syncMs: [1, 5], stallRate: 0.06, stallMs: 500 },
    sizes: { flushIntervalMs: 200, logRetainEntries: 4, logRetainBytes: 16 << 10, logSegmentBytes: 4 << 10 },
    weights: only({ crash: 1, blackout: 0.2 }),
  },
  /** Clients of the state engine are busy; nodes die and come back, logs are short, and snapshots are frequent. */
  engine: {
    ...steady,
    everyMs: 120,
    stateClients: 3,
    pauseMs: [200, 1_200],
    aimAtLeader: 0.5,
    electionTimeoutMs: 300,
    historyRevisions: 100_000,
    weights: only({ crash: 1, kill: 1, stop: 0.5, pause: 1, partition: 1, 'one way': 0.5, 'slow route': 0.5 }),
  },
  /** The same with a short history. */
  oblivion: {
    ...steady,
    everyMs: 120,
    stateClients: 3,
    pauseMs: [200, 1_200],
    aimAtLeader: 0.5,
    electionTimeoutMs: 300,
    historyRevisions: 40,
    weights: only({ crash: 1, kill: 1, stop: 0.5, pause: 1, partition: 1, 'one way': 0.5, 'slow route': 0.5 }),
  },
  /** The keys of transactions have a short history of their own, of a few records. */
  twoHistories: {
    ...steady,
    everyMs: 120,
    stateClients: 3,
    pauseMs: [200, 1_200],
    aimAtLeader: 0.5,
    electionTimeoutMs: 300,
    historyRevisions: 100_000,
    shortHistory: true,
    weights: only({ crash: 1, kill: 1, stop: 0.5, pause: 1, partition: 1, 'one way': 0.5, 'slow route': 0.5 }),
  },
  /** A short history again, and flushes so rare that most compacted records were never written. */
  hoard: {
    ...steady,
    everyMs: 40,
    stateClients: 4,
    pauseMs: [400, 2_000],
    aimAtLeader: 0.5,
    historyRevisions: 40,
    sizes: { flushIntervalMs: 3_000, logRetainEntries: 60, logRetainBytes: 64 << 10, logSegmentBytes: 8 << 10 },
    weights: only({ crash: 1, kill: 1, stop: 0.5, pause: 1, partition: 1, 'slow route': 0.5 }),
  },
  /**
   * Many leases expire at once after leaders have failed, and are swept one by one while their owners keep renewing
   * them.
   */
  backlog: {
    ...steady,
    everyMs: 40,
    stateClients: 8,
    pauseMs: [400, 1_500],
    aimAtLeader: 0.9,
    electionTimeoutMs: 500,
    skew: 0.2,
    leaseExpiries: 1,
    weights: only({ crash: 1, kill: 1, pause: 1, partition: 1, stall: 0.5 }),
  },
  /** Clocks drift badly, and leaders fail all the time. */
  clocks: {
    ...steady,
    faultsMs: 25_000,
    everyMs: 200,
    stateClients: 3,
    skew: 0.2,
    pauseMs: [400, 2_500],
    aimAtLeader: 0.9,
    electionTimeoutMs: 500,
    weights: only({ crash: 1, kill: 1, pause: 1.5, partition: 1, 'one way': 1, blackout: 0.2 }),
  },
  /** Clients lock and elect with clocks that drift badly; they pause, die and are cut off, and so do nodes. */
  holders: {
    ...lockers,
    skew: 0.2,
    weights: only({ crash: 1, kill: 1, pause: 1, partition: 1, 'one way': 0.5 }),
  },
  /** The same without clock drift, while nodes restart, with short logs. */
  heirs: {
    ...lockers,
    skew: 0,
    pauseMs: [300, 1_500],
    aimAtLeader: 0.7,
    weights: only({ crash: 1, kill: 1, stop: 1, pause: 0.5 }),
  },
  /** Replicas sleep and go through deploys, and little else happens. */
  deploys: { ...lockers, syncClients: 0, deployedReplicas: 3, skew: 0.005, weights: only({ duplicates: 1 }) },
  /** Nodes have no faults and clocks don't drift. Requests of clients are lost while old responses still arrive. */
  deaf: {
    ...lockers,
    skew: 0,
    faultsMs: 15_000,
    syncPauseMs: [100, 700],
    syncWeights: {
      'client pause': 0.2,
      'client stall': 0,
      'client kill': 0,
      'client cut off': 1,
      'client slow route': 1,
    },
    weights: only({}),
  },
  ...appClimates,
  ...runnerClimates,
  ...drawClimates,
  ...grayClimates,
  ...moduleClimates,
  /** Little but a scheduled job and its deploys. */
  jobs: { ...steady, faultsMs: 500, operations: 1, clients: 1, stateClients: 0, jobDeploys: 6 },
  ...accessClimates,
  /** Responses to clients are late or lost, but sessions rarely expire. */
  callers,
  /** The state machine keeps the sessions of only a few clients. */
  forgetful: { ...steady, sessions: 4, weights: only({ pause: 1, partition: 1, crash: 1, 'slow route': 1 }) },
  /**
   * Many clients read from followers that are far from the leader, and messages are duplicated, delayed and reordered.
   * Each keeps its session: at this distance four clients that share two would evict each other before any command arrives.
   */
  far: { ...readers, delayMs: [10, 120], sessions: 10_000 },
  /** The same at a distance at which most barriers need one attempt only. */
  near: { ...readers, delayMs: [3, 40] },
  /** All members hold read leases, while they sleep, are cut off and are replaced, and their clocks drift as far as allowed. */
  leased: {
    ...readers,
    leasedRate: 0.9,
    clients: 6,
    workers: 1,
    everyMs: 60,
    sessions: 10_000,
    disk: { plainMs: [0.01, 0.1], syncMs: [0.2, 2], stallRate: 0, stallMs: 150 },
    skew: 0.2,
    delayMs: [0.2, 3],
    electionTimeoutMs: 300,
    faultsMs: 12_000,
    pauseMs: [800, 2_000],
    reconfigure: true,
    operatorPauseMs: [200, 1_000],
    weights: only({
      sleep: 4,
      pause: 1,
      stall: 1,
      kill: 1,
      stop: 1,
      partition: 1,
      split: 1,
      'one way': 1,
      'slow route': 1,
    }),
  },
  /** Leaders pause or are cut off from the other members, and reading clients stay connected to them. */
  apart: {
    ...readers,
    delayMs: [1, 10],
    electionTimeoutMs: 300,
    pauseMs: [300, 1_200],
    aimAtLeader: 1,
    weights: only({ pause: 1, split: 1 }),
  },
  /** The same on BFT. */
  aside: {
    ...founders,
    clients: 4,
    workers: 8,
    everyMs: 30,
    operations: 200,
    faultsMs: 5_000,
    pauseMs: [300, 1_200],
    weights: only({ pause: 1, split: 1 }),
  },
} satisfies Readonly<Record<string, Partial<Knobs>>>

/** The name of a climate. */
export type Climate =
  | keyof typeof climates
  | 'mesh'
  | 'differing programs'
  | 'differing programs on BFT'
  | ReceiptsClimate
  | ReplicasClimate

/** Replicas that go through one episode. */
export type ReplicasClimate = `replicas: ${EpisodeName}`
