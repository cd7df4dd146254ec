/** Entry point `nitrostate/receipts`: verifies a receipt of a BFT cluster offline, in Node and in browsers. */
export { verifyReceipt } from './verify-receipt.ts'
export type { ProvenRequest, VerifiedReceipt, VerifyReceiptOptions } from './verify-receipt.ts'
