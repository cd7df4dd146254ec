/** Numbered keys in four folders, whose names have a chosen length. */
import { utf8 } from '../../base/index.ts'

export function folderOf(prefixBytes: number, number: number): string {
  return `${number % 4}/`.padEnd(prefixBytes, 'folder/')
}

export function keyOf(prefixBytes: number, number: number): Uint8Array {
  return utf8(folderOf(prefixBytes, number) + String(number).padStart(10, '0'))
}

/** Maps different 32-bit numbers to different ones, far apart. */
export function scrambled(number: number): number {
  return Math.imul(number, 0x9e3779b1) >>> 0
}
