/** The time limit of a dial, which is longer once the other machine has accepted the connection. */
import type { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../base/index.ts'
import type { DialOptions } from '../link/transport.ts'

/** Calls `expired` with the reason, unless it is cancelled first. */
export function dialTimer(
  scheduler: Scheduler,
  { timeoutMs, acceptedTimeoutMs = timeoutMs }: DialOptions,
  socket: () => Pick<Socket, 'connecting'> | null | undefined,
  expired: (why: string) => void,
): Timer {
  const expire = (afterMs: number): void => expired(`no answer within ${afterMs} ms`)
  let timer = scheduler.after(timeoutMs, () => {
    if (acceptedTimeoutMs <= timeoutMs || socket()?.connecting !== false) expire(timeoutMs)
    else timer = scheduler.after(acceptedTimeoutMs - timeoutMs, () => expire(acceptedTimeoutMs))
  })
  return { cancel: () => timer.cancel() }
}
