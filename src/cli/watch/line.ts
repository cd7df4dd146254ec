/** Formats an event of `nitrostate watch` as a human-readable line. */
import type { WatchEvent } from '../../api/index.ts'
import { displayBytes } from '../bytes-text.ts'

/** `12  put     config/mode  blue (was red)`, including a newline. A table is not possible, because a watch has no last row. */
export function eventLine(revision: number, { type, key, entry, previous }: WatchEvent): string {
  const value = entry === undefined ? '' : `  ${displayBytes(entry.value)}`
  const before = previous === undefined ? '' : `  (was ${displayBytes(previous.value)})`
  return `${revision}  ${type.padEnd(6)}  ${displayBytes(key)}${value}${before}\n`
}
