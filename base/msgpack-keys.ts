/** Caches the map keys of decoded MessagePack. Messages repeat them, and comparing bytes is cheaper than decoding. */

const slots = 1024
const texts: (string | undefined)[] = Array.from({ length: slots }, () => undefined)

/** Returns the key in `length` bytes (at most 31), or undefined if it is not ASCII or is `__proto__`. */
export function cachedKey(bytes: Uint8Array, at: number, length: number): string | undefined {
  const end = at + length
  if (length === 0) return ''
  const slot =
    (length * 37 +
      (bytes[at] as number) * 7 +
      (bytes[at + (length >> 1)] as number) * 131 +
      (bytes[end - 1] as number) * 17) &
    (slots - 1)
  const known = texts[slot]
  if (known !== undefined && known.length === length) {
    let same = 0
    while (same < length && known.charCodeAt(same) === bytes[at + same]) same++
    if (same === length) return known
  }
  let text = ''
  for (let i = at; i < end; i++) {
    if ((bytes[i] as number) >= 0x80) return undefined
    text += String.fromCharCode(bytes[i] as number)
  }
  if (text === '__proto__') return undefined
  // This yields the interned string, with which property access is faster.
  texts[slot] = Object.keys({ [text]: true })[0]
  return text
}
