/** Watches a key prefix in the cluster for a configuration source, and restarts the watch after errors. */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import { followMap } from '../../../store/index.ts'
import { pause } from '../../../waiting/index.ts'
import { backgroundBackoff } from '../discovery/backoff.ts'
import type { SourcePorts } from './source.ts'

interface KeySubscription {
  readonly prefix: string
  /** Describes the keys in messages, such as `the settings of shop`. */
  readonly what: string
  /**
   * Called with all entries, initially and after every change, never concurrently. An error that it throws is treated
   * like a failed watch.
   */
  readonly take: (entries: ReadonlyMap<string, Entry>) => unknown
}

type KeyPorts = Pick<SourcePorts, 'store' | 'signal' | 'logger' | 'scheduler' | 'random'>

/**
 * Watches keys until the signal aborts. Resolves after the initial load, and rejects if that fails with a non-retryable
 * error. Later errors are logged, and the last state is kept.
 */
export function followKeys(subscription: KeySubscription, ports: KeyPorts): Promise<void> {
  return new Promise((resolve, reject) => {
    run(subscription, ports, resolve).then(() => reject(closed(subscription)), reject)
  })
}

async function run({ prefix, what, take }: KeySubscription, ports: KeyPorts, onLoaded: () => void): Promise<void> {
  const { signal, logger } = ports
  const backoff = backgroundBackoff(ports.random)
  const entries = new Map<string, Entry>()
  let isLoaded = false
  let loggedReason = ''
  while (!signal.aborted) {
    try {
      const store = await ports.store()
      for await (const { changes, isAll } of followMap(store, { prefix }, { signal })) {
        if (isAll) entries.clear()
        for (const [key, entry] of changes) {
          if (entry === undefined) entries.delete(key)
          else entries.set(key, entry)
        }
        await take(entries)
        isLoaded = true
        loggedReason = ''
        onLoaded()
        backoff.reset()
      }
      // The node or client was closed. Keep using the last values.
      return
    } catch (error) {
      if (signal.aborted) return
      const isTransient = isNitroError(error) && error.retryable
      if (!isLoaded && !isTransient) throw error
      const reason = messageOf(error)
      if (reason !== loggedReason) logger.warn({ reason }, `watching ${what} failed`)
      loggedReason = reason
    }
    await pause(ports.scheduler, backoff.nextMs(), signal)
  }
}

function closed({ what }: KeySubscription): NitroError {
  return new NitroError('Closed', `the app was closed before ${what} were known`)
}
