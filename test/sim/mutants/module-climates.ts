/** The simulator's climates (presets of knobs) in which WebAssembly modules are deployed and called. */
import type { Knobs } from '../../simulator/knobs.ts'

/** Callers deploy and call, and little else is done. Faults and changes of members are those of the seed. */
const modules = {
  syncClients: 0,
  instances: 0,
  streamApps: 0,
  devices: 0,
  runners: 0,
  access: false,
  drawers: 0,
  sessions: 10_000,
  clients: 1,
  workers: 1,
  stateClients: 0,
  operations: 5,
  everyMs: 2_000,
  tickMs: 100,
  moduleCallers: 2,
  moduleEveryMs: 150,
  lastingFaults: [],
  faultsMs: 20_000,
  operatorPauseMs: [500, 4_000],
} satisfies Partial<Knobs>

export const moduleClimates = {
  modules,
  /** Every loop terminates, so that a mutant that charges no fuel for loops is caught by its responses. */
  loops: { ...modules, endlessLoops: false },
} satisfies Record<string, Partial<Knobs>>
