/**
 * Fractional indexing for the siblings in a tree. A position is a string of digits that sorts as text, and there is
 * always room between two positions. It never ends in the smallest digit, or there would be no room before it.
 *
 * A position stands for a fraction between 0 and 1. A new position is the shortest one near a requested share of the
 * gap. Leaving most of the gap on the side where further siblings are expected keeps positions short.
 */
import type { Value } from '../../base/index.ts'
import { assert } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'

const first = 0x21
const last = 0x7e
const base = BigInt(last - first + 1)
/** A share of a gap is counted in this many parts of the gap. */
const parts = 2 ** 24
/** With this many digits more than its neighbours, a position can name any share of the gap. */
const digitsMore = 5

/** Throws `NotCanonical` for anything but a position. */
export function checkPosition(position: Value | undefined): void {
  const fine = typeof position === 'string' && /^[!-~]*["-~]$/.test(position)
  if (!fine) throw notCanonical('a position in a tree')
}

/**
 * A position after `left` and before `right`; undefined stands for the beginning or the end. `share` is how much of the gap is to be
 * left before it, between 0 and 1.
 */
export function positionBetween(
  left: string | undefined,
  right: string | undefined,
  share: number = usualShare(left, right),
): string {
  assert(left === undefined || right === undefined || left < right, 'positions are in order')
  const common = commonDigits(left ?? '', right)
  const from = (left ?? '').slice(common)
  const to = right?.slice(common)
  const digits = Math.max(from.length, to?.length ?? 0) + digitsMore
  const low = numberOf(from, digits)
  const gap = (to === undefined ? base ** BigInt(digits) : numberOf(to, digits)) - low
  const before = Math.min(Math.max(Math.round(share * parts), 2), parts - 2)
  const target = low + (gap * BigInt(before)) / BigInt(parts)
  // For a shorter text, half of the smaller side of the gap may be given up.
  const slack = (gap * BigInt(Math.min(before, parts - before))) / BigInt(2 * parts)
  const prefix = (left ?? '').slice(0, common).padEnd(common, String.fromCharCode(first))
  return prefix + shortest(target, slack, digits)
}

/**
 * The same, followed by five digits that name the writer. Siblings with equal positions are ordered by their ids, which a
 * rebase changes.
 */
export function ownPositionBetween(
  writer: number,
  left: string | undefined,
  right: string | undefined,
  share?: number,
): string {
  let position = positionBetween(left, right, share)
  while (right?.startsWith(position) === true) position = positionBetween(left, position, share)
  const digits = last - first
  for (let power = 4; power >= 0; power--)
    position += String.fromCharCode(first + 1 + (Math.floor(writer / digits ** power) % digits))
  return position
}

/** The usual share: at the beginning and at the end, more siblings are expected to come on that side. */
function usualShare(left: string | undefined, right: string | undefined): number {
  if (left === undefined) return right === undefined ? 1 / 2 : 63 / 64
  return right === undefined ? 1 / 64 : 1 / 2
}

/** How many digits two neighbours share. A left one goes on with the smallest digit; a missing right one has only the greatest. */
function commonDigits(left: string, right: string | undefined): number {
  let at = 0
  if (right === undefined) while (left.charCodeAt(at) === last) at++
  else while ((at < left.length ? left.charCodeAt(at) : first) === right.charCodeAt(at)) at++
  return at
}

function numberOf(text: string, digits: number): bigint {
  let number = 0n
  for (let i = 0; i < text.length; i++) number = number * base + BigInt(text.charCodeAt(i) - first)
  return number * base ** BigInt(digits - text.length)
}

/** The shortest text whose number, written with this many digits, is at most `slack` away from `target`. */
function shortest(target: bigint, slack: bigint, digits: number): string {
  let unit = base ** BigInt(digits)
  let length = 0
  let number = 0n
  while (number * unit < target - slack || number * unit > target + slack) {
    unit /= base
    length++
    number = (target + unit / 2n) / unit
  }
  let text = ''
  for (; length > 0; length--) {
    text = String.fromCharCode(first + Number(number % base)) + text
    number /= base
  }
  return text
}
