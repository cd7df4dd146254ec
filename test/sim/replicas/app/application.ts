/** What one life of a replica runs beside its node, as the shop of the examples does: the ready stores, a worker and a scheduled job. */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { OnceJob } from '../../../../src/api/index.ts'
import type { Node } from '../../../../src/node/index.ts'
import { createApp } from '../../../../src/platform/service/index.ts'
import type { App, Queue } from '../../../../src/platform/service/index.ts'
import { keyvStore, rateLimitStore, sessionStore } from '../../../../src/integrations/index.ts'
import type { KeyvStore, RateLimitStore, SessionStore } from '../../../../src/integrations/index.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { ObservedCluster } from '../observed-cluster.ts'
import type { Pod } from '../pod.ts'
import type { World } from '../world.ts'
import type { Read } from './expiring-value.ts'
import type { Call } from './facts.ts'
import { sendMail } from './mails.ts'

export const limiter = { limit: 3, windowMs: 8_000 } as const
export const reportEveryMs = 5_000

export class Application {
  readonly world: World
  readonly node: Node
  readonly cluster: ObservedCluster
  readonly random: SeededRandom
  readonly limits: RateLimitStore
  readonly cache: KeyvStore
  readonly mails: Queue<number>
  report: OnceJob
  private readonly sessionStores = new Map<number, SessionStore>()
  private readonly pod: Pod
  private readonly life: Life
  private readonly mailer: App

  constructor(world: World, pod: Pod, life: Life, node: Node, cluster: ObservedCluster, random: SeededRandom) {
    const { clock, scheduler } = life
    const logger = world.logger(pod.name)
    const host = { environment: {}, logger, readFile: () => Promise.resolve(undefined), onEnd: () => () => undefined }
    this.world = world
    this.pod = pod
    this.life = life
    this.node = node
    this.cluster = cluster
    this.random = random
    this.limits = rateLimitStore(node.store)
    this.limits.init(limiter)
    this.cache = keyvStore(node.store, { maxBytes: Infinity })
    const ports = { clock, scheduler, random: random.split('mailer'), host }
    this.mailer = createApp({ cluster: node, namespace: 'shop', logger, ports })
    this.mails = this.mailer.queue<number>('mails')
    this.mails.work(({ data }, context) => sendMail(this, data, context), { concurrency: 4, timeoutMs: 30_000 })
    this.report = this.scheduleReport()
  }

  get clock(): Clock {
    return this.life.clock
  }

  /** Whether its process lives, and is not frozen. */
  get isAwake(): boolean {
    return this.pod.life === this.life && !this.pod.process.paused
  }

  /** The age of a session is an option of its store here, because the dates in cookies follow the real clock. */
  sessions(ttlMs: number): SessionStore {
    const store = this.sessionStores.get(ttlMs) ?? sessionStore(this.node.store, { ttlMs })
    this.sessionStores.set(ttlMs, store)
    return store
  }

  /** A call that begins now. */
  call(): Call {
    return { cluster: this.cluster, startMs: this.world.time.nowMs, endMs: Infinity }
  }

  /** Waits for the answer to a call, and notes its time. */
  async answer<T>(call: Call, result: Promise<T>): Promise<T> {
    const answer = await result
    call.endMs = this.world.time.nowMs
    return answer
  }

  read(): Read {
    return { ...this.call(), clock: this.clock, startWallMs: this.clock.wallMs() }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.life.scheduler.after(ms, resolve))
  }

  /** Hands the work over. The node stays open. */
  async close(): Promise<void> {
    await this.report.stop()
    await this.mailer.close()
  }

  scheduleReport(): OnceJob {
    const { world, node, random, pod } = this
    const onError = (error: unknown): void => {
      if (!isNitroError(error)) world.reportOf('run')(`the report fails at ${pod.name}: ${messageOf(error)}`)
    }
    return node.sync.once({ name: 'report', everyMs: reportEveryMs, onError }, async ({ scheduledMs }) => {
      world.note(`${pod.name} runs the report of ${scheduledMs}`)
      world.reports.began({ ...this.call(), endMs: world.time.nowMs, scheduledMs }, world.faultMs)
      await this.sleep(random.between(0, random.pick([20, 2_000])))
    })
  }
}
