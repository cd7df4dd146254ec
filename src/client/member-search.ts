/**
 * Looks for a member that serves while the client's own member is stalled.
 *
 * The other addresses are dialed with staggered starts and probed until one passes. Their connections stay open
 * meanwhile, so an outage of the whole cluster costs one handshake per member, however long it lasts.
 *
 * Before it is given up, the stalled member is probed on a new connection. If it passes there, the first connection is
 * only slow, as behind a large value, and a move would start that transfer again.
 */
import type { Clock, Scheduler } from '../../base/index.ts'
import { onAbort, pause } from '../waiting/index.ts'
import type { Connection } from './connection.ts'
import { staggerMs } from './dialing.ts'
import { probe } from './probe.ts'

/** The pause after a failed dial or probe. */
const retryMs = 1_000

export interface MemberSearch {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The address of the stalled member. */
  readonly stalled: string
  /** The other addresses, in the order of preference. */
  readonly others: readonly string[]
  /** How long the stalled member may take on its new connection, beyond the time for a handshake. */
  readonly graceMs: number
  /** Resolves with a started connection on which nobody is logged in, or with undefined if dialing failed. */
  readonly open: (address: string, signal: AbortSignal) => Promise<Connection | undefined>
}

interface Candidate {
  readonly connection: Connection
  readonly dialMs: number
}

/** Resolves with a connection to move to. Resolves with undefined if the stalled member serves, or the signal aborts. */
export async function findServingMember(search: MemberSearch, signal: AbortSignal): Promise<Connection | undefined> {
  const other = await firstToPass(search, search.others, signal)
  if (other === undefined) return undefined
  const own = await firstToPass(search, [search.stalled], signal, search.graceMs + 2 * other.dialMs)
  if (own === undefined && !signal.aborted && other.connection.isOpen) return other.connection
  own?.connection.close()
  other.connection.close()
  return undefined
}

/** Resolves with the first member that passes a probe, and closes the connections to all others. */
function firstToPass(
  { clock, scheduler, open }: MemberSearch,
  addresses: readonly string[],
  signal: AbortSignal,
  timeoutMs?: number,
): Promise<Candidate | undefined> {
  if (signal.aborted) return Promise.resolve(undefined)
  return new Promise((resolve) => {
    // Each attempt has its own signal, because Node warns of a leak when one signal has many listeners.
    const attempts = addresses.map((address) => ({ address, abort: new AbortController() }))
    const connections = new Map<string, Connection>()
    const finish = (winner?: Candidate): void => {
      deadline?.cancel()
      stopListening()
      for (const { abort } of attempts) abort.abort()
      for (const connection of connections.values()) if (connection !== winner?.connection) connection.close()
      resolve(winner)
    }
    const keepProbing = async (address: string, firstPauseMs: number, ended: AbortSignal): Promise<void> => {
      const isWanted = (): boolean => !ended.aborted
      let connection: Connection | undefined
      let dialMs = 0
      for (await pause(scheduler, firstPauseMs, ended); isWanted(); await pause(scheduler, retryMs, ended)) {
        if (connection?.isOpen !== true) {
          const startMs = clock.monotonicMs()
          connection = await open(address, ended)
          dialMs = clock.monotonicMs() - startMs
          if (connection === undefined) continue
          if (!isWanted()) return connection.close()
          connections.set(address, connection)
        }
        if ((await probe(connection)) && isWanted()) return finish({ connection, dialMs })
      }
    }
    const deadline = timeoutMs === undefined ? undefined : scheduler.after(timeoutMs, () => finish())
    const stopListening = onAbort(signal, () => finish())
    for (const [at, { address, abort }] of attempts.entries()) void keepProbing(address, at * staggerMs, abort.signal)
  })
}
