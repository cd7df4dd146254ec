/** The simulator's climates (presets of knobs) in which faults hit runners and their machines. */
import type { Knobs } from '../../simulator/knobs.ts'
import { steady } from './base-knobs.ts'

const runners = {
  ...steady,
  formFirst: true,
  coreFirst: false,
  faultsMs: 60_000,
  pauseMs: [5_000, 20_000],
  tickMs: 100,
  clients: 1,
  workers: 1,
  stateClients: 0,
  operations: 10,
  everyMs: 1_000,
  sessions: 10_000,
  runners: 3,
  deployEveryMs: 3_000,
  runnerPauseMs: [1_000, 6_000],
} satisfies Partial<Knobs>

export const runnerClimates = {
  /**
   * Runners die, pause and are cut off, and their machines reboot, while a user deploys and little happens to nodes.
   */
  runners,
  /** Deployments are rare, so instances are still wanted when their host is given up. */
  'lost hosts': {
    ...runners,
    faultsMs: 120_000,
    deployEveryMs: 60_000,
    runnerPauseMs: [5_000, 12_000],
    runnerWeights: {
      'runner kill': 3,
      'runner kill amid a start': 0,
      'runner pause': 1,
      'planner pause amid a write': 0,
      'runner cut off': 1,
      'machine cut off': 0,
      'machine reboot': 0,
      'service kill': 0,
      'lock process kill': 0,
    },
  },
} satisfies Record<string, Partial<Knobs>>
