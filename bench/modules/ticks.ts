/**
 * Measures the event loop lag of server processes during an operation, such as deploying a module, by polling how late
 * their ticks are.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '../../src/client/index.ts'
import type { NitrostateTarget } from '../cluster/nitrostate.ts'

/** Well within the 50 ms of a tick, so that each one is seen. */
const pollMs = 10

/** The worst of all members, in milliseconds. */
export interface Delays {
  readonly tickMs: number
  /** The main thread's CPU time between two polls. Other processes affect it only by delaying a poll. */
  readonly busyMs: number
}

/**
 * Polls during `work` and for two more ticks. `worstLateMs` cannot be used, because it includes the preceding minute.
 */
export async function delaysDuring(
  { addresses, members }: NitrostateTarget,
  work: () => Promise<unknown>,
): Promise<Delays> {
  const clients = await Promise.all(addresses.map((address) => connect({ endpoints: [address], followLeader: false })))
  const worst = { tickMs: 0, busyMs: 0 }
  let isOver = false
  try {
    await Promise.all(clients.map(({ admin }) => admin.status()))
    const polling = clients.map(async ({ admin }, at) => {
      const pid = members[at]?.pid ?? 0
      let lastMs = threadMs(pid)
      while (!isOver) {
        const { lateMs } = await admin.status()
        const nowMs = threadMs(pid)
        worst.busyMs = Math.max(worst.busyMs, nowMs - lastMs)
        lastMs = nowMs
        worst.tickMs = Math.max(worst.tickMs, lateMs)
        await delay(pollMs)
      }
    })
    await Promise.all([
      ...polling,
      work()
        .then(() => delay(100))
        .finally(() => (isOver = true)),
    ])
    return worst
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

/** The processor time of a process's main thread so far. */
function threadMs(pid: number): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1'), 10) / 1e6
}
