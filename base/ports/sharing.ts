/**
 * The mathematics of a key that several hold shares of, as a port. It takes milliseconds for each step, so it runs apart from a node's
 * thread and never where the log is applied.
 *
 * A *sharing* is a polynomial of which each of `count` holders knows one value, its share, at its *place* from 1 to `count`.
 * Any `threshold` shares sign together. The *commitments* are public: `threshold` points of 96 bytes, the public key first.
 *
 * Bytes from other members may be anything. No method rejects for them: they are judged false. All reject when the work can't be done.
 */

/** Bytes of a public key, and of each commitment. */
export const sharedKeyBytes = 96
/** Bytes of a whole signature. */
export const sharedSignatureBytes = 48

export interface DealTask {
  /** 32 secret bytes. Equal tasks give equal dealings. */
  readonly seed: Uint8Array
  /** The dealer's share of the key that is dealt again; undefined for a new key. */
  readonly share: Uint8Array | undefined
  readonly threshold: number
  readonly count: number
  /** Names cluster, round and dealer, so that nobody can pass another's dealing off as its own. */
  readonly context: Uint8Array
}

export interface Dealing {
  readonly commitments: Uint8Array
  /** Shows that the dealer knows what it deals. Without it the last dealer could cancel what the others have added to the key. */
  readonly proof: Uint8Array
  /** 32 bytes for each place, in order. */
  readonly shares: readonly Uint8Array[]
}

/** What was dealt to one place. */
export interface PlacedShare {
  readonly place: number
  readonly share: Uint8Array
}

export interface JudgeTask extends Pick<Dealing, 'commitments' | 'proof'> {
  readonly threshold: number
  readonly context: Uint8Array
  /** If a key is dealt again: its commitments, and the dealer's place there. The dealer must deal exactly its share. */
  readonly before: { readonly commitments: Uint8Array; readonly place: number } | undefined
  /** Each must fit the commitments. */
  readonly shares: readonly PlacedShare[]
}

export interface JoinTask {
  /** Whether the dealings add up to a new key, or each is of a share of the old one. */
  readonly isNew: boolean
  /** Dealings that were judged good. `share` is what each gave this holder; `place` is the dealer's in the old sharing. */
  readonly dealings: readonly (PlacedShare & Pick<Dealing, 'commitments'>)[]
}

/** A holder's view of a sharing. */
export interface Joined {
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
  /** Of exactly `threshold` different places: what {@link Sharing.parts} gave them for these names. */
  readonly parts: readonly { readonly place: number; readonly parts: Uint8Array }[]
}

/** The verified signature of each name; or at least one place, and only such, whose parts are false. */
export type Combined = { readonly signatures: readonly Uint8Array[] } | { readonly wrong: readonly number[] }

export interface Sharing {
  /** Gets ready. Resolves with the reason why this process can't compute, or with undefined. After a reason it tries anew each time. */
  open(): Promise<string | undefined>
  deal(task: DealTask): Promise<Dealing>
  /** Whether a dealing is good. */
  judge(task: JudgeTask): Promise<boolean>
  /** Makes one sharing of good dealings. All holders that join the same dealings get the same commitments. */
  join(task: JoinTask): Promise<Joined>
  /** One holder's parts of the signatures of these names. */
  parts(task: PartsTask): Promise<Uint8Array>
  combine(task: CombineTask): Promise<Combined>
  /** Gives up what is under way. */
  close(): void
}
