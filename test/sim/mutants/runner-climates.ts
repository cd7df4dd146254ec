/** The simulator's climate (preset of knobs) in which faults hit runners and their machines. */
import type { Knobs } from '../../../src/testing/simulator/knobs.ts'
import { steady } from './base-knobs.ts'

export const runnerClimates = {
  /**
   * Runners die, pause and are cut off, and their machines reboot, while a user deploys and little happens to nodes.
   */
  runners: {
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
  },
} satisfies Record<string, Partial<Knobs>>
