/** Locates and corrupts files in the data directory of a stopped node, for the `damage` scenario. */
import { readFileSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'

/** The kinds of file that can be damaged. */
export type Target =
  | 'log segment'
  | 'witness'
  | 'identity'
  | 'state pointer'
  | 'state .log'
  | 'state .ldb'
  | 'state values'
  | 'state CURRENT'
  | 'state MANIFEST'
  | 'half-received snapshot'

/** The kinds of damage. `used` means up to the last non-zero byte, because log segments are zero-filled in advance. */
export type Damage =
  | 'flip first byte'
  | 'flip middle byte'
  | 'flip last byte'
  | 'flip middle of used'
  | 'flip last of used'
  | 'truncate'
  | 'remove'

/** The path of a target in a node's data directory. */
export function pathOf(target: Target, dataDir: string): string {
  switch (target) {
    case 'log segment':
      return newest(join(dataDir, 'log'), /^wal-\d{12}$/)
    case 'witness':
      return join(dataDir, 'log/witness')
    case 'identity':
      return join(dataDir, 'identity')
    case 'state pointer':
      return join(dataDir, 'state/current')
    case 'half-received snapshot':
      return largest(databases(dataDir).at(-1) as string, /\.(?:log|ldb)$/)
    case 'state .log':
      return largest(databases(dataDir)[0] as string, /\.log$/)
    case 'state .ldb':
      return largest(databases(dataDir)[0] as string, /\.ldb$/)
    case 'state values':
      return largest(databases(dataDir)[0] as string, /^values-/)
    case 'state CURRENT':
      return join(databases(dataDir)[0] as string, 'CURRENT')
    case 'state MANIFEST':
      return newest(databases(dataDir)[0] as string, /^MANIFEST-/)
  }
}

/** Directories of databases in order of their numbers; all but one are leftovers. */
export function databases(dataDir: string): string[] {
  const state = join(dataDir, 'state')
  return readdirSync(state)
    .filter((name) => name.startsWith('db-'))
    .toSorted()
    .map((name) => join(state, name))
}

function newest(directory: string, pattern: RegExp): string {
  const name = readdirSync(directory)
    .filter((one) => pattern.test(one))
    .toSorted()
    .at(-1)
  expect(name !== undefined, `${directory} has no file like ${pattern}`)
  return join(directory, name)
}

function largest(directory: string, pattern: RegExp): string {
  const paths = readdirSync(directory)
    .filter((one) => pattern.test(one))
    .map((name) => join(directory, name))
  const [path] = paths.toSorted((a, b) => statSync(b).size - statSync(a).size)
  expect(path !== undefined && statSync(path).size > 0, `${directory} has no file like ${pattern} with anything in it`)
  return path
}

/** Damages a file, and returns a description of the damage. */
export function damageFile(path: string, damage: Damage): string {
  if (damage === 'remove') {
    rmSync(path)
    return 'removed'
  }
  const { size } = statSync(path)
  if (damage === 'truncate') {
    truncateSync(path, Math.floor(size / 2))
    return `cut from ${size} to ${Math.floor(size / 2)} bytes`
  }
  return flipByte(path, offset(path, size, damage))
}

/** Inverts one byte of a file, and returns a description of the damage. */
export function flipByte(path: string, at: number): string {
  const bytes = readFileSync(path)
  bytes.writeUInt8(bytes.readUInt8(at) ^ 0xff, at)
  writeFileSync(path, bytes)
  return `byte ${at} of ${bytes.length} flipped`
}

/** The offset of the byte to flip. */
export function offset(path: string, size: number, damage: Damage): number {
  switch (damage) {
    case 'flip first byte':
      return 0
    case 'flip middle byte':
      return Math.floor(size / 2)
    case 'flip middle of used':
      return Math.floor(usedBytes(path) / 2)
    case 'flip last of used':
      return usedBytes(path) - 1
    default:
      return size - 1
  }
}

/** Bytes up to the last that is not zero. */
export function usedBytes(path: string): number {
  return readFileSync(path).findLastIndex((byte) => byte !== 0) + 1
}
