/**
 * Writes the bytes of a proposal as text that survives mail, chat and editors, and finds them in such text again.
 *
 * Between a first and a last line stands base64 without padding, of the bytes and the first 8 bytes of their SHA-256. The
 * reader skips every other character there, such as the marks of quoted mail. The text does not describe the proposal,
 * because no signature would cover the description.
 */
import { NitroError, concatBytes, equalBytes } from '../../../base/index.ts'
import { nodeCrypto } from '../../disk/index.ts'

const checksumBytes = 8
const blockPattern = /BEGIN\s+NITROSTATE\s+PROPOSAL([^]*?)END\s+NITROSTATE\s+PROPOSAL/gi
const beginPattern = /BEGIN\s+NITROSTATE\s+PROPOSAL/gi

export function armor(bytes: Uint8Array): string {
  return `-----${block(bytes)}-----\n`
}

function block(bytes: Uint8Array): string {
  const digits = Buffer.from(concatBytes([bytes, checksumOf(bytes)])).toString('base64')
  const lines = digits.replaceAll('=', '').match(/.{1,64}/g) ?? []
  return ['BEGIN NITROSTATE PROPOSAL-----', ...lines, '-----END NITROSTATE PROPOSAL'].join('\n')
}

/** Replaces each proposal in a text, and keeps the words around it. */
export function rearmor(text: string, bytes: Uint8Array): string {
  return text.replaceAll(blockPattern, () => block(bytes))
}

/** Returns the bytes of all proposals in a text, at least one. Throws `InvalidArgument`. */
export function unarmor(text: string): readonly Uint8Array[] {
  const begun = text.match(beginPattern)?.length ?? 0
  if (begun === 0) throw invalid('it has no line "BEGIN NITROSTATE PROPOSAL"')
  const bodies = [...text.matchAll(blockPattern)].map(([, body = '']) => body)
  if (bodies.length < begun) throw invalid('it is cut off before the line "END NITROSTATE PROPOSAL"')
  return bodies.map((body) => {
    const all = Uint8Array.from(Buffer.from(body.replaceAll(/[^A-Za-z0-9+/]/g, ''), 'base64'))
    const bytes = all.subarray(0, Math.max(0, all.length - checksumBytes))
    if (equalBytes(all.subarray(bytes.length), checksumOf(bytes))) return bytes
    throw invalid('it was damaged on its way, since its checksum is wrong')
  })
}

function checksumOf(bytes: Uint8Array): Uint8Array {
  return nodeCrypto.sha256(bytes).subarray(0, checksumBytes)
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
