/** The base64url of RFC 4648 without padding, for code that runs without Node's `Buffer`. */
import { fromLatin1, latin1 } from './bytes.ts'

declare function atob(coded: string): string
declare function btoa(bytes: string): string

export function toBase64url(bytes: Uint8Array): string {
  return btoa(latin1(bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/** Never throws. It skips characters that are not in the alphabet, and a last letter that completes no byte. */
export function fromBase64url(coded: string): Uint8Array {
  const letters = coded
    .replaceAll(/[^\w-]/g, '')
    .replaceAll('-', '+')
    .replaceAll('_', '/')
  return fromLatin1(atob(letters.length % 4 === 1 ? letters.slice(0, -1) : letters))
}
