/**
 * The port for the threshold cryptography behind draws (the random beacon): distributed key generation, resharing and
 * signing. Each step takes milliseconds, so it runs off the node's thread and never while the log is applied.
 *
 * A *sharing* is a polynomial. Each of `count` holders knows one value of it, its share, at its *place* (share index)
 * from 1 to `count`. Any `threshold` shares can sign together. The *commitments* are public: `threshold` points of 96
 * bytes, the public key first.
 *
 * Bytes from other members are untrusted. Malformed bytes are reported as invalid in the result; a method rejects only
 * if the computation cannot run.
 */

/** Bytes of a public key, and of each commitment. */
export const sharedKeyBytes = 96
/** Bytes of a whole signature. */
export const sharedSignatureBytes = 48

export interface DealTask {
  /** 32 secret bytes. Equal tasks give equal dealings. */
  readonly seed: Uint8Array
  /** When resharing, the dealer's share of the existing key; undefined for a new key. */
  readonly share: Uint8Array | undefined
  readonly threshold: number
  readonly count: number
  /** Identifies cluster, round and dealer, so that a dealer cannot present another's dealing as its own. */
  readonly context: Uint8Array
}

export interface Dealing {
  readonly commitments: Uint8Array
  /**
   * Proves that the dealer knows the secret that it deals. Without it, the last dealer could cancel the others'
   * contributions to the key.
   */
  readonly proof: Uint8Array
  /** 32 bytes for each place, in order. */
  readonly shares: readonly Uint8Array[]
}

/** A share with its index. */
export interface PlacedShare {
  readonly place: number
  readonly share: Uint8Array
}

export interface VerifyDealingTask extends Pick<Dealing, 'commitments' | 'proof'> {
  readonly threshold: number
  readonly context: Uint8Array
  /**
   * When resharing: the old commitments and the dealer's index in the old sharing. The dealer must deal exactly its old
   * share.
   */
  readonly before: { readonly commitments: Uint8Array; readonly place: number } | undefined
  /** Each share must match the commitments. */
  readonly shares: readonly PlacedShare[]
}

export interface JoinTask {
  /** True if the dealings add up to a new key; false if each reshares one share of the old key. */
  readonly isNew: boolean
  /**
   * Verified dealings. `share` is this holder's share of the dealing; `place` is the dealer's index in the old sharing.
   */
  readonly dealings: readonly (PlacedShare & Pick<Dealing, 'commitments'>)[]
}

/** A holder's view of a sharing. */
export interface JoinResult {
  readonly commitments: Uint8Array
  readonly share: Uint8Array
}

export interface PartsTask {
  readonly share: Uint8Array
  readonly count: number
  readonly names: readonly Uint8Array[]
}

export interface CombineTask {
  readonly commitments: Uint8Array
  readonly count: number
  readonly names: readonly Uint8Array[]
  /** The partial signatures of these names ({@link Sharing.parts}), from exactly `threshold` different holders. */
  readonly parts: readonly { readonly place: number; readonly parts: Uint8Array }[]
}

/**
 * Either the verified signature of each name, or the indexes of one or more holders whose partial signatures are
 * invalid. A correct holder is never listed.
 */
export type CombineResult = { readonly signatures: readonly Uint8Array[] } | { readonly wrong: readonly number[] }

export interface VerifySignaturesTask {
  /** The public key of a sharing. */
  readonly key: Uint8Array
  readonly drawn: readonly { readonly name: Uint8Array; readonly signature: Uint8Array }[]
}

export interface Sharing {
  /**
   * Initializes the implementation. Resolves with undefined, or with the reason why it is unavailable in this process.
   * After a failure, each call tries again.
   */
  open(): Promise<string | undefined>
  deal(task: DealTask): Promise<Dealing>
  /** Verifies a dealing. */
  judge(task: VerifyDealingTask): Promise<boolean>
  /**
   * Combines verified dealings into one sharing. All holders that combine the same dealings get the same commitments.
   */
  join(task: JoinTask): Promise<JoinResult>
  /** Computes one holder's partial signatures of these names. */
  parts(task: PartsTask): Promise<Uint8Array>
  combine(task: CombineTask): Promise<CombineResult>
  /** Whether each signature is the one valid signature of its name. Only members of BFT clusters need it. */
  verify?(task: VerifySignaturesTask): Promise<boolean>
  /** Aborts the pending computations. */
  close(): void
}
