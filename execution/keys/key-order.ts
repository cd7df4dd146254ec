/** Compares keys in byte order. Views read four bytes at a time, which keeps long common prefixes cheap. */

/** The length of the common prefix of two runs of bytes, which is known to be from `least` to `most`. */
export function sharedBytes(
  a: DataView,
  aStart: number,
  b: DataView,
  bStart: number,
  least: number,
  most: number,
): number {
  let at = least
  while (at + 4 <= most && a.getInt32(aStart + at, true) === b.getInt32(bStart + at, true)) at += 4
  while (at < most && a.getUint8(aStart + at) === b.getUint8(bStart + at)) at++
  return at
}

/** The first four bytes of `data[start, end)`, padded with zeros, as an unsigned number that sorts like them. */
export function firstWord(data: DataView, start: number, end: number): number {
  if (start + 4 <= end) return data.getUint32(start)
  let word = 0
  for (let at = start; at < start + 4; at++) word = (word << 8) | (at < end ? data.getUint8(at) : 0)
  return word >>> 0
}
