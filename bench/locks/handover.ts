/**
 * Measures the handover of a contended lock: the time from the release call until the next waiter has the lock. Each
 * holder releases at once and queues again, so the length of the queue stays constant.
 */
import { createHistogram } from 'node:perf_hooks'
import { systemClock } from '../../base/index.ts'
import { recordLatency } from '../../src/cli/index.ts'
import type { LockTarget } from './target.ts'
import { serversCpu } from './uncontended.ts'

/** The parameters of a handover run. */
export interface HandoverShape {
  readonly waiters: number
  readonly connections: number
  readonly ttlMs: number
  readonly handovers: number
}

/** The results of a handover run. */
export interface Handovers {
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** CPU time per handover, in microseconds: the servers' mean, and the load's own. */
  readonly serverUs: number
  readonly loadUs: number
}

/** Warm-up handovers, as a fraction of the measured ones. */
const warmupShare = 0.2

/** Measures one queue. */
export async function runHandover(target: LockTarget, name: string, shape: HandoverShape): Promise<Handovers> {
  const { waiters, connections, ttlMs, handovers } = shape
  const open = await target.open(connections, ttlMs)
  const latency = createHistogram()
  const warmup = Math.ceil(handovers * warmupShare)
  let passed = 0
  let releasedMs = 0
  let [startedMs, endedMs] = [0, 0]
  let [cpuBefore, cpuAfter] = [0, 0]
  let loadBefore = process.cpuUsage()
  let load = loadBefore
  const wait = async (at: number): Promise<void> => {
    while (passed < warmup + handovers) {
      const held = await open.queue(at % connections, name)
      const nowMs = systemClock.monotonicMs()
      passed++
      if (passed === warmup) {
        startedMs = nowMs
        cpuBefore = serversCpu(target)
        loadBefore = process.cpuUsage()
      } else if (passed > warmup && passed <= warmup + handovers) {
        recordLatency(latency, nowMs - releasedMs)
      }
      if (passed === warmup + handovers) {
        endedMs = nowMs
        cpuAfter = serversCpu(target)
        load = process.cpuUsage(loadBefore)
      }
      releasedMs = systemClock.monotonicMs()
      await held.release()
    }
  }
  try {
    await Promise.all(Array.from({ length: waiters }, (_, at) => wait(at)))
  } finally {
    await open.close()
  }
  return {
    perSecond: (handovers * 1000) / (endedMs - startedMs),
    p50Ms: latency.percentile(50) / 1000,
    p99Ms: latency.percentile(99) / 1000,
    serverUs: ((cpuAfter - cpuBefore) * 1e6) / target.members.length / handovers,
    loadUs: (load.user + load.system) / handovers,
  }
}
