/** The options and the result of `recoverCluster`. */
import { NitroError, OptionRules, checkObject } from '../../../base/index.ts'
import type { MachineLimits, Program } from '../../../execution/index.ts'
import type { SurvivorData } from '../../replica/index.ts'
import type { RestoreResult } from '../restore.ts'

/** The directories that are left of a cluster, and what to make of the best one. Without `dataDir` and `save`, they are only read. */
export interface RecoverOptions {
  /** Data directories of stopped members of one cluster, or copies of them. They are never changed. */
  readonly directories: readonly string[]
  /** The data directory to make for the first member of the new cluster. If it exists, it must be empty. */
  readonly dataDir?: string | undefined
  /** That member's name and address. Omit both for a replica that will start with `discover`. */
  readonly name?: string | undefined
  readonly listen?: string | undefined
  /** A backup file to write, from which several members can be restored. It must not exist. */
  readonly save?: string | undefined
  /** Makes `dataDir` although no directory has keys for the cluster secret, so that the secrets of apps are lost. */
  readonly loseSecrets?: boolean | undefined
  /** As the old members were opened with. */
  readonly programs?: readonly Program[] | undefined
  readonly limits?: Partial<MachineLimits> | undefined
  readonly checkPrograms?: boolean | undefined
  /** A call that takes longer is skipped, with a warning; 0 for no limit. Default 30,000. */
  readonly callTimeoutMs?: number | undefined
  /** Go on even if a call may have another outcome than it had, instead of throwing `ReplayRefused`. */
  readonly acceptChangedResults?: boolean | undefined
  /** The index of the last entry to apply, if a later one cannot be applied. Default: all. */
  readonly upTo?: number | undefined
  /** Called with each directory before it is read. */
  readonly onReading?: ((directory: string) => void) | undefined
}

/** A directory whose data can be recovered. */
export interface Survivor extends SurvivorData {
  readonly directory: string
}

/** A directory without a usable state. */
export interface UnusableDirectory {
  readonly directory: string
  readonly reason: string
}

/** What the directories hold. */
export interface RecoverResult {
  /** In the order in which they were given. */
  readonly survivors: readonly Survivor[]
  readonly unusable: readonly UnusableDirectory[]
  /** The survivor with the most recent writes. Writes that only the lost members had are gone. */
  readonly best: Survivor
  /** A directory whose keys decrypt the cluster secret of the best survivor; undefined if there is none. */
  readonly keys: string | undefined
  /** The least revision of the new cluster: the time in microseconds, or more if the revisions were ahead of that. */
  readonly minRevision: number
  /** Facts about the new data directory; undefined without `dataDir`. */
  readonly restored: RestoreResult | undefined
}

const rules = new OptionRules<RecoverOptions>({
  directories: 'any',
  dataDir: 'string',
  name: 'string',
  listen: 'string',
  save: 'string',
  loseSecrets: 'boolean',
  programs: 'object',
  limits: 'object',
  checkPrograms: 'boolean',
  callTimeoutMs: 'number',
  acceptChangedResults: 'boolean',
  upTo: 'number',
  onReading: 'function',
})

/** Throws `InvalidArgument`. */
export function checkRecoverOptions(options: RecoverOptions): void {
  checkObject(options, 'what recoverCluster is given', "{ directories: ['old/n1'], dataDir: 'data/n1', ... }")
  rules.check(options, 'recoverCluster')
  const { directories, dataDir, name, listen, save, callTimeoutMs, upTo } = options
  const isPath = (one: unknown): boolean => typeof one === 'string' && one !== ''
  if (!Array.isArray(directories) || directories.length === 0 || !directories.every(isPath))
    throw new NitroError('InvalidArgument', 'directories: give a list of the data directories that are left')
  if (dataDir === '' || save === '') throw new NitroError('InvalidArgument', 'the path to recover into is empty')
  if (dataDir === undefined && (name !== undefined || listen !== undefined))
    throw new NitroError('InvalidArgument', 'name and listen are those of the new member: give its dataDir too')
  for (const [option, value = 0] of Object.entries({ callTimeoutMs, upTo })) {
    if (!Number.isSafeInteger(value) || value < 0)
      throw new NitroError('InvalidArgument', `${option}: must be a whole number, 0 or more`)
  }
}
