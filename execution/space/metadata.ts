/**
 * The section of the state machine's metadata that holds settings, shortages, the allowance, the pending trim, fuel, the downtime,
 * and what signed commands and a restore add.
 */
import { decodeValue, encodeValue } from '../../base/index.ts'
import type { RestoreRecord } from '../format/restore-record.ts'
import type { Buckets, StoredFuel } from '../fuel/buckets.ts'
import type { Leases } from '../leases/leases.ts'
import type { SignedSessions, SignedSessionsMetadata } from '../signed/sessions.ts'
import type { Baselines } from './allowance.ts'
import type { HistoryTrimmer, PendingTrim } from './history-trimmer.ts'
import type { Settings, StoredSettings } from './settings.ts'
import type { StoredShortage } from './shortages.ts'
import type { Space } from './space.ts'

interface StoredParts {
  readonly buckets: Buckets
  readonly leases: Leases
  readonly settings: Settings
  readonly signedSessions: SignedSessions
  readonly space: Space
  readonly trimmer: HistoryTrimmer
}

/** The fields of `Auth` that this section holds. */
interface AuthFields {
  unsignedRole: string | undefined
  restore: RestoreRecord | undefined
}

type Section = {
  readonly settings: StoredSettings | null
  readonly shortages: readonly StoredShortage[]
  readonly baselines?: Baselines
  readonly fuel?: StoredFuel
  readonly signedSessions?: SignedSessionsMetadata
  readonly unsignedRole?: string
  readonly restore?: RestoreRecord
  readonly downtimeMs?: number
  readonly trim: PendingTrim | null
}

/** Returns undefined if there is nothing to store, so that the state is stored and hashed as in earlier releases. */
export function encodeSpaceMetadata(parts: StoredParts, { unsignedRole, restore }: AuthFields): Uint8Array | undefined {
  const { buckets, settings, space, trimmer } = parts
  const signedSessions = parts.signedSessions.standing
  const shortages = space.shortages.stored
  const { baselines } = space.allowance
  const fuel = buckets.stored
  const { downtimeMs } = parts.leases
  if (
    shortages.length === 0 &&
    downtimeMs === 0 &&
    (settings.stored ?? trimmer.pending ?? baselines ?? fuel ?? signedSessions ?? unsignedRole ?? restore) === undefined
  )
    return undefined
  const section: Section = { settings: settings.stored ?? null, shortages, trim: trimmer.pending ?? null }
  return encodeValue({
    ...section,
    ...(baselines && { baselines }),
    ...(fuel && { fuel }),
    ...(signedSessions && { signedSessions }),
    ...(unsignedRole !== undefined && { unsignedRole }),
    ...(restore && { restore }),
    ...(downtimeMs > 0 && { downtimeMs }),
  })
}

/** Restores the parts from a section whose checksum has been verified, if there is one. Throws `StateDamaged`. */
export function loadSpaceMetadata(parts: StoredParts, auth: AuthFields, bytes: Uint8Array | undefined): void {
  const { buckets, settings, signedSessions, space, trimmer } = parts
  const section = bytes === undefined ? undefined : (decodeValue(bytes) as Section)
  signedSessions.finishLoad(section?.signedSessions)
  if (section === undefined) return
  auth.unsignedRole = section.unsignedRole
  auth.restore = section.restore
  parts.leases.downtimeMs = section.downtimeMs ?? 0
  if (section.settings !== null) settings.load(section.settings)
  space.shortages.load(section.shortages)
  space.allowance.baselines = section.baselines
  buckets.load(section.fuel)
  trimmer.pending = section.trim ?? undefined
}
