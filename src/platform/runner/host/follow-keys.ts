/** Follows a key range for the runner, and retries after every failure. */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { KeyRange } from '../../../api/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { HostPorts } from './ports.ts'

/** The delay between attempts to reach the cluster. */
export const retryMs = 500

/** Values by their keys; undefined for a key that was deleted. */
export type Changes = readonly (readonly [key: string, value: Uint8Array | undefined])[]

/**
 * Passes the keys of a range and their changes to `take`, until the signal aborts or the client is closed. `isAll`
 * marks a complete snapshot.
 */
export async function followKeys(
  { client, scheduler, logger }: Pick<HostPorts, 'client' | 'scheduler' | 'logger'>,
  range: KeyRange,
  signal: AbortSignal,
  take: (changes: Changes, isAll: boolean) => void | Promise<void>,
): Promise<void> {
  let hasWarned = false
  while (!signal.aborted) {
    try {
      for await (const item of client.store.follow(range, { signal })) {
        hasWarned = false
        if (item.type === 'state') {
          await take(
            item.entries.map((entry) => [entry.keyText(), entry.value] as const),
            true,
          )
        } else if (item.type === 'events') {
          const events = item.events.filter(({ type }) => type !== 'emit')
          await take(
            events.map((event) => [event.keyText(), event.entry?.value] as const),
            false,
          )
        }
      }
    } catch (error) {
      if (signal.aborted || isNitroError(error, 'Closed')) return
      if (!hasWarned) logger.warn({ reason: messageOf(error) }, 'cannot follow the cluster; services go on as they are')
      hasWarned = true
    }
    await pause(scheduler, retryMs, signal)
  }
}
