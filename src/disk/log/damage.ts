/** Creates the error for a damaged write-ahead log. */
import { NitroError } from '../../../base/index.ts'

/**
 * A `LogDamaged` error. `what` says what is wrong, `where` is the file and the place in it, `index` the highest log index that could
 * still be read before that place (0 if none).
 */
export function damaged(what: string, where: string, index = 0): NitroError {
  return new NitroError('LogDamaged', `the log is damaged: ${what} (${where})`, { details: { what, where, index } })
}
