/** The users of the application. Each request goes to any ready replica, as behind a load balancer. */
import { present } from '../../../../base/index.ts'
import { holderBound } from '../../../../src/store/index.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { VirtualProcess } from '../../../../src/testing/runtime/process.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { Pod } from '../pod.ts'
import { skew, tickMs } from '../settings.ts'
import type { Workload } from '../workload.ts'
import type { World } from '../world.ts'
import { limiter, reportEveryMs } from './application.ts'
import type { Application } from './application.ts'
import { CacheEntry, cachePage } from './cache.ts'
import { Windows } from './checks.ts'
import { addMail, checkIfDrained } from './mails.ts'
import { Login } from './visitors.ts'

/** Long episodes mostly wait, so after this time the users come more rarely. */
const busyMs = 30_000
const quietFactor = 5
/** Enough for a worker and a runner to take over from dead ones, and for the attempts of the last jobs. */
const catchUpMs = 50_000
/** How many of the latest sessions and entries are read after each episode. */
const recent = 5

export class Traffic {
  private readonly world: World
  private readonly workload: Workload
  private readonly random: SeededRandom
  private readonly life: Life
  private readonly logins: Login[] = []
  private readonly entries: CacheEntry[] = []
  private busyUntilMs = 0
  private isOver = false

  constructor(world: World, workload: Workload) {
    this.world = world
    this.workload = workload
    this.random = world.random.split('traffic')
    this.life = new VirtualProcess('visitors', world.time).begin()
  }

  start(): void {
    this.repeat(4_000, this.visitor())
    this.repeat(4_000, this.visitor())
    this.repeat(5_000, this.caller())
    this.repeat(4_000, () => this.useCache())
    this.repeat(7_000, () => this.send('mail', addMail))
  }

  /** Makes the users busy again, and may first let them use the cluster, so that the episode finds their data. */
  async beforeEpisode(): Promise<void> {
    const { world, random } = this
    this.busyUntilMs = Infinity
    if (world.pods.length > 0) await world.until(() => false, random.pick([0, 2_000, 5_000]))
    this.busyUntilMs = world.time.nowMs + busyMs
  }

  /** Reads the latest sessions and entries, including those that have ended. */
  async afterEpisode(pods: readonly Pod[]): Promise<void> {
    await this.ask(pods, async (app) => {
      const looks = this.logins.slice(-recent).map((login) => login.look(app))
      await Promise.all([...looks, ...this.entries.slice(-recent).map((entry) => entry.get(app))])
    })
  }

  /** Ends the traffic. The queue must then drain, and the scheduled job must go on. */
  async finish(pods: readonly Pod[]): Promise<void> {
    const { world } = this
    const sinceMs = Math.max(world.faultMs, world.time.nowMs - reportEveryMs)
    this.isOver = true
    const hasRun = (): boolean => world.reports.runs.some(({ startMs }) => startMs > sinceMs)
    if (!(await world.until(hasRun, catchUpMs))) world.reportOf('due times run once')('the job does not run any more')
    let isDrained = false
    const look = async (): Promise<string | undefined> => {
      const failure = await this.ask(pods, async (app) => {
        isDrained = await checkIfDrained(app)
      })
      return isDrained ? undefined : (failure ?? 'the queue does not drain')
    }
    await world.expect(catchUpMs, look, 'no job is stranded')
    for (const { queue, archivedJobs } of world.clusters.values()) {
      const lost = queue === pods[0]?.cluster?.queue ? [] : queue.jobs.slice(archivedJobs.length)
      for (const { added, isCommitted, hasReturned } of lost)
        if (added === 'yes' && !isCommitted && !hasReturned)
          world.exempt('queues keep their jobs: a job was lost with its cluster')
    }
  }

  private repeat(pauseMsMax: number, act: () => void): void {
    const factor = this.world.time.nowMs < this.busyUntilMs ? 1 : quietFactor
    // Quiet users leave out turns, because with longer pauses they would be late for the next episode.
    this.life.scheduler.after(this.random.between(0, pauseMsMax), () => {
      if (this.isOver) return
      if (this.world.serving.length > 0 && this.random.chance(1 / factor)) act()
      this.repeat(pauseMsMax, act)
    })
  }

  private send(name: string, request: (app: Application) => Promise<void>): void {
    const pod = this.random.pick(this.world.serving)
    void this.workload.send(pod, () => request(present(pod.app, 'the application of a ready replica')), name)
  }

  /** Lets time pass until the request ends, and resolves with the reason if it fails. */
  private ask(pods: readonly Pod[], request: (app: Application) => Promise<void>): Promise<string | undefined> {
    const pod = this.random.pick(pods)
    return this.workload.ask(pod, () => request(present(pod.app, 'the application of a ready replica')))
  }

  /** A visitor comes back until it logs out or its session ends, or it just stays away. Then another logs in. */
  private visitor(): () => void {
    const { random, logins } = this
    let current: Login | undefined
    return () => {
      if (current === undefined || current.isOver || random.chance(0.04)) {
        const old = logins.length > 0 ? random.pick(logins.slice(-recent)) : undefined
        if (old !== undefined) this.send('look', (app) => old.look(app))
        const login = (current = new Login(`session-${logins.length}`, random))
        logins.push(login)
        return this.send('login', (app) => login.logIn(app))
      }
      const login = current
      const logsOut = random.chance(0.12)
      const takesMs = random.between(0, logsOut || random.chance(0.2) ? 2_500 : 10)
      this.send('visit', async (app) => {
        await login.visit(app, takesMs)
        if (logsOut) await login.look(app)
      })
      if (logsOut) this.send('logout', (app) => app.sleep(20).then(() => login.logOut(app)))
    }
  }

  /** A caller sends a few requests at once. After some windows another takes its place, whose first window is known. */
  private caller(): () => void {
    const { world, random } = this
    const shortestMs = holderBound(skew, tickMs)(limiter.windowMs)
    let current: { readonly key: string; readonly untilMs: number; readonly windows: Windows } | undefined
    return () => {
      const { nowMs } = world.time
      if (current === undefined || nowMs > current.untilMs) {
        const untilMs = nowMs + random.pick([1, 1, 3]) * limiter.windowMs
        current = { key: `caller-${nowMs}`, untilMs, windows: new Windows(world, limiter.limit, shortestMs) }
      }
      const { key, windows } = current
      for (let count = random.pick([1, 1, 2, 3]); count > 0; count--) {
        this.send('hit', async (app) => {
          const hit = app.call()
          windows.began(hit)
          const { totalHits } = await app.answer(hit, app.limits.increment(key))
          windows.counted(hit, totalHits)
          if (totalHits > limiter.limit) world.reached('rate limit: a request is refused')
        })
      }
    }
  }

  private useCache(): void {
    const { random, entries } = this
    if (entries.length === 0 || random.chance(0.3)) {
      const [first, second] = [new CacheEntry(`page-${entries.length}`), new CacheEntry(`part-${entries.length}`)]
      entries.push(first, second)
      return this.send('cache a page', (app) => cachePage(app, first, second))
    }
    const entry = random.pick(entries.slice(-3))
    const change = random.pick(['none', 'set', 'delete'] as const)
    this.send('use the cache', async (app) => {
      await entry.get(app)
      if (change === 'none') return
      await (change === 'set' ? entry.set(app, random.pick([2_000, 30_000])) : entry.delete(app))
      if (this.world.serving.length > 0)
        this.send('read the cache', (other) => other.sleep(1).then(() => entry.get(other)))
    })
  }
}
