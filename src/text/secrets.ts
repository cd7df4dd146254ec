/**
 * Finds the secrets in the text of a file. Empty lines, comments and the white space around a line are no part of a
 * secret. No error quotes a line.
 */
import { NitroError } from '../../base/index.ts'

export type SecretKind = 'join secret' | 'founding secret' | 'password' | 'token' | 'invite' | 'key'

export interface SecretLine {
  readonly value: string
  /** Counted from 1. */
  readonly line: number
}

const base64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/
/** A full line of `openssl rand -base64` or of `base64`. Hexadecimal digits are a whole secret instead. */
const fullLine = /^(?![\da-f]+$)(?:[a-z\d+/]{64}|[a-z\d+/]{76})$/i
/** The padded end of wrapped base64, if it is too short to be a secret itself. A longer line may be a second secret. */
const shortEnd = /^[a-z\d+/]{2,27}={1,2}$/i
const banner = /^[^\p{L}\p{N}]{3,}$/u

/** Returns the secrets of a file, one for each line. Throws `InvalidArgument` if there is none, or if it is ambiguous. */
export function secretsIn(text: string, kind: SecretKind, origin: string): readonly SecretLine[] {
  const lines = text
    .split(/\r\n?|\n/)
    .map((line, at) => ({ value: line.trim(), line: at + 1 }))
    .filter(({ value }) => value !== '')
  if (lines.length === 1 && lines.every(({ value }) => isSecretAlone(value, kind))) return lines
  const secrets: SecretLine[] = []
  for (const { value, line } of lines) {
    const last = secrets.at(-1)
    if (kind === 'password' && isComment(value) && !/\s/.test(value) && !banner.test(value)) {
      throw invalid(`${origin}, line ${line} may be a comment or the password; keep only the password in the file`)
    }
    if (isComment(value)) continue
    if (last !== undefined && fullLine.test(last.value) && shortEnd.test(value)) {
      // The line break stays, as it does where a shell puts the file into a variable.
      secrets[secrets.length - 1] = { value: `${last.value}\n${value}`, line: last.line }
    } else secrets.push({ value, line })
  }
  if (secrets.length > 0) return secrets
  throw invalid(`${origin} holds no ${kind}${lines.length > 0 ? ', only comments' : ''}`)
}

/** Returns the one secret of a file. Throws as {@link secretsIn} does, and if there are several. */
export function secretIn(text: string, kind: SecretKind, origin: string): string {
  const secrets = secretsIn(text, kind, origin)
  const values = secrets.map(({ value }) => value)
  const isWrapped = values.slice(0, -1).every((value) => fullLine.test(value))
  if (isWrapped || kind === 'invite' || kind === 'founding secret') return values.join('\n')
  throw invalid(`${origin} must hold one ${kind}, but has text in lines ${secrets[0]?.line} and ${secrets[1]?.line}`)
}

/**
 * Whether the only line of a file is the secret even if it begins like a comment, as generated passwords can. A secret that
 * admits others never is, since somebody may have put the mark before it to withdraw it.
 */
function isSecretAlone(value: string, kind: SecretKind): boolean {
  return kind === 'password' || (kind === 'token' && !/\s/.test(value) && !banner.test(value))
}

function isComment(value: string): boolean {
  if (value.startsWith('#') || banner.test(value)) return true
  // Base64 can begin with two slashes. Two slashes before base64 or hexadecimal bytes give a length that it never has.
  if (value.startsWith('//')) return !base64.test(value)
  return /^(?:;|--|\/\*).*\s/.test(value)
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
