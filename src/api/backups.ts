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
}
