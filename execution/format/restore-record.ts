/** What a restored cluster stores about the credentials that its original may have issued after the backup. */
export type RestoreRecord = {
  /** The keys with which the original, and the clusters that it was restored from, sign tokens; newest first. */
  readonly earlierKeys: readonly Uint8Array[]
  /** The next change of users or roles gets at least this auth revision. */
  readonly minAuthRevision: number
  /** Serial numbers above the first, up to the second, may belong to certificates of which the state has no record. */
  readonly skippedSerials: readonly [number, number]
  /** Whether the counters are still to be raised. That needs the time, which only an entry of the log has. */
  readonly isPending: boolean
}

/** A restore raises the counters of credentials by at least this much, whatever the clock says. */
export const counterGap = 1_000_000
