/**
 * Decides whether error results sent to a peer may include a message text. The peer must have announced that
 * capability, because releases up to 0.2.0 treat such results as malformed.
 */
import { capabilities } from '../../base/index.ts'
import type { Hello } from '../../net/index.ts'

/** Whether the sender of this hello reads results with messages. */
export function readsErrorMessages(hello: Hello | undefined): boolean {
  return hello?.capabilities?.includes(capabilities.errorMessages) === true
}
