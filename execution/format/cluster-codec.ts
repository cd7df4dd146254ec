/**
 * The arguments and answers of the built-in cluster program, which stores the settings of a cluster and its members'
 * reports of shortages. All of them are canonical values.
 */
import {
  Fields,
  NitroError,
  decodeValue,
  encodeValue,
  isRecord,
  nearestName,
  quotedIfNeeded,
} from '../../base/index.ts'
import { documentBytesRange } from './document-sizes-codec.ts'
import { defaultLimits, maxChangedKeys, maxPreviousBytes, maxValueBytes } from './limits.ts'
import { moduleFuelRange } from './module-codec.ts'

/** The settings of a cluster. They are stored in the log, and override the option `limits`. */
export type ClusterSettings = {
  /** The greatest size of the state without its history, in bytes; 0 for no limit. Beyond: `NoSpace`. */
  readonly quotaBytes: number
  /** The greatest number of keys, documents, streams and leases together; 0 for no limit. Beyond: `NoSpace`. */
  readonly quotaKeys: number
  /** How many past revisions of keys can be read and watched; 0 for no limit. */
  readonly historyRevisions: number
  /** How long past revisions of keys are kept, in milliseconds of log time; 0 for no limit. */
  readonly historyMs: number
  /** How many bytes of replaced and deleted records are kept, for keys and for documents each; 0 for no limit. Queues keep a 64th more. */
  readonly historyBytes: number
  /** The greatest size of a key's value, in bytes. Beyond: `ValueTooLarge`. */
  readonly valueBytes: number
  /** The fuel of one call of a deployed program. Beyond: `ProgramError` with `OutOfFuel`. */
  readonly moduleFuel: number
  /** The greatest size of a document, in bytes. Beyond: `LimitExceeded`. */
  readonly documentBytes: number
  /** How many keys can be attached to one lease. Beyond: `LimitExceeded`. */
  readonly leaseKeys: number
  /** How many keys one transaction or delete may change. Beyond: `LimitExceeded`. */
  readonly transactionKeys: number
  /** The greatest size of the previous records that one write returns, in bytes. Beyond: `RequestTooLarge`. */
  readonly previousBytes: number
}

/** Changes of settings. `null` restores the default, and a setting that is not named stays as it is. */
export type SettingChanges = { readonly [Name in keyof ClusterSettings]?: number | null | undefined }

/** Changes that {@link checkedChanges} has accepted. */
export type CheckedChanges = { readonly [Name in keyof ClusterSettings]?: number | null }

/** The names of all settings. */
export const settingNames: readonly (keyof ClusterSettings)[] = [
  'quotaBytes',
  'quotaKeys',
  'historyRevisions',
  'historyMs',
  'historyBytes',
  'valueBytes',
  'moduleFuel',
  'documentBytes',
  'leaseKeys',
  'transactionKeys',
  'previousBytes',
]

/** The settings that need flag 19, with their usual values. Without the flag, answers leave them out. */
export const requestSettings: Partial<ClusterSettings> = {
  leaseKeys: defaultLimits.leaseKeys,
  transactionKeys: defaultLimits.transactionKeys,
  previousBytes: defaultLimits.rangeBytes,
}

/** The bounds of the settings whose limit cannot be lifted. */
export const settingRanges: { readonly [Name in keyof ClusterSettings]?: Readonly<Record<'least' | 'most', number>> } =
  {
    valueBytes: { least: 1, most: maxValueBytes },
    moduleFuel: moduleFuelRange,
    documentBytes: documentBytesRange,
    leaseKeys: { least: defaultLimits.leaseKeys, most: maxChangedKeys },
    transactionKeys: { least: defaultLimits.transactionKeys, most: maxChangedKeys },
    previousBytes: { least: defaultLimits.rangeBytes, most: maxPreviousBytes },
  }

/** A member's report that it is running out of disk or memory. */
export type Shortage = {
  /** The member's name. */
  readonly member: string
  readonly resource: 'disk' | 'memory'
  /** Whether the cluster refuses growth, because the other members are no quorum without this one. */
  readonly blocksGrowth: boolean
}

