/**
 * Code shared by the simulator's workloads that run apps: random clock skew for their processes, and a supervisor that
 * starts them.
 */
import { isNitroError } from '../../../base/index.ts'
import { holderBound } from '../../../src/store/index.ts'
import type { AppProcess } from '../../../src/testing/cluster/app-process.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { ProcessTraits } from '../../../src/testing/cluster/simulated-processes.ts'
import type { Knobs } from '../knobs.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { exemptIn } from '../coverage-table/coverage.ts'

const startAgainMs = 500

/**
 * Picks the clock and connection behaviour of an app's process at random. It also knows the nodes `extra`, which may be
 * added later.
 */
export function appTraits(random: SeededRandom, { skew, tickMs }: Knobs, extra: readonly string[]): ProcessTraits {
  const rate = 1 + skew * random.pick([-1, 1, random.between(-1, 1)])
  const wallOffsetMs = random.between(-5_000, 5_000)
  return { extra, followLeader: random.chance(0.5), skew: { rate, wallOffsetMs }, holderMs: holderBound(skew, tickMs) }
}

/** Controls apps from outside their processes, so faults do not affect it. */
export class Supervisor {
  /** Once this is set, no start is tried again. */
  isOver = false
  private readonly name: string
  private readonly cluster: Cluster

  constructor(name: string, cluster: Cluster) {
    this.name = name
    this.cluster = cluster
  }

  /** Calls `run` after a delay, outside any app's process. */
  outside(delayMs: number, run: () => void): void {
    new VirtualProcess(this.name, this.cluster.time).outside(delayMs, run)
  }

  /**
   * Starts an app, and retries on `CertificateInvalid`. A member whose clock was corrected gets a valid certificate
   * only a little later, and until then apps that reach no other member rightly refuse to start.
   */
  async started(app: AppProcess): Promise<void> {
    while (!this.isOver) {
      try {
        await app.start()
        return
      } catch (error) {
        if (!isNitroError(error, 'CertificateInvalid')) throw error
        exemptIn(this.cluster.coverage)('progress: an app meets an invalid certificate at its start')
        await new Promise<void>((resolve) => this.outside(startAgainMs, resolve))
      }
    }
  }

  /** Lets time pass until `work` is done. After `limitMs`, `otherwise` is a violation of progress. */
  async within(work: Promise<unknown>, limitMs: number, otherwise: string): Promise<void> {
    const { cluster } = this
    let isDone = false
    void work.then(() => (isDone = true))
    if (!(await cluster.until(() => isDone, limitMs))) cluster.violations.add('progress', otherwise)
  }
}
