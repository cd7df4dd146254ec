/**
 * The interface through which the runner prepares a release for starting: its code, packages, command and environment.
 */
import type { InstanceId, Release } from '../state/model.ts'

export interface Preparation {
  readonly place: InstanceId
  readonly number: number
  readonly release: Release
  readonly signal: AbortSignal
  /** Variables for npm and its scripts, by which the next runner finds them if this one is killed. */
  readonly marks?: Readonly<Record<string, string>> | undefined
  /** Receives the installation's output, for the instance's log. */
  readonly say: (line: string) => void
}

export interface PreparedRelease {
  /** The directory with the code and its packages. */
  readonly directory: string
  readonly command: readonly string[]
  /** The release's variables with settings resolved, plus the variables for the app's name, cluster and identity. */
  readonly environment: Readonly<Record<string, string>>
  /** For the instance's report. */
  readonly warning?: string | undefined
}

export interface Preparer {
  /**
   * Called before each start. Cached code and packages are reused. Throws `BuildFailed` if the release cannot be built;
   * other errors are transient.
   */
  prepare(preparation: Preparation): Promise<PreparedRelease>
  /** Deletes the files of all releases that these instances do not use. */
  keepOnly(used: readonly Pick<Preparation, 'place' | 'number'>[]): Promise<void>
}
