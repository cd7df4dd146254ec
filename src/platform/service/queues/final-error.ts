/** The error by which a handler ends the attempts at its job. */
import { shareAcrossCopies } from '../../../../base/index.ts'

/** Throw it from the handler of a queue if no retry can help. The job fails at once, and stays as a failed job. */
export class FinalError extends Error {
  static {
    shareAcrossCopies(this, 'FinalError')
  }

  override readonly name: string = 'FinalError'
}
