/** The member history of a BFT cluster. It is apart from `index.ts`, because it loads the encoding of BFT's blocks. */
export { baseAfter, changeIn, readBlockProof, writeBlockProof } from './block-proof.ts'
export { Epochs, fixedMembershipMessage } from './epochs.ts'
