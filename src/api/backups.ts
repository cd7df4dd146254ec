/** Types for the status of scheduled backups. */

/** A backup that was saved, verified and shipped. */
export type GoodBackup = {
  /** When it was begun, in milliseconds since 1970. */
  readonly timeMs: number
  /** The time since then, by the clock of the answering node. */
  readonly ageMs: number
  /** The member that made it. */
  readonly member: string
  /** The name of the file in that member's folder. */
  readonly file: string
}

/** The newest point of a continuous backup that was saved, verified and shipped. */
export type ShippedPoint = {
  /** The shipped files hold the writes up to this time, in milliseconds since 1970. */
  readonly timeMs: number
  /** The time since then, by the clock of the answering node. */
  readonly ageMs: number
  /** The member that shipped it. */
  readonly member: string
}

/** An attempt to make a backup that has failed. */
export type BackupFailure = {
  /** When it was begun, in milliseconds since 1970. */
  readonly timeMs: number
  readonly member: string
  /** An error code or a few words. The member's log has the details. */
  readonly reason: string
}

/** The scheduled backups of the cluster, as far as one node has applied the log. */
export type BackupStatus = {
  /** Undefined until the first good backup. */
  readonly last?: GoodBackup
  /** The latest failure since the last good backup. Undefined on a node without a schedule. */
  readonly failure?: BackupFailure
  /** Whether a backup has been due for longer than its time limit. Undefined on a node without a schedule. */
  readonly isOverdue?: boolean
  /** Undefined on a node without continuous backup, and until the first point is shipped. */
  readonly shipped?: ShippedPoint
  /** Whether that point is older than two intervals and 30 s. Undefined on a node without continuous backup. */
  readonly isBehind?: boolean
}
