/** The base64url of RFC 4648 without padding, for code that runs without Node's `Buffer`. */

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'

export function toBase64url(bytes: Uint8Array): string {
  let coded = ''
  for (let bit = 0; bit < 8 * bytes.length; bit += 6) {
    const pair = ((bytes[bit >> 3] ?? 0) << 8) | (bytes[(bit >> 3) + 1] ?? 0)
    coded += alphabet.charAt((pair >> (10 - (bit & 7))) & 63)
  }
  return coded
}

/** Skips characters that are not in the alphabet, as Node does. */
export function fromBase64url(coded: string): Uint8Array {
  const bytes: number[] = []
  let pending = 0
  let bits = 0
  for (const letter of coded.replaceAll(/[^\w-]/g, '')) {
    pending = ((pending << 6) | alphabet.indexOf(letter)) & 0xffff
    bits += 6
    if (bits < 8) continue
    bits -= 8
    bytes.push((pending >> bits) & 0xff)
  }
  return Uint8Array.from(bytes)
}
