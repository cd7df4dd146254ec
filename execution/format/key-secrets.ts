/** Keeps the secrets in keys, such as session ids and tokens, out of errors, which end up in logs. Nothing here is replicated. */
import { isBytes, latin1, quoted } from '../../base/index.ts'
import type { ErrorDetails } from '../../base/index.ts'

/** The ready stores put this mark before the id of a session, the key of a cache entry, and the caller of a rate limit. */
const nameMark = '/='
const quotedName = /\/=(?:[^"\\]|\\.)+"/g
const longWord = /[\w+%=-]{20,}/g

/** A key for a message. Of a long word that may be random, it shows only the beginning. */
export function quotedKey(key: Uint8Array): string {
  return withoutNames(quoted(key)).replace(longWord, (word) => (/[\dA-Z]/.test(word) ? `${word.slice(0, 4)}...` : word))
}

/**
 * Hides the name in a key of the ready stores in an error that has been received. The sender cannot change the details, which are
 * replicated, and an older one has the name in its message too. A user's own key can have the mark as well, so `details.key` stays
 * whole. It is only not enumerable, so that loggers leave it out.
 */
export function withoutStoreName(message: string, details: ErrorDetails): { message: string; details: ErrorDetails } {
  const key = isBytes(details['key']) ? latin1(details['key']) : ''
  if (!key.includes(nameMark)) return { message, details }
  return {
    message: withoutNames(message),
    details: Object.defineProperty({ ...details }, 'key', { enumerable: false }),
  }
}

function withoutNames(text: string): string {
  return text.replace(quotedName, `${nameMark}..."`)
}
