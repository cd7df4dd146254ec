/** Follows a key range for the runner, and retries after every failure. */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { KeyRange } from '../../../api/index.ts'
import { type MapUpdate, followMap } from '../../../store/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { HostPorts } from './ports.ts'

/** The delay between attempts to reach the cluster. */
export const retryMs = 500

/** Passes the keys of a range and their changes to `take`, until the signal aborts or the client is closed. */
export async function followKeys(
  { client, scheduler, logger }: Pick<HostPorts, 'client' | 'scheduler' | 'logger'>,
  range: KeyRange,
  signal: AbortSignal,
  take: (update: MapUpdate) => void | Promise<void>,
): Promise<void> {
  let hasWarned = false
  while (!signal.aborted) {
    try {
      for await (const update of followMap(client.store, range, { signal })) {
        hasWarned = false
        await take(update)
      }
    } catch (error) {
      if (signal.aborted || isNitroError(error, 'Closed')) return
      if (!hasWarned) logger.warn({ reason: messageOf(error) }, 'cannot follow the cluster; services go on as they are')
      hasWarned = true
    }
    await pause(scheduler, retryMs, signal)
  }
}
