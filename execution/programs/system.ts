/**
 * The built-in system program, with which the leader activates program versions and feature flags, and reports downtime. Clients
 * cannot propose its commands.
 */
import { ByteReader, emptyBytes } from '../../base/index.ts'
import type { Activation } from './activation.ts'
import type { Auth } from '../auth/auth.ts'
import { accessFlag, settingsFlag, signedBatchesFlag } from '../format/flags.ts'
import { readProgramSet } from '../format/program-set.ts'
import type { ProgramSet } from '../format/program-set.ts'
import { okResult } from '../format/result.ts'
import type { Buckets } from '../fuel/buckets.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Settings } from '../space/settings.ts'
import type { Sync } from '../sync/sync.ts'
import { looksRestored, raiseCredentialCounters, separateCredentials } from '../trust/restore.ts'
import type { Trust } from '../trust/trust.ts'

interface SystemContext {
  readonly activation: Activation
  readonly auth: Auth
  readonly buckets: Buckets
  readonly configuration: () => Uint8Array
  readonly leases: Leases
  readonly settings: Settings
  readonly state: State
  readonly sync: Sync
  readonly trust: Trust
}

/**
 * A new cluster activates its flags at once, though a few writes may come first. One that has more revisions and no flags
 * was held back by `flagsUpTo: 0`, and is being upgraded.
 */
const newRevisionsMax = 1000
/** Discovered replicas take their first revision from the clock. No cluster gets this far by writing. */
const clockRevisionMin = 2 ** 45

/** Whether the cluster has just been founded, and still waits for its first flags. */
export function isNewCluster({ active }: Activation, state: State): boolean {
  const firstRevision = state.revision < clockRevisionMin ? 0 : state.history.compactRevision
  return active.flags.length === 0 && state.revision - firstRevision <= newRevisionsMax
}

/** The arguments of `activate`. Throws `MalformedFrame`. */
export function readActivateArgs(bytes: Uint8Array, at: number, end: number): ProgramSet {
  const reader = new ByteReader(bytes, at, end)
  const changes = readProgramSet(reader)
  reader.finish()
  return changes
}

/** Activates programs and flags from the next command on. Versions older than the active ones are ignored. */
export function activate(context: SystemContext, { bytes, at, end }: ByteReader): Uint8Array {
  const { activation, buckets, leases, settings, state, sync } = context
  const changes = readActivateArgs(bytes, at, end)
  const isNew = isNewCluster(activation, state)
  // A BFT cluster that is upgraded has flags already.
  if (activation.active.flags.length === 0 && changes.flags.includes(signedBatchesFlag)) buckets.limitsAll = true
  if (changes.flags.includes(accessFlag) && !activation.flagOn(accessFlag) && looksRestored(leases)) {
    separateCredentials(context, context.configuration())
    raiseCredentialCounters(context, sync.wallTime)
  }
  activation.activate(changes)
  if (isNew && activation.flagOn(settingsFlag)) settings.useDefaultsOfNewCluster()
  return okResult(emptyBytes)
}

/** Brings the ends of all expiring keys forward. The next entries sweep those that are overdue then. */
export function addDowntime({ leases }: SystemContext, args: ByteReader): Uint8Array {
  const downtimeMs = args.uint()
  args.finish()
  leases.addDowntime(downtimeMs)
  return okResult(emptyBytes)
}
