/**
 * Caches field names for the MessagePack decoder. Messages repeat them, and comparing bytes is cheaper than decoding a
 * string.
 */

const slots = 1024
const texts: (string | undefined)[] = Array.from({ length: slots }, () => undefined)

export const keyCache = {
  /** The text of `length` bytes, at most 31, if they are ASCII and no name that is refused; otherwise undefined. */
  get(bytes: Uint8Array, at: number, length: number): string | undefined {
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
    // The engine's own copy of a key is found faster than another text with the same letters.
    texts[slot] = Object.keys({ [text]: true })[0]
    return text
  },
}
