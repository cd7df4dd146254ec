/** The order of commands where members may lie. A process that runs Raft loads nothing of it. */
export { provenBy } from './admission.ts'
export { SimplexOrdering } from './simplex-ordering.ts'
export type { SimplexOrderingOptions } from './simplex-ordering.ts'
export { faultyOf } from '../../../consensus/simplex/index.ts'
export { batchesPerBlock, readBatch, viewsAllowed } from './batches.ts'
