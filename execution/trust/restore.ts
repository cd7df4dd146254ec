/**
 * Separates the credentials of a restored cluster from those of its original, with flag 18. The cluster gets its own key
 * for tokens, and its serial numbers and auth revisions continue above all that were given out since the backup.
 */
import { encodeValue, portableSha256 } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { counterGap } from '../format/restore-record.ts'
import type { Trust } from './trust.ts'

interface Credentials {
  readonly auth: Auth
  readonly trust: Trust
}

/** Tokens survive this many restores in a row. */
const earlierKeysMax = 4
/** Counters follow the clock, because a backup does not say how often it has been restored. No cluster counts faster. */
const countsPerMs = 100
/** The number of a device has at most 15 digits, even if the clock is wrong. */
const countOfClockMax = 9e14
const restoredLeaseIdMin = 1_000_000_000

/**
 * Without flag 18, a restore is recognized by the lease ids that it has skipped. Discovered replicas that start from the clock
 * look the same, and lose no credential by it.
 */
export function looksRestored(leases: { readonly counter: number }): boolean {
  return leases.counter >= restoredLeaseIdMin
}

export function hasCredentials({ auth, trust }: Credentials): boolean {
  return auth.enabled || trust.authority !== undefined
}

/** Replaces the key for tokens. The `configuration` holds the cluster id, so each restore gets another key. */
export function separateCredentials({ auth, trust }: Credentials, configuration: Uint8Array): void {
  if (!hasCredentials({ auth, trust })) return
  // The backup may be of a restored cluster that raised its counters only afterwards.
  raiseCredentialCounters({ auth, trust }, 0)
  const { earlierKeys = [], minAuthRevision = 0, skippedSerials } = auth.restore ?? {}
  auth.restore = {
    earlierKeys: auth.enabled ? [auth.signingKey, ...earlierKeys].slice(0, earlierKeysMax) : [],
    minAuthRevision,
    skippedSerials: skippedSerials ?? [trust.serial, trust.serial],
    isPending: true,
  }
  if (auth.enabled) auth.signingKey = portableSha256(encodeValue(['restored', auth.signingKey, configuration]))
}

/** Completes {@link separateCredentials}. The auth revision waits for its next change, so that no command under way is refused. */
export function raiseCredentialCounters({ auth, trust }: Credentials, wallTime: number): void {
  const { restore } = auth
  if (restore?.isPending !== true) return
  const ofClock = Math.min(wallTime * countsPerMs, countOfClockMax)
  const raised = (count: number): number => Math.max(count + counterGap, ofClock)
  // Without an authority there are no certificates, and the serial number may not be stored.
  if (trust.authority !== undefined) trust.serial = raised(trust.serial)
  auth.restore = {
    ...restore,
    minAuthRevision: raised(auth.nextRevision),
    skippedSerials: [restore.skippedSerials[0], trust.serial],
    isPending: false,
  }
}
