/** What `cluster.ts` asks of each kind of data. */
import type { Node } from 'nitrostate'

export interface Context {
  readonly node: Node
  /** A folder for what a user would keep outside the cluster. */
  readonly directory: string
  /** Whether the cluster was made from a backup. */
  readonly isRestored: boolean
  /** How many documents the members have folded since they started. */
  readonly folds: () => number
}

export interface Subject {
  write(context: Context): Promise<void>
  /** Prints all that is stored, and changes nothing. */
  read(context: Context): Promise<void>
  /** Goes on working with what is stored. */
  extend(context: Context): Promise<void>
}
