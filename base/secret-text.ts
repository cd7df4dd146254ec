/** Recognizes invites, tokens and private keys by their form, so that one given in place of a name is stored nowhere. */
import { fromBase64url } from './base64url.ts'
import { ByteReader } from './buffer.ts'
import { NitroError } from './errors.ts'

/** Matches a text without its white space, since a pasted invite may have line breaks. */
const inviteOrKey = /nsi1\.(?:key\.)?[\w-]{48}|PRIVATEKEY-----|AGE-SECRET-KEY-[\w-]{48}/i
const webToken = /^eyJ[\w-]{8,}\.eyJ[\w-]+\.[\w-]{40}/
const signedText = /^[\w-]+\.[\w-]{43}$/
/** Leaves room for later formats of tokens. */
const tokenFormatMax = 3

/** Whether this is a text with an invite, a token or a private key in it. A password has no form by which to know it. */
export function holdsSecret(given: unknown): given is string {
  if (typeof given !== 'string') return false
  if (inviteOrKey.test(given.replaceAll(/\s/g, ''))) return true
  return given.split(/[^\w.-]+/).some((word) => webToken.test(word) || isLoginToken(word))
}

/** A member's token begins with the number of its format and a user's name, which at least two numbers follow. */
function isLoginToken(word: string): boolean {
  if (!signedText.test(word)) return false
  try {
    const reader = new ByteReader(fromBase64url(word.slice(0, word.indexOf('.'))))
    if (reader.u8() > tokenFormatMax) return false
    reader.string()
    return reader.remaining >= 2
  } catch {
    return false
  }
}

/** The refusal of a name that {@link holdsSecret}. It does not repeat the name. */
export function secretAsName(): NitroError {
  const message =
    'an invite, token or private key was given in place of a name; to revoke an invite, give its number, which "nitrostate trust invites" lists'
  return new NitroError('InvalidArgument', message, { details: { reason: 'secret' } })
}
