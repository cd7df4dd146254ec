/** The simulator's climates (presets of knobs) in which credentials and rights end. */
import type { Knobs } from '../../simulator/knobs.ts'
import { only, steady } from './base-knobs.ts'

/** Users lose their passwords and roles while members change, and little else is done. */
const access = {
  ...steady,
  access: true,
  accessEveryMs: 800,
  sessions: 10_000,
  clients: 1,
  workers: 1,
  stateClients: 0,
  operations: 5,
  everyMs: 2_000,
  tickMs: 100,
  pauseMs: [1_000, 3_000],
  reconfigure: true,
  operatorPauseMs: [300, 2_000],
} satisfies Partial<Knobs>

export const accessClimates = {
  access,
  /** Members are cut off from each other, but not from their clients. */
  'split access': { ...access, reconfigure: false, accessEveryMs: 400, weights: only({ split: 1, 'slow route': 1 }) },
  'encrypted access': { ...access, tls: 'on' },
  'access on BFT': { ...access, tls: 'on', consensus: 'bft', nodes: 4, faultsMs: 8_000 },
} satisfies Record<string, Partial<Knobs>>
