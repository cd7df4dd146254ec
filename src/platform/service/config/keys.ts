/** Keys of the cluster that are followed for as long as somebody wants their values. */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import { Pauses } from '../discovery/pauses.ts'
import type { SourcePorts } from './source.ts'

interface Followed {
  /** The beginning of the keys. */
  readonly prefix: string
  /** What they are, for people: `the settings of shop`. */
  readonly what: string
  /** Called with all entries by their keys, first and after every change, one after the other. What it throws counts as a refusal. */
  readonly take: (entries: ReadonlyMap<string, Entry>) => unknown
}

type KeyPorts = Pick<SourcePorts, 'store' | 'signal' | 'logger' | 'scheduler' | 'random'>

/**
 * Follows keys until the signal aborts. Resolves when they are known. Rejects if the cluster refuses at once; later refusals are logged,
 * and the last state stays.
 */
export function followKeys(followed: Followed, ports: KeyPorts): Promise<void> {
  return new Promise((resolve, reject) => {
    run(followed, ports, resolve).then(() => reject(closed(followed)), reject)
  })
}

async function run({ prefix, what, take }: Followed, ports: KeyPorts, known: () => void): Promise<void> {
  const { signal, logger } = ports
  const pauses = new Pauses(ports)
  const entries = new Map<string, Entry>()
  let isKnown = false
  let told = ''
  while (!signal.aborted) {
    try {
      const store = await ports.store()
      for await (const item of store.follow({ prefix }, { signal })) {
        if (item.type === 'reset') continue
        if (item.type === 'state') {
          entries.clear()
          for (const entry of item.entries) entries.set(entry.keyText(), entry)
        } else {
          for (const event of item.events) {
            if (event.type === 'put' && event.entry !== undefined) entries.set(event.keyText(), event.entry)
            else if (event.type === 'delete') entries.delete(event.keyText())
          }
        }
        await take(entries)
        isKnown = true
        told = ''
        known()
        pauses.reset()
      }
      // The node or client was closed: what is known stays in use.
      return
    } catch (error) {
      if (signal.aborted) return
      const isPassing = isNitroError(error) && error.retryable
      if (!isKnown && !isPassing) throw error
      const reason = messageOf(error)
      if (reason !== told) logger.warn({ reason }, `${what} are not followed`)
      told = reason
    }
    await pauses.wait(signal)
  }
}

function closed({ what }: Followed): NitroError {
  return new NitroError('Closed', `the app was closed before ${what} were known`)
}
