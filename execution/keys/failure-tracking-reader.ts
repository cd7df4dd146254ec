/**
 * Wraps the state machine's block reader and remembers a failed read, even if a program catches the error. The same
 * read may succeed on other nodes, so after a failure the command must not produce a result.
 */
import { plainBytes } from '../../base/index.ts'
import type { BlockReader } from './block-store.ts'
import { rethrowStackOverflow } from './stack-overflow.ts'

export class FailureTrackingReader {
  private readonly readStored: BlockReader
  private failure: { readonly error: unknown } | undefined

  constructor(readStored: BlockReader) {
    this.readStored = readStored
  }

  readonly read: BlockReader = (...which) => {
    try {
      const block = this.readStored(...which)
      return block === undefined ? undefined : plainBytes(block)
    } catch (error) {
      rethrowStackOverflow(error)
      this.failure = { error }
      throw error
    }
  }

  /** Forgets earlier failures, because a command begins. */
  begin(): void {
    this.failure = undefined
  }

  /** Rethrows the error of a read that failed since the last {@link begin}. */
  check(): void {
    if (this.failure !== undefined) throw this.failure.error
  }
}
