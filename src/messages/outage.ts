/** How consumers and workers treat a cluster that does not answer. */
import { isNitroError } from '../../base/index.ts'

/** Whether an error says that the cluster can't answer at the moment, or no longer has the answer, as after an erasure. */
export function isOutage(error: unknown): boolean {
  return isNitroError(error) && (error.retryable || ['SessionEvicted', 'Superseded'].includes(error.code))
}

/** How long a consumer or a worker waits after a failed request. */
export const retryMsAfter = (error: unknown): number => (isOutage(error) ? 250 : 1_000)

/** The least time that the last writes get at a shutdown, such as the final offset commit. */
export const finalCommitMs = 1_000
