/** Converts a user or role name to the state machine's encoding: its UTF-8 bytes as a Latin-1 string. */
import { latin1, utf8 } from '../../../base/index.ts'

export function nameOf(user: string): string {
  return latin1(utf8(user))
}
