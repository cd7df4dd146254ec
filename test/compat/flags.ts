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

/** The only release that programs, clients and members of this build have to work with. Of older ones, only the data counts. */
export const previousRelease = Object.keys(lastFlags).at(-1) ?? ''

/** The value of `--flags-up-to` with which this build can still be replaced by the release. */
export function lastFlagOf({ version }: { readonly version: string }): number {
  const flag = lastFlags[version]
  if (flag === undefined) throw new Error(`add the highest flag of release ${version} to test/compat/flags.ts`)
  return flag
}
