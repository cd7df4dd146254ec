/** What an instance needs before its process can start. */
import type { InstancePlace, Release } from '../state/model.ts'

export interface Preparation {
  readonly place: InstancePlace
  readonly number: number
  readonly release: Release
  readonly signal: AbortSignal
  /** Variables for npm and its scripts, by which the next runner finds them if this one is killed. */
  readonly marks?: Readonly<Record<string, string>> | undefined
  /** Gets the output of installing, for the instance's log. */
  readonly say: (line: string) => void
}

export interface Prepared {
  /** Where the code lies, with its packages. */
  readonly directory: string
  readonly command: readonly string[]
  /** The release's variables with secrets filled in, and those that tell an app its name, cluster and identity. */
  readonly environment: Readonly<Record<string, string>>
}

export interface Preparer {
  /**
   * Is called before each start; what is there already is not fetched or installed again. Throws `BuildFailed` if the release can't be
   * built. After other errors it is worth another try.
   */
  prepare(preparation: Preparation): Promise<Prepared>
  /** Gives back the disk of all releases but those of these instances. */
  keepOnly(used: readonly Pick<Preparation, 'place' | 'number'>[]): Promise<void>
}
