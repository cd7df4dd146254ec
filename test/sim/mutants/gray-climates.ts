/** The simulator's climates (presets of knobs) for gray failures and for running short of room. */
import { grayFaultKinds, lastingFaultKinds } from '../../simulator/coverage-table/gray-rows.ts'
import type { Knobs } from '../../simulator/knobs.ts'
import { only, steady } from './base-knobs.ts'

/** Little happens before the gray phase. */
const gray: Partial<Knobs> = {
  ...steady,
  faultsMs: 500,
  weights: only({}),
  formFirst: true,
  firstCrash: undefined,
  coreFirst: false,
  clients: 1,
  stateClients: 0,
  operations: 2,
  sessions: 10_000,
  lastingFaults: lastingFaultKinds,
}

const grayBft: Partial<Knobs> = { ...gray, consensus: 'bft', nodes: 4, liars: {} }

export const grayClimates = {
  gray,
  'gray bft': grayBft,
  'hung disk': { ...gray, lastingFaults: ['hung disk'] },
  'silent peers': { ...gray, lastingFaults: ['silent peer links'] },
  'cut off': { ...gray, lastingFaults: ['member cut off from peers'] },
  'hung look-up': { ...gray, lastingFaults: ['hung look-up'] },
  'cut off bft': { ...grayBft, lastingFaults: ['member cut off from peers'] },
  'one disk fills': { ...gray, lastingFaults: ['disk fills'] },
  'all disks fill': { ...gray, lastingFaults: ['all disks fill'] },
  /** Disks fill again and again, at times to the last byte, while members crash and stop. */
  'no room': {
    faultsMs: 20_000,
    operations: 60,
    pauseMs: [1_000, 4_000],
    lastingFaults: [],
    weights: only({ 'disk fills': 2, 'all disks fill': 2, crash: 0.5, stop: 0.5 }),
  },
  /** Gray failures overlap with each other and with restarts. The seed determines the workloads. */
  'gray mix': {
    faultsMs: 15_000,
    operations: 40,
    pauseMs: [300, 2_000],
    lastingFaults: [],
    weights: only({ ...Object.fromEntries(grayFaultKinds.map((kind) => [kind, 1])), crash: 1, stop: 0.5 }),
  },
} satisfies Record<string, Partial<Knobs>>
