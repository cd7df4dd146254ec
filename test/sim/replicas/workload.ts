/** Sends requests to the replicas. Its own ones write keys, take a lock and draw; those of the application are in `app/`. */
import { isNitroError, latin1, messageOf } from '../../../base/index.ts'
import type { Node } from '../../../src/node/index.ts'
import type { SeededRandom } from '../../../src/testing/index.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import { drawError } from '../../../src/testing/simulator/workloads/draws/result-checkers.ts'
import { Meetings } from './checks.ts'
import type { ObservedCluster } from './observed-cluster.ts'
import type { Pod } from './pod.ts'
import type { World } from './world.ts'

type Request = (node: Node, cluster: ObservedCluster) => Promise<void>

const pauseMsMax = 4_000
const answerMs = 30_000

export class Workload {
  /** The keys that every later cluster must have. */
  readonly archived: string[] = []
  readonly meetings: Meetings
  private readonly world: World
  private readonly random: SeededRandom
  private keys = 0
  private names = 0

  constructor(world: World) {
    this.world = world
    this.meetings = new Meetings(() => world.time.nowMs, world.reportOf('clusters that meet take no writes'))
    this.random = world.random.split('workload')
  }

  /** Sends requests to random ready replicas until the run ends. */
  start(): void {
    const { world, random } = this
    const { scheduler } = new VirtualProcess('users', world.time).begin()
    const next = (): void => {
      const ready = world.serving
      if (ready.length > 0) void this.send(random.pick(ready), random.pick([this.put, this.put, this.lock, this.draw]))
      scheduler.after(random.between(0, pauseMsMax), next)
    }
    next()
  }

  /** Sends one request, and lets time pass until it ends. Resolves with the reason if it fails. */
  async ask(pod: Pod, request: Request): Promise<string | undefined> {
    let isDone = false
    const outcome = this.send(pod, request).finally(() => (isDone = true))
    return (await this.world.until(() => isDone, answerMs)) ? outcome : `${pod.name} does not answer`
  }

  /** Resolves with the reason if the request fails, which it must not do in a rollout. */
  async send(pod: Pod, request: Request, name: string = request.name): Promise<string | undefined> {
    const { world } = this
    const { node, cluster } = pod
    if (node === undefined || cluster === undefined) return `${pod.name} is no running member`
    const wasOrderly = world.isOrderly
    try {
      await request(node, cluster)
      return undefined
    } catch (error) {
      const failure = `${name} fails at ${pod.name}: ${messageOf(error)}`
      if (!isNitroError(error)) world.reportOf('run')(failure)
      else if (!wasOrderly || !world.isOrderly)
        world.exempt('rollouts keep quorum and key: a request failed outside a rollout')
      else if (pod.node !== node) world.exempt('rollouts keep quorum and key: a request failed at a replica that stops')
      else world.reportOf('rollouts keep quorum and key')(failure)
      return failure
    }
  }

  readonly put: Request = async ({ store }, cluster) => {
    const key = `key/${++this.keys}`
    const askedMs = this.world.time.nowMs
    await store.put(key, key)
    this.meetings.wrote(cluster.name, askedMs)
    cluster.written.push(key)
  }

  readonly lock: Request = async ({ sync }, cluster) => {
    const { time, grants } = this.world
    const askedMs = time.nowMs
    const lock = await sync.tryLock(`job/${this.random.pick([1, 2, 3])}`)
    if (lock === undefined) return
    this.meetings.wrote(cluster.name, askedMs)
    grants.granted({ cluster: cluster.name, token: lock.token, askedMs, atMs: time.nowMs })
    await lock.unlock()
  }

  /** Draws a new name, which needs the key, and an old one. */
  readonly draw: Request = async ({ draws, address }, { key, values }) => {
    if (!this.world.settings.hasDraws) return
    for (const name of [`lot/${++this.names}`, 'lot/0']) {
      const draw = await draws.draw(name)
      const wrong = drawError(name, draw, key.keys)
      if (wrong !== undefined) this.world.reportOf('draws are true')(`${name} has ${wrong}`)
      values.got(address, name, draw, 0)
    }
  }

  readonly renewKey: Request = ({ admin }, { key }) => {
    key.renews()
    return admin.newDrawKey()
  }

  /** Checks that every write is there that this cluster has acknowledged, or an earlier one has archived. */
  readonly readAll: Request = async ({ store }, { name, written }) => {
    const { world } = this
    const needed = new Set([...this.archived, ...written])
    const missing = new Set([...world.clusters.values()].flatMap((cluster) => cluster.written))
    for await (const { key } of store.entries({ prefix: 'key/' })) missing.delete(latin1(key))
    const lost = [...missing].filter(
      (key) => needed.has(key) || !world.exempt('acknowledged is kept: a write was lost with its cluster'),
    )
    if (lost.length > 0) world.reportOf('acknowledged is kept')(`${name} has lost ${lost.join(', ')}`)
  }
}
