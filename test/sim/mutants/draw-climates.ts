/** The simulator's climates (presets of knobs) for draws, the random beacon. */
import type { Knobs } from '../../simulator/knobs.ts'

/** Callers draw, and little else is done. The seed determines faults, membership changes and cheating. */
const draws = {
  syncClients: 0,
  instances: 0,
  streamApps: 0,
  devices: 0,
  runners: 0,
  access: false,
  moduleCallers: 0,
  sessions: 10_000,
  clients: 1,
  workers: 1,
  stateClients: 0,
  operations: 5,
  everyMs: 2_000,
  tickMs: 100,
  drawers: 2,
  lastingFaults: [],
  faultsMs: 20_000,
  operatorPauseMs: [500, 4_000],
} satisfies Partial<Knobs>

const forged = {
  ...draws,
  consensus: 'bft',
  damage: 'none',
  electionTimeoutMs: 500,
  formFirst: true,
} satisfies Partial<Knobs>

export const drawClimates = {
  draws,
  'forged draws': { ...forged, nodes: 4, liars: { n2: 'draw forger' } },
  'forged draws of seven': { ...forged, nodes: 7, liars: { n2: 'draw forger', n5: 'draw forger' } },
} satisfies Record<string, Partial<Knobs>>
