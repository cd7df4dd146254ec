/** Proofs that anybody can check without a server, also in a browser: the member history of a BFT cluster, and receipts. */
export { MerkleTree } from './merkle-tree.ts'
export { portablePorts } from './portable.ts'
export type { ProofPorts } from './portable.ts'
export { headText, leafHash } from './receipt-head.ts'
export type { Author, Head, MemberSignature, Outcome, SignedHead, Signers } from './receipt-head.ts'
export { checkAnswer, decodeReceiptedAnswer, writeReceiptedAnswer } from './receipted-answer.ts'
export type { ProvenAnswer, ReceiptedAnswer, SentFrame } from './receipted-answer.ts'
