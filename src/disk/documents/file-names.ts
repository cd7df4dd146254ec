/**
 * Maps document names to file names in a client's offline storage. Capital letters are escaped, because some file
 * systems ignore case. A name that is too long is truncated and made unique with its hash; the full name is stored
 * inside the file.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { fromLatin1, hex, latin1 } from '../../../base/index.ts'

/** Leaves room for a list's number and holder within the 255 bytes that file systems allow. */
const charactersMax = 160
const hashedPrefixLength = 90
const hashMark = '='

/** The file name of a document, made of `a-z 0-9 - _ . % =` alone. */
export function fileNameOf(name: string): string {
  const escaped = name.replace(/[^a-z0-9_.-]|^\./gs, (one) => `%${hex(fromLatin1(one))}`)
  if (escaped !== '' && escaped.length <= charactersMax) return escaped
  return escaped.slice(0, hashedPrefixLength) + hashMark + hex(sha256(fromLatin1(name)))
}

/** The inverse of `fileNameOf`. Returns undefined for a hashed name, which must be read from the file. */
export function nameOfFile(file: string): string | undefined {
  if (file.includes(hashMark)) return undefined
  return file.replace(/%(..)/g, (_, digits: string) => latin1(Uint8Array.of(Number.parseInt(digits, 16))))
}
