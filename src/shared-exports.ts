/** The exports of the package that are the same in Node and in browsers. */
export { NitroError, errorCodes, isNitroError } from '../base/index.ts'
export type { BasicLogger, ErrorCode, ErrorDetails, Executed, Logger, Metrics, Value } from '../base/index.ts'
export { ProgramError, defineProgram, deployed, recordsOf } from '../execution/index.ts'
export type {
  DeployedCalls,
  LeaseInfo,
  LeaseTransaction,
  LeaseView,
  Method,
  Program,
  PutOptions,
  Query,
  ReadView,
  Transaction,
  TypedProgram,
} from '../execution/index.ts'
export type * from './api/index.ts'
export { del, get, key, keys, put, range, txn, unchanged } from './store/index.ts'
export { plainSync } from './sync/index.ts'
export type { PlainSyncOptions } from './sync/index.ts'
