/** Verifies a receipt of a BFT cluster offline. */
import {
  NitroError,
  OptionRules,
  equalBytes,
  fromHex,
  hex,
  isBytes,
  isNitroError,
  plainBytes,
} from '../../base/index.ts'
import { Epochs } from './epochs.ts'
import { MerkleTree } from './merkle-tree.ts'
import { portablePorts } from './portable.ts'
import { provenRequest } from './proven-request.ts'
import type { ProvenRequest } from './proven-request.ts'
import { checkHead, decoding, invalidReceipt, leafHash } from './receipt-head.ts'
import { decodeReceipt } from './receipt.ts'
import type { ReceiptParts } from './receipt.ts'

export type { ProvenRequest }

/** What the verifier of a receipt trusts and demands. */
export interface VerifyReceiptOptions {
  /** The id of the cluster, as 64 hexadecimal digits. Get it from a source that you trust, never with the receipt. */
  readonly clusterId: string
  /** Refuses receipts of earlier epochs, which their members could still forge after they were removed. Default 0. */
  readonly minEpoch?: number | undefined
  /** Also accepts the receipt of a request that was refused or has failed, and returns its `error`. Default false. */
  readonly allowRefusal?: boolean | undefined
}

/** What a valid receipt proves. */
export interface VerifiedReceipt extends ProvenRequest {
  readonly clusterId: string
  /** How many signed changes the cluster had made before. */
  readonly epoch: number
  /** The index of the log entry. */
  readonly index: number
  /** The entry's log time, in ms. */
  readonly logTime: number
  /** The entry's wall time, in ms since 1970. */
  readonly wallTime: number
  /** The names of the members that have signed. */
  readonly signers: readonly string[]
  /** Who signed the request. If `error` is set and `isFinal` is false, the key may not have been this user's. */
  readonly user: string
  /** The user's P-256 key, as 128 hexadecimal digits. */
  readonly publicKey: string
  /** Whether the session stored this answer, so that no other attempt of the command can get another. False for reads. */
  readonly isFinal: boolean
}

const rules = new OptionRules<VerifyReceiptOptions>(
  { clusterId: 'string', minEpoch: 'number', allowRefusal: 'boolean' },
  { strict: true },
)

/**
 * Verifies a receipt without a connection, and returns what it proves. Compare that with the request that you expect.
 * Throws `ReceiptInvalid`, whose detail `reason` is `cluster`, `epoch` or `refused` for a true receipt that the options
 * rule out, and `InvalidArgument`.
 */
export function verifyReceipt(receipt: Uint8Array, options: VerifyReceiptOptions): VerifiedReceipt {
  const { allowRefusal, clusterId, minEpoch } = checked(receipt, options)
  const verified = decoding(() => provenBy(receipt, clusterId))
  const { epoch, error } = verified
  if (epoch < minEpoch) throw unwanted('epoch', `it is of epoch ${epoch}, and at least ${minEpoch} is demanded`)
  if (error !== undefined && !allowRefusal)
    throw unwanted('refused', `it proves that the request ended with ${error.code}, not that it succeeded`)
  return verified
}

function checked(
  receipt: Uint8Array,
  options: VerifyReceiptOptions,
): { clusterId: Uint8Array; minEpoch: number; allowRefusal: boolean } {
  rules.check(options, 'verifyReceipt')
  const { allowRefusal, clusterId: digits, minEpoch } = { ...options }
  const clusterId = fromHex(digits?.trim().toLowerCase() ?? '')
  if (clusterId?.length !== 32)
    throw badArgument('clusterId must be the 64 hexadecimal digits of the id of the cluster')
  if (!Number.isSafeInteger(minEpoch ?? 0) || (minEpoch ?? 0) < 0) throw badArgument('minEpoch must be a whole number')
  if (!isBytes(receipt)) throw badArgument('the receipt must be a Uint8Array')
  return { clusterId, minEpoch: minEpoch ?? 0, allowRefusal: allowRefusal === true }
}

/** Throws `ReceiptInvalid`, and what the decoders throw. */
function provenBy(receipt: Uint8Array, clusterId: Uint8Array): VerifiedReceipt {
  const { author, command, head, history, outcome, path, position } = partsOf(receipt)
  const { sha256 } = portablePorts.crypto
  const tree = new MerkleTree(sha256, [leafHash(sha256, author, command, outcome)], position, head.leaves, path)
  if (!equalBytes(tree.root, head.root)) throw invalidReceipt('its request or its answer is not what was signed')
  const epochs = Epochs.readHistory(history, portablePorts)
  if (!equalBytes(epochs.clusterId, clusterId))
    throw unwanted('cluster', `it is of another cluster, whose id is ${hex(epochs.clusterId)}`)
  if (epochs.newest !== head.epoch) throw invalidReceipt('its history of members ends at another epoch')
  checkHead(head, epochs)
  const { epoch, index, logTime, signatures, wallTime } = head
  return {
    clusterId: hex(clusterId),
    epoch,
    index,
    logTime,
    wallTime,
    signers: signatures.map(({ signer }) => epochs.nameOf(signer)),
    user: author.user,
    publicKey: hex(author.publicKey),
    ...provenRequest(command, outcome.result),
    isFinal: outcome.isStored,
  }
}

function partsOf(receipt: Uint8Array): ReceiptParts {
  try {
    return decodeReceipt(plainBytes(receipt))
  } catch (error) {
    if (!isNitroError(error, 'MalformedFrame')) throw error
    throw invalidReceipt('it was cut or changed; a receipt is binary, and an editor or a mail text damages it', error)
  }
}

function unwanted(reason: 'cluster' | 'epoch' | 'refused', why: string): NitroError {
  return new NitroError('ReceiptInvalid', `the receipt is not accepted: ${why}`, { details: { reason } })
}

function badArgument(message: string): NitroError {
  return new NitroError('InvalidArgument', `verifyReceipt: ${message}`)
}
