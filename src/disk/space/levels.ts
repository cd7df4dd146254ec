/**
 * Decides when a disk is short or full. The decision uses the available bytes, which are the free bytes plus the
 * reserve, so that filling or releasing the reserve never changes the level.
 *
 *   available   0 ........ reserve / 2 ........ reserve + shortBytes ........ total
 *                  full                  short                         ok
 *
 * A disk that another program has filled is therefore short, and half of the reserve remains for deletes. The room
 * for the tombstones of all keys is added to the reserve, and to the point where a shortage begins.
 */

/**
 * `short`: growth must be refused; there is still room for writes in flight, for deletes and for reclaiming. `full`: no
 * more log entries may be taken.
 */
export type DiskLevel = 'ok' | 'short' | 'full'

export interface DiskLimits {
  /** The size of the whole reserve. */
  readonly reserveBytes: number
  /** The disk is short when less than this is free beside the whole reserve. */
  readonly shortBytes: number
}

const mebibyte = 1 << 20

/** The limits for a disk of this size. `shortBytes` is the operator's choice, if there is one. */
export function diskLimits(totalBytes: number, shortBytes?: number): DiskLimits {
  return {
    reserveBytes: Math.floor(Math.min(32 * mebibyte, totalBytes / 8)),
    shortBytes: shortBytes ?? Math.floor(Math.min(480 * mebibyte, 16 * mebibyte + totalBytes / 10, totalBytes / 5)),
  }
}

/** The level that follows `before`. A level ends a little above the point where it begins, so that it does not flap. */
export function nextLevel(
  before: DiskLevel,
  availableBytes: number,
  limits: DiskLimits,
  deletionBytes: number,
): DiskLevel {
  const { reserveBytes, shortBytes } = limits
  if (availableBytes <= reserveBytes / 2 + (before === 'full' ? reserveBytes / 16 : 0)) return 'full'
  return availableBytes - deletionBytes <= reserveBytes + shortBytes + (before === 'ok' ? 0 : reserveBytes / 4)
    ? 'short'
    : 'ok'
}
