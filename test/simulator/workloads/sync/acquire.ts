/**
 * Requests a lock or a leadership for the simulator's lock workload, with random options: long and short waits, short
 * deadlines, the client's own session, and early cancellation.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { AcquireOptions, Hold } from '../../../../src/api/index.ts'
import type { AcquireOutcome } from '../../checkers/sync/facts.ts'
import { ttlsMs } from './worker.ts'
import type { SyncWorker } from './worker.ts'

/** A grant that a client holds. */
export interface OwnedGrant<H extends Hold = Hold> {
  readonly label: string
  /** Kind and name in the same form as in the log. */
  readonly resource: string
  readonly ttlMs: number
  readonly hold: H
  /**
   * Whether a write of this holder may still be in flight. Then the holder must not read and write the counter any
   * more.
   */
  hasWriteInFlight: boolean
}

/** Makes an acquisition of a random kind, and reports its outcome. */
export async function acquire<H extends Hold>(
  worker: SyncWorker,
  resource: string,
  ask: (options: AcquireOptions) => Promise<H>,
): Promise<OwnedGrant<H> | undefined> {
  const { random } = worker.world
  const ttlMs = random.pick(ttlsMs)
  const session = random.chance(0.3) ? await worker.session(ttlMs) : undefined
  const lot = random.between(0, 1)
  const waitMs = lot < 0.15 ? 0 : lot < 0.4 ? Math.floor(random.between(50, 2_500)) : undefined
  const limits = {
    ...(waitMs === undefined ? {} : { waitMs }),
    ...(random.chance(0.12) ? { maxHoldMs: Math.floor(random.between(200, 2_500)) } : {}),
    ...(random.chance(0.15) ? { timeoutMs: Math.floor(random.between(30, 600)) } : {}),
  }
  const cancel = cancelling(worker)
  const label = worker.label()
  const client = worker.client.name
  worker.world.tell({ kind: 'acquire began', client, label, resource })
  let outcome: AcquireOutcome
  let owned: OwnedGrant<H> | undefined
  try {
    const hold = await ask({ ttlMs, label, session, ...limits, ...cancel.options })
    owned = { label, resource, ttlMs, hold, hasWriteInFlight: false }
    outcome = { how: 'granted', token: hold.token }
  } catch (error) {
    outcome = outcomeOf(error, waitMs)
  }
  cancel.end()
  worker.world.tell({ kind: 'acquire ended', client, label, outcome })
  return owned
}

function cancelling({ world: { random }, life }: SyncWorker): { readonly options: AcquireOptions; end(): void } {
  if (!random.chance(0.2)) return { options: {}, end: () => undefined }
  const controller = new AbortController()
  const timer = life.scheduler.after(random.between(0, random.pick([20, 1_200])), () => controller.abort(enough))
  return { options: { signal: controller.signal }, end: () => timer.cancel() }
}

const enough = new Error('waited long enough')

const sessionErrors: ReadonlySet<string> = new Set(['LockLost', 'LeaseLost', 'LeaseNotFound'])

function outcomeOf(error: unknown, waitMs: number | undefined): AcquireOutcome {
  if (error === enough) return { how: 'cancelled' }
  if (!isNitroError(error)) throw error
  if (sessionErrors.has(error.code)) return { how: 'session lost' }
  if (error.code === 'Timeout' && error.executed === 'no' && waitMs !== undefined) {
    return { how: waitMs === 0 ? 'refused' : 'timed out' }
  }
  return { how: 'failed', code: error.code }
}
