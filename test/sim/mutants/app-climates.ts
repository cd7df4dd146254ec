/**
 * The simulator's climates (presets of knobs) for services, streams and documents, in which faults hit apps and
 * devices.
 */
import type { Knobs } from '../../simulator/knobs.ts'
import { only, steady } from './base-knobs.ts'

/** Apps or devices do the work, and little happens to nodes. */
const calmNodes: Partial<Knobs> = {
  ...steady,
  faultsMs: 15_000,
  formFirst: true,
  clients: 1,
  workers: 1,
  stateClients: 0,
  operations: 10,
  sessions: 10_000,
  pauseMs: [2_000, 6_000],
  coreFirst: false,
}

/** Leaves the number of nodes to the seed, so that `--consensus bft` has enough for a Byzantine member. */
const { nodes: _, ...anyNodes } = calmNodes

const devices: Partial<Knobs> = {
  ...calmNodes,
  devices: 3,
  documentEveryMs: 120,
  documentMs: 15_000,
  devicePauseMs: [200, 2_000],
  deviceWeights: { 'device asleep': 1, 'device restart': 1, 'device pause': 0.3, 'device without its disk': 0.1 },
  folds: { updateBytes: 500, quietMs: 500, againMs: 500, keepBytes: 500 },
}

const devicesOnBft: Partial<Knobs> = {
  ...devices,
  consensus: 'bft',
  nodes: 4,
  formFirst: true,
  damage: 'none',
  devices: 2,
  documentEveryMs: 250,
  folds: { updateBytes: 200, quietMs: 500, againMs: 500, keepBytes: 4_000 },
}

export const appClimates = {
  /** Apps call each other, die, pause, are cut off and restarted, while little happens to nodes. */
  services: {
    ...calmNodes,
    instances: 2,
    callEveryMs: 60,
    callMs: 15_000,
    appPauseMs: [300, 2_500],
  },
  /**
   * Apps append, consume, broadcast and change settings; they die, pause and are cut off, while little happens to
   * nodes.
   */
  streams: { ...calmNodes, streamApps: 3, streamEveryMs: 250, callMs: 15_000, appPauseMs: [300, 2_500] },
  /** Apps add and run the jobs of a queue, while faults hit both them and the nodes. */
  queues: {
    ...anyNodes,
    queueApps: 3,
    heldBackRate: 0.25,
    faultsMs: 8_000,
    callMs: 8_000,
    everyMs: 1_000,
    pauseMs: [700, 3_000],
    appPauseMs: [500, 2_500],
    skew: 0.005,
    tickMs: 100,
  },
  /** Devices change documents, sleep, start again and lose their disks, while history is short and little happens to nodes. */
  documents: devices,
  /** The same with bases and some updates in parts. */
  'documents in parts': { ...devices, partBytes: 300 },
  /** The same with high latency, so that devices often die while a change is in flight. */
  unanswered: {
    ...devices,
    delayMs: [30, 90],
    devicePauseMs: [100, 600],
    deviceWeights: { 'device asleep': 0.5, 'device restart': 1, 'device pause': 0, 'device without its disk': 0 },
  },
  /** The same while the log is often late, so that devices share their changes through the members. */
  outages: {
    ...devices,
    pauseMs: [300, 1_500],
    weights: only({ kill: 1, pause: 1, pair: 1, split: 1, 'slow route': 0.5 }),
  },
  /** Devices change documents on BFT, and one member forges folds. */
  'false folds': { ...devicesOnBft, liars: { n2: 'false folds' } },
  'false folds in parts': { ...devicesOnBft, liars: { n2: 'false folds' }, partBytes: 300 },
  'false folds of seven': { ...devicesOnBft, nodes: 7, liars: { n2: 'false folds', n5: 'false folds' } },
  /** The same while members crash and fall behind, and one member alters a document in the states that it sends. */
  'false documents': {
    ...devicesOnBft,
    liars: { n2: 'false documents' },
    faultsMs: 8_000,
    documentEveryMs: 100,
    pauseMs: [500, 2_000],
    sizes: { flushIntervalMs: 200, logRetainEntries: 4, logRetainBytes: 16 << 10, logSegmentBytes: 2 << 10 },
    delayMs: [0.1, 1],
    disk: { plainMs: [0.01, 0.1], syncMs: [0.1, 0.5], stallRate: 0, stallMs: 0 },
    weights: only({ crash: 1 }),
  },
} satisfies Record<string, Partial<Knobs>>
