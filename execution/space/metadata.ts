/** The section of the state machine's metadata that holds settings, shortages, the allowance, the pending trim and fuel. */
import { decodeValue, encodeValue } from '../../base/index.ts'
import type { Buckets, StoredFuel } from '../fuel/buckets.ts'
import type { Baselines } from './allowance.ts'
import type { HistoryTrimmer, PendingTrim } from './history-trimmer.ts'
import type { Settings, StoredSettings } from './settings.ts'
import type { StoredShortage } from './shortages.ts'
import type { Space } from './space.ts'

interface StoredParts {
  readonly buckets: Buckets
  readonly settings: Settings
  readonly space: Space
  readonly trimmer: HistoryTrimmer
}

type Section = {
  readonly settings: StoredSettings | null
  readonly shortages: readonly StoredShortage[]
  readonly baselines?: Baselines
  readonly fuel?: StoredFuel
  readonly trim: PendingTrim | null
}

/** Returns undefined if there is nothing to store, so that the state is stored and hashed as in earlier releases. */
export function encodeSpaceMetadata({ buckets, settings, space, trimmer }: StoredParts): Uint8Array | undefined {
  const shortages = space.shortages.stored
  const { baselines } = space.allowance
  const fuel = buckets.stored
  if (shortages.length === 0 && (settings.stored ?? trimmer.pending ?? baselines ?? fuel) === undefined)
    return undefined
  const section: Section = { settings: settings.stored ?? null, shortages, trim: trimmer.pending ?? null }
  return encodeValue({ ...section, ...(baselines && { baselines }), ...(fuel && { fuel }) })
}

/** Restores the parts from a section whose checksum has been verified. */
export function loadSpaceMetadata({ buckets, settings, space, trimmer }: StoredParts, bytes: Uint8Array): void {
  const section = decodeValue(bytes) as Section
  if (section.settings !== null) settings.load(section.settings)
  space.shortages.load(section.shortages)
  space.allowance.baselines = section.baselines
  buckets.load(section.fuel)
  trimmer.pending = section.trim ?? undefined
}
