/** What `../state.ts` and `../keep.ts` ask of each kind of data. */
import type { Node } from 'nitrostate'
import type { App } from 'nitrostate/service'

export interface Context {
  readonly node: Node
  readonly app: App
  readonly dataDir: string
  /** A folder for what a user would keep outside the cluster. */
  readonly directory: string
}

export interface Subject {
  write(context: Context): Promise<void>
  /** Prints all that is stored, and changes nothing. */
  read(context: Context): Promise<void>
  /** Goes on working with what is stored. */
  extend(context: Context): Promise<void>
}

/** Stored data must not expire or become due while it is checked in. */
export const centuryMs = 100 * 365 * 86_400_000
