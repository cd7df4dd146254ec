/** Maps the name of each node fault of the simulator to the function that injects it. */
import type { FaultKind } from '../coverage-table/rows.ts'
import { pause, sleep, stall, wallClockJump } from './clock.ts'
import {
  emptyDatabase,
  failedSync,
  fullDisk,
  lostLastBatches,
  lostMiddleBatch,
  lostStateRecord,
  misdirectedLogWrite,
  rotInAnotherFile,
  rotInTheLog,
  rotInTheState,
  shortIterator,
  wipedDirectory,
  wrongStateValue,
} from './disk.ts'
import type { Fault } from './fault.ts'
import { clientsOneWay, hungDisk, hungLookup, silentLinks } from './gray.ts'
import { duplicates, oneWay, pair, partition, slowRoute, split } from './network.ts'
import { blackout, crash, crashAtPoint, kill, stop } from './power.ts'
import { allDisksFill, diskFills, historySettings, quota } from './space.ts'

export const standardFaults: Readonly<Record<FaultKind, Fault>> = {
  crash,
  kill,
  stop,
  blackout,
  'crash at a point': crashAtPoint,
  pause,
  stall,
  'wall clock jump': wallClockJump,
  sleep,
  partition,
  'one way': oneWay,
  pair,
  split,
  'slow route': slowRoute,
  duplicates,
  'failed sync': failedSync,
  'full disk': fullDisk,
  'rot in the log': rotInTheLog,
  'misdirected log write': misdirectedLogWrite,
  'rot in another file': rotInAnotherFile,
  'wiped directory': wipedDirectory,
  'rot in the state': rotInTheState,
  'wrong state value': wrongStateValue,
  'lost state record': lostStateRecord,
  'lost middle batch': lostMiddleBatch,
  'lost last batches': lostLastBatches,
  'short iterator': shortIterator,
  'empty database': emptyDatabase,
  'hung disk': hungDisk,
  'silent links': silentLinks,
  'clients one way': clientsOneWay,
  'hung look-up': hungLookup,
  'disk fills': diskFills,
  'all disks fill': allDisksFill,
  quota,
  'history settings': historySettings,
}
