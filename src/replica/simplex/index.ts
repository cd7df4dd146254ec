/**
 * The exports of the BFT implementation of `Ordering`, which uses Simplex. A process that runs Raft never loads this
 * module.
 */
export { verifyAdmission } from './verify-admission.ts'
export { SimplexOrdering } from './simplex-ordering.ts'
export type { SimplexOrderingOptions } from './simplex-ordering.ts'
export { faultyOf } from '../../../consensus/simplex/index.ts'
export { batchesPerBlock, readBatch, viewsAllowed } from './batches.ts'