/** The size of the state as quotas count it, and the members that are running short. */
export type Usage = {
  /** The size that counts against `quotaBytes`. */
  readonly bytes: number
  /** The number that counts against `quotaKeys`. */
  readonly keys: number
  /** The size of the histories of keys and documents together. */
  readonly historyBytes: number
  /** How `keys` and `bytes` divide among the kinds of data. Keys include internal ones, such as those of uploaded code. */
  readonly kinds: Readonly<
    Record<'keys' | 'documents' | 'streams' | 'leases', { readonly count: number; readonly bytes: number }>
  >
  readonly shortages: readonly Shortage[]
}

/** What a member that is short of memory asks the cluster to give up: history, or the leases of deleted keys as well. */
export type Reclaimed = 'history' | 'leases'

/** A member's present shortage. Without `resource`, its shortage has ended. */
export type ShortageReport =
  | (Shortage & { readonly reclaims?: Reclaimed })
  | { readonly member: string; readonly resource?: undefined }

/** A report lapses after this much log time unless it is renewed, so a member that is gone cannot block the cluster. */
export const shortageTtlMs = 15_000

/** Returns the changes without undefined ones. Throws `InvalidArgument` for an unknown name or a bad value. */
export function checkedChanges(changes: unknown): CheckedChanges {
  if (!isRecord(changes)) throw invalid('settings are an object such as { quotaBytes: 1_000_000_000 }')
  const checked: { -readonly [Name in keyof ClusterSettings]?: number | null } = {}
  for (const [given, value] of Object.entries(changes)) {
    const name = settingNames.find((known) => known === given)
    if (name === undefined) throw unknownSetting(given)
    if (value !== undefined) checked[name] = value === null ? null : checkedValue(name, value)
  }
  return checked
}

function checkedValue(name: keyof ClusterSettings, value: unknown): number {
  const isCount = typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
  const range = settingRanges[name]
  if (range !== undefined && !(isCount && value >= range.least && value <= range.most)) {
    throw invalid(`${name} must be a whole number from ${range.least} to ${range.most}`)
  }
  if (!isCount) throw invalid(`${name} must be a whole number, or 0 for no limit`)
  return value
}

function unknownSetting(name: string): NitroError {
  const shown = name.slice(0, 64)
  const nearest = nearestName(shown, settingNames)
  const advice = nearest === undefined ? `known are ${settingNames.join(', ')}` : `did you mean ${nearest}?`
  return invalid(`the cluster has no setting ${quotedIfNeeded(shown)}; ${advice}`)
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}

/** Throws `MalformedFrame`. */
export function decodeSettings(payload: Uint8Array): ClusterSettings {
  const fields = new Fields(decodeValue(payload), 'the settings')
  const read = (name: keyof ClusterSettings): number =>
    (fields.has(name) ? undefined : requestSettings[name]) ?? fields.count(name)
  return Object.fromEntries(settingNames.map((name) => [name, read(name)])) as ClusterSettings
}

/** Throws `MalformedFrame`. */
export function decodeUsage(payload: Uint8Array): Usage {
  const fields = new Fields(decodeValue(payload), 'the usage')
  const kind = (name: string): Usage['kinds']['keys'] => {
    const one = fields.within('kinds').within(name)
    return { count: one.count('count'), bytes: one.count('bytes') }
  }
  return {
    bytes: fields.count('bytes'),
    keys: fields.count('keys'),
    historyBytes: fields.count('historyBytes'),
    kinds: { keys: kind('keys'), documents: kind('documents'), streams: kind('streams'), leases: kind('leases') },
    shortages: fields.list('shortages', (one) => shortageOf(new Fields(one, 'a shortage'))),
  }
}

/** The arguments of the command `report`. */
export function encodeShortageReport(report: ShortageReport): Uint8Array {
  return encodeValue(report.resource === undefined ? { member: report.member } : report)
}

/** Without `mayReclaim`, the field `reclaims` is ignored, as in older releases. Throws `MalformedFrame`. */
export function decodeShortageReport(args: Uint8Array, mayReclaim = false): ShortageReport {
  const fields = new Fields(decodeValue(args), 'a report')
  if (!fields.has('resource')) return { member: fields.text('member') }
  if (!mayReclaim || !fields.has('reclaims')) return shortageOf(fields)
  return { ...shortageOf(fields), reclaims: fields.oneOf('reclaims', ['history', 'leases']) }
}

function shortageOf(fields: Fields): Shortage {
  return {
    member: fields.text('member'),
    resource: fields.oneOf('resource', ['disk', 'memory']),
    blocksGrowth: fields.isTrue('blocksGrowth'),
  }
}
