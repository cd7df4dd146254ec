/** Lists the store operations from which the simulator's clients choose, and the programs that they need. */
import type { Program } from '../../../../execution/index.ts'
import { shortPrefix } from '../../checkers/store/one-history.ts'
import { counterProgram, incrementOperation } from './counters.ts'
import { followOperation } from './follows.ts'
import { leaseOperation } from './leases.ts'
import { noticeOperation, noticeProgram } from './program-events.ts'
import type { WorkloadOperation } from './operation.ts'
import { compactOperation, readOperation } from './ranges.ts'
import { deleteOperation, getOperation, putOperation } from './registers.ts'
import { reconnectOperation } from './sessions.ts'
import { transactionOperation } from './transactions.ts'
import { watchOperation } from './watchers.ts'

/** The operations on one key, which the history records. */
export const keyOperations: readonly WorkloadOperation[] = [
  putOperation,
  deleteOperation,
  getOperation,
  incrementOperation,
]

/** The operations of normal clients. New operations are added here. */
export const standardOperations: readonly WorkloadOperation[] = [...keyOperations, reconnectOperation]

/** The operations of clients of the state engine. */
export const stateOperations: readonly WorkloadOperation[] = [
  transactionOperation,
  readOperation,
  compactOperation,
  leaseOperation,
  watchOperation,
  followOperation,
  noticeOperation,
  reconnectOperation,
]

/** The programs that these operations call. Every node must have them. */
export const standardPrograms: readonly Program[] = [counterProgram, noticeProgram]

/** The same, where the keys of transactions get a short history with the first notice. */
export const shortHistoryPrograms: readonly Program[] = [
  counterProgram,
  { ...noticeProgram, shortHistory: [shortPrefix] },
]
