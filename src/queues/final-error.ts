/** The error by which a handler ends the attempts at its job or event. */
import { shareAcrossCopies } from '../../base/index.ts'

/** Throw it from a handler if no retry can help. A job then fails at once, and an event becomes a dead letter. */
export class FinalError extends Error {
  static {
    shareAcrossCopies(this, 'FinalError')
  }

  override readonly name: string = 'FinalError'
}
