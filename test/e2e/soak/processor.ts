/** Measures how busy the whole machine is during the soak. On a saturated machine, latencies show the queue for the processor. */
import { cpus } from 'node:os'
import { soak } from '../../../bench/budgets/limits.ts'
import type { Measurement } from './growth.ts'

interface Times {
  readonly busyMs: number
  readonly idleMs: number
}

export class ProcessorUse {
  private readonly first = timesNow()
  private last = this.first

  /** The use since the previous call. */
  take(): Measurement {
    const before = this.last
    this.last = timesNow()
    return { name: 'processor in use (%)', budget: soak.processor, value: percentBusy(before, this.last) }
  }

  summary(): string {
    const idle = Math.floor(100 - percentBusy(this.first, this.last))
    const advice = idle < 50 ? ' To judge the latencies, run the soak with a lower --load.' : ''
    return `The processor was idle for ${idle} % of the time.${advice}`
  }
}

function timesNow(): Times {
  const cores = cpus().map(({ times }) => times)
  return {
    busyMs: cores.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
    idleMs: cores.reduce((sum, { idle }) => sum + idle, 0),
  }
}

function percentBusy(from: Times, to: Times): number {
  const busyMs = to.busyMs - from.busyMs
  return (100 * busyMs) / (busyMs + to.idleMs - from.idleMs)
}
