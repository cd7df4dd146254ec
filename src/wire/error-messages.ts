/** Results carry the message of an error only to a side that has asked for it: releases up to 0.2.0 take such a result for malformed. */
import { capabilities } from '../../base/index.ts'
import type { Hello } from '../../net/index.ts'

/** Whether the sender of this hello reads results with messages. */
export function readsErrorMessages(hello: Hello | undefined): boolean {
  return hello?.capabilities?.includes(capabilities.errorMessages) === true
}
