/**
 * Samples the cluster's wall time. Every lock acquisition is stamped with the wall time of its log entry, so the time is read by
 * taking a lock that conflicts with nothing. That works with members of every release.
 */
import { type Clock, NitroError, type Scheduler } from '../../base/index.ts'
import { pause } from '../waiting/index.ts'

/** Within this time every running clock advances. */
export const clockTickMs = 20

/** A time of the cluster, and the monotonic times between which it was taken. */
export interface TimeSample {
  readonly stampMs: number
  readonly sentMs: number
  readonly receivedMs: number
}

/** A shared lock that the caller has the permission to take. */
interface TimeProbe {
  acquire(): Promise<(AsyncDisposable & { readonly token: number }) | undefined>
  inspect(): Promise<{ readonly holders: readonly { readonly token: number; readonly sinceMs: number }[] }>
}

/**
 * Takes a second sample unless the first `isPlausible`, and returns undefined if the time stands still. That of BFT never goes
 * back, so it stands still after most members' clocks were ahead.
 */
export async function sampleClusterTime(
  { clock, scheduler }: { readonly clock: Clock; readonly scheduler: Scheduler },
  probe: TimeProbe,
  isPlausible: (sample: TimeSample) => boolean,
): Promise<TimeSample | undefined> {
  const first = await sample(clock, probe)
  if (isPlausible(first)) return first
  await pause(scheduler, clockTickMs)
  const second = await sample(clock, probe)
  return second.stampMs === first.stampMs ? undefined : second
}

async function sample(clock: Clock, probe: TimeProbe): Promise<TimeSample> {
  const sentMs = clock.monotonicMs()
  const grant = await probe.acquire()
  const receivedMs = clock.monotonicMs()
  try {
    const held = (await probe.inspect()).holders.find(({ token }) => token === grant?.token)
    if (held === undefined) throw new NitroError('LockLost', "the session ended while the cluster's time was read")
    return { stampMs: held.sinceMs, sentMs, receivedMs }
  } finally {
    await grant?.[Symbol.asyncDispose]()
  }
}
