/**
 * The keys in which the cluster records its scheduled backups. They are under `progress/`, because such keys can be written
 * while a quota or a full disk refuses data.
 */
import { backupKeyPrefix, text } from '../../../base/index.ts'
import type { BackupFailure, GoodBackup, ShippedPoint } from '../../api/index.ts'
import type { Origin } from '../../replica/index.ts'

/** Holds a {@link BackupRecord} as JSON. */
export const recordKey: string = `${backupKeyPrefix}record`
/** Exists, on a lease, while a member makes a backup or continues one. */
export const makerKey: string = `${backupKeyPrefix}maker`

/** What has happened so far. A failure is cleared by the next good backup. */
export interface BackupRecord {
  readonly last?: Omit<GoodBackup, 'ageMs'> | undefined
  readonly failure?: BackupFailure | undefined
  readonly shipped?: Omit<ShippedPoint, 'ageMs'> | undefined
  /** What this cluster was restored from. A founder records it for the members that have joined. */
  readonly origin?: Origin | undefined
}

/** The latest time that a `Date` can format with four digits for the year. */
const timeMsMax = 253_402_300_799_000

export function encodeRecord(clusterId: string, record: BackupRecord): string {
  return JSON.stringify({ clusterId, ...record })
}

/** Leaves out whatever is malformed. The record of another cluster, which a restore has brought along, counts as empty. */
export function decodeRecord(clusterId: string, value: Uint8Array | undefined): BackupRecord {
  const fields = fieldsOf(value && parsed(value))
  if (fields['clusterId'] !== clusterId) return {}
  const last = fieldsOf(fields['last'])
  const failure = fieldsOf(fields['failure'])
  const shipped = fieldsOf(fields['shipped'])
  const { clusterId: parent, index } = fieldsOf(fields['origin'])
  return {
    ...(isEvent(last) && { last: { ...eventOf(last), file: textOf(last['file']) } }),
    ...(isEvent(failure) && { failure: { ...eventOf(failure), reason: textOf(failure['reason']) } }),
    ...(isEvent(shipped) && { shipped: eventOf(shipped) }),
    ...(typeof index === 'number' && { origin: { clusterId: textOf(parent), index } }),
  }
}

type Fields = Readonly<Record<string, unknown>>

function parsed(value: Uint8Array): unknown {
  try {
    return JSON.parse(text(value))
  } catch {
    return undefined
  }
}

function fieldsOf(value: unknown): Fields {
  return Object(value) as Fields
}

function isEvent({ timeMs }: Fields): boolean {
  return typeof timeMs === 'number' && timeMs >= 0 && timeMs <= timeMsMax
}

function eventOf({ timeMs, member }: Fields): { readonly timeMs: number; readonly member: string } {
  return { timeMs: timeMs as number, member: textOf(member) }
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value.slice(0, 200) : ''
}
