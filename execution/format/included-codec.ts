/**
 * Lists the programs in code that the package includes (ADR 0114). A member that offers the flag of such a version has its code, so
 * offers do not name it. Its first permitted call makes it active; no command activates it.
 */
import { flagNumbers } from '../../base/index.ts'

/** The program behind the backend for BullMQ. Users cannot define or deploy a name with a space. */
export const bullmqProgramName = 'nitro bullmq'

/** The prefix of all keys of that program. */
export const bullmqKeyPrefix = 'nitro/bullmq/'

/** One version of an included program. */
export interface IncludedVersion {
  readonly name: string
  readonly version: number
  /** The flag of the release that brought this version. */
  readonly flag: number
  /** Once the program is active, only it changes the keys with this prefix. */
  readonly keyPrefix: string
}

export const includedVersions: readonly IncludedVersion[] = [
  { name: bullmqProgramName, version: 1, flag: flagNumbers.safeDefaults, keyPrefix: bullmqKeyPrefix },
]

/** The version that a first call activates; undefined for the name of any other program. */
export function includedVersion(name: string): IncludedVersion | undefined {
  return includedVersions.find((one) => one.name === name)
}
