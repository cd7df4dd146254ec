/**
 * Proofs that anybody can check without a server, also in a browser: the member history of a BFT cluster, and receipts.
 * Every node loads this list, so it leaves out `portable.ts` and `verify-receipt.ts`, which load Ed25519 in JavaScript,
 * and `member-history.ts`.
 */
export type { BlockProof } from './block-proof.ts'
export type { Epochs, EpochsPorts } from './epochs.ts'
export {
  decodeConfiguration,
  encodeConfiguration,
  firstRevisionOf,
  foundingBytes,
  foundingConfiguration,
  isClaimed,
  isMemberName,
  memberById,
  memberByName,
  membersIn,
  operatorEntry,
  operatorOf,
  readMembers,
  removedMax,
  revisionEntry,
  sortFounders,
  unclaimed,
  wasRemoved,
  writeMembers,
} from './member-table.ts'
export type { Configuration, Founder, Member } from './member-table.ts'
export { MerkleTree } from './merkle-tree.ts'
export type { Hash } from './merkle-tree.ts'
export {
  approvalOf,
  asPublicKeys,
  checkOperators,
  checkSignatures,
  hasKey,
  lackingText,
  operatorsNeeded,
  severalOperators,
} from './operators.ts'
export type { ProofPorts } from './portable.ts'
export { headText, leafHash, signatureBytes, signaturesNeeded } from './receipt-head.ts'
export type { Author, Head, MemberSignature, Outcome, SignedHead, Signers } from './receipt-head.ts'
export { checkAnswer, decodeReceiptedAnswer, writeReceiptedAnswer } from './receipted-answer.ts'
export type { ProvenAnswer, ReceiptedAnswer, SentFrame } from './receipted-answer.ts'
export {
  changeText,
  decodeChange,
  fingerprintOf,
  isRefusal,
  movesMembers,
  operatorKeyBytes,
  signChange,
  withSignatures,
} from './signed-change.ts'
export type { Change, Operator, OperatorSignature, SetChange, SignedChange } from './signed-change.ts'
export { checkAddresses, tableAfter } from './table-after.ts'
