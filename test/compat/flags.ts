/**
 * The highest flag (feature gate) that each release supports, for tests of upgrades and downgrades. Add a line for each
 * new release.
 */
import { flagNumbers } from '../../base/index.ts'

const lastFlags: Readonly<Record<string, number>> = {
  '0.1.0': flagNumbers.auth,
  '0.2.0': flagNumbers.wasm,
  '0.3.0': flagNumbers.deviceRevocation,
  '0.4.0': flagNumbers.rebasedChanges,
  '0.5.0': flagNumbers.jobOptions,
}

/** All releases, oldest first. */
export const releases = Object.keys(lastFlags)

/** The only release that programs, clients and members of this build have to work with. Of older ones, only the data counts. */
export const previousRelease = releases.at(-1) ?? ''

/** The highest flag that a release has. */
export function lastFlagOf({ version }: { readonly version: string }): number {
  const flag = lastFlags[version]
  if (flag === undefined) throw new Error(`add the highest flag of release ${version} to test/compat/flags.ts`)
  return flag
}

/** The highest flag of a cluster that has just been upgraded to this release. The first release has none. */
export function lastFlagBefore({ version }: { readonly version: string }): number | undefined {
  return lastFlags[releases[releases.indexOf(version) - 1]]
}
