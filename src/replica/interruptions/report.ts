/**
 * What a member tells its peers about interrupted calls, and keeps on its disk.
 *
 *   report   uint applied index, u8 stance (0 if no call is interrupted), [place, u8 approved], uint count, count x place
 *   place    uint index, uint position
 */
import { ByteReader, ByteWriter, NitroError } from '../../../base/index.ts'

/** The place of a call in the log. */
export interface Place {
  readonly index: number
  readonly position: number
}

/**
 * - `promised`: the member has never completed the call, and does not run it again. It skips it when all have promised.
 * - `withdrawn`: it had promised, but a peer claims to have completed the call. It neither runs nor skips it by itself.
 * - `retrying`: it may run the call again, and never promises.
 */
export type Stance = (typeof stances)[number]
const stances = ['promised', 'withdrawn', 'retrying'] as const

/** The call at which a member has stopped applying. */
export interface Blocked extends Place {
  readonly stance: Stance
  /** Whether an operator has told this member to skip the call. */
  readonly isApproved: boolean
}

export interface Report {
  readonly appliedIndex: number
  readonly blocked: Blocked | undefined
  /** The latest calls that the cluster has skipped, in log order. */
  readonly skipped: readonly Place[]
}

export const emptyReport: Report = { appliedIndex: 0, blocked: undefined, skipped: [] }

/** More than the commands of an entry. Older skips are part of the flushed state. */
export const skippedMax = 2_048

export function comparePlaces(a: Place, b: Place): number {
  return a.index - b.index || a.position - b.position
}

export function isSamePlace(a: Place | undefined, b: Place): boolean {
  return a !== undefined && comparePlaces(a, b) === 0
}

export function hasSkipped({ skipped }: Report, place: Place): boolean {
  return place.index <= (skipped.at(-1)?.index ?? 0) && skipped.some((one) => isSamePlace(one, place))
}

export function encodeReport({ appliedIndex, blocked, skipped }: Report): Uint8Array {
  const writer = new ByteWriter(64)
  const writePlace = ({ index, position }: Place): void => {
    writer.uint(index)
    writer.uint(position)
  }
  writer.uint(appliedIndex)
  writer.u8(blocked === undefined ? 0 : 1 + stances.indexOf(blocked.stance))
  if (blocked !== undefined) {
    writePlace(blocked)
    writer.u8(Number(blocked.isApproved))
  }
  writer.uint(skipped.length)
  for (const place of skipped) writePlace(place)
  return writer.take()
}

/** Throws `MalformedFrame`. */
export function decodeReport(bytes: Uint8Array): Report {
  const reader = new ByteReader(bytes)
  const readPlace = (): Place => ({ index: reader.uint(), position: reader.uint() })
  const appliedIndex = reader.uint()
  const code = reader.u8()
  if (code > stances.length) throw malformed(`stance ${code}`)
  const stance = stances[code - 1]
  const blocked = stance && { ...readPlace(), stance, isApproved: reader.u8() !== 0 }
  const length = reader.uint()
  if (length > skippedMax) throw malformed(`${length} skipped calls`)
  const skipped = Array.from({ length }, readPlace)
  reader.finish()
  const isOrdered = skipped.every((place, at) => at === 0 || comparePlaces(skipped[at - 1] as Place, place) < 0)
  if (!isOrdered) throw malformed('skipped calls out of order')
  return { appliedIndex, blocked, skipped }
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `a report of interrupted calls with ${what}`)
}
