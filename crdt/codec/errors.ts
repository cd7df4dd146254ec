/** Error handling for the CRDT decoders: malformed or truncated input is reported as `NotCanonical`. */
import { NitroError, isNitroError } from '../../base/index.ts'

/** The error for bytes that our encoders never produce. */
export function notCanonical(what: string): NitroError {
  return new NitroError('NotCanonical', `not the canonical form: ${what}`)
}

/** Runs a decoder; a read past the end becomes `NotCanonical`, too. */
export function decoding<T>(run: () => T): T {
  try {
    return run()
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) throw notCanonical(thrown.message)
    throw thrown
  }
}
