/**
 * The exports of the BFT implementation of `Ordering`, which uses Simplex. A process that runs Raft never loads this
 * module.
 */
export { verifyAdmission } from './verify-admission.ts'
export { SimplexOrdering } from './simplex-ordering.ts'
export type { SimplexOrderingOptions } from './simplex-ordering.ts'
export { faultyOf } from '../../../consensus/simplex/index.ts'
export { applyBlock } from './apply-change.ts'
export { unwrittenEntries } from './recovery.ts'
export { batchText } from './batch-signatures.ts'
export { batchesPerBlock, readBatch, viewsAllowed } from './batches.ts'
export { decodeCosignFrame } from '../cosigning/frames.ts'
export { cosignedText } from '../cosigning/signatures.ts'
export { isCosigned } from './cosigned-verdict.ts'
