/**
 * Asks a member to show that it can serve. The probe is a linearizable read, so its answer proves that the connection
 * works, that the member reaches a quorum, and that it applies the log.
 */
import { emptyBytes } from '../../base/index.ts'
import { okStatus } from '../../execution/codec.ts'
import { errorOfResult, isRetryable } from '../wire/index.ts'
import type { QueryChannel } from '../wire/index.ts'

/** How long the member waits for a quorum before it reports a failure. */
const probeTimeoutMs = 5_000

/** Resolves with whether the member passed. It stays pending for as long as an open connection is silent. */
export function probe(connection: QueryChannel): Promise<boolean> {
  return new Promise((resolve) => {
    const owner = {
      // Permissions are checked after the read barrier, so a refusal for lack of a login passes, too.
      completed: (_tag: number, result: Uint8Array): void =>
        resolve(result[0] === okStatus || !isRetryable(errorOfResult(result))),
      failed: (): void => resolve(false),
    }
    connection.query('auth', 'status', emptyBytes, 'linearizable', probeTimeoutMs, owner, 0)
  })
}
