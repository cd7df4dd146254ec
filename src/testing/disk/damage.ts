/**
 * Injects bit rot and misdirected writes into the files of a simulated node. Recently synced bytes are spared: nothing
 * on the disk records yet that they were acknowledged, so no log on a single disk could notice their loss (README of
 * src/disk).
 */
import { below } from '../../../base/index.ts'
import type { MemoryFiles } from '../../disk/index.ts'
import type { SeededRandom } from '../runtime/random.ts'

const sectorBytes = 512
const triesMax = 8

/** The kind of damage: wrong bits, or a write that went to the wrong place. */
export type Damage = 'rot' | 'misdirected'

export const isLogFile = (path: string): boolean => path.includes('/log/')

/**
 * Damages one of the files that `choose` accepts. Returns its path, or undefined if there was nothing to damage. `aged`
 * returns whether a sector of a file is old enough to be damaged.
 */
export function damageFile(
  files: MemoryFiles,
  random: SeededRandom,
  damage: Damage,
  choose: (path: string) => boolean,
  aged: (path: string, sector: number) => boolean,
): string | undefined {
  const candidates = files.paths().filter(choose)
  for (let tries = 0; candidates.length > 0 && tries < triesMax; tries++) {
    const path = random.pick(candidates)
    let done = false
    files.damage(path, (bytes) => {
      const sectors = liveSectors(bytes).filter((sector) => aged(path, sector))
      done = damage === 'rot' ? flipBits(bytes, random, sectors) : misdirect(bytes, random, sectors)
    })
    if (done) return path
  }
  return undefined
}

/** The sectors that are not all zeros. */
function liveSectors(bytes: Uint8Array): number[] {
  const out: number[] = []
  for (let start = 0; start < bytes.length; start += sectorBytes) {
    if (bytes.subarray(start, start + sectorBytes).some((byte) => byte !== 0)) out.push(start / sectorBytes)
  }
  return out
}

/** Flips bits only in bytes that are not zero, so that it hits a record and not the empty rest of its sector. */
function flipBits(bytes: Uint8Array, random: SeededRandom, sectors: readonly number[]): boolean {
  if (sectors.length === 0) return false
  const start = random.pick(sectors) * sectorBytes
  const used: number[] = []
  for (let at = start; at < Math.min(start + sectorBytes, bytes.length); at++) if (bytes[at] !== 0) used.push(at)
  for (let flips = 1 + below(random, 3); flips > 0; flips--) {
    const at = random.pick(used)
    // No byte becomes zero, because a sector of zeros looks like a write that never happened.
    const flipped = (bytes[at] as number) ^ (1 << below(random, 8))
    bytes[at] = flipped === 0 ? 0xff : flipped
  }
  return true
}

/** Moves the content of one sector to another, as if the write had gone there. The first sector becomes empty, as before the write. */
function misdirect(bytes: Uint8Array, random: SeededRandom, sectors: readonly number[]): boolean {
  const whole = sectors.filter((sector) => (sector + 1) * sectorBytes <= bytes.length)
  if (whole.length < 2) return false
  const from = random.pick(whole)
  const to = random.pick(whole.filter((sector) => sector !== from))
  bytes.copyWithin(to * sectorBytes, from * sectorBytes, (from + 1) * sectorBytes)
  bytes.fill(0, from * sectorBytes, (from + 1) * sectorBytes)
  return true
}
