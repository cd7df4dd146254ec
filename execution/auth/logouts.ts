/** The logins that one user has logged out of, for at least as long as a token of theirs can be valid. */
import type { ByteReader, ByteWriter } from '../../base/index.ts'

export interface Logout {
  /** The id that all tokens of the login carry. */
  readonly login: string
  /** The auth revision of the logout. A device that is enrolled again has its old id, and later tokens. */
  readonly revision: number
  /** The log time at which the last token of the login expires. */
  readonly endMs: number
}

export function writeLogouts(writer: ByteWriter, logouts: readonly Logout[]): void {
  writer.uint(logouts.length)
  for (const { login, revision, endMs } of logouts) {
    writer.latin1(login)
    writer.uint(revision)
    writer.uint(endMs)
  }
}

export function readLogouts(reader: ByteReader): Logout[] {
  const logouts: Logout[] = []
  for (let left = reader.uint(); left > 0; left--)
    logouts.push({ login: reader.latin1(), revision: reader.uint(), endMs: reader.uint() })
  return logouts
}
