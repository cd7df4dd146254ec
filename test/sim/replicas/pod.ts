/** One replica: a whole node and its application on a simulated process, with a supervisor that restarts it when it stops by itself. */
import { asNitroError, present, silentMetrics } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Transport } from '../../../net/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node, NodeOptions } from '../../../src/node/index.ts'
import type { ReplicaObserver } from '../../../src/replica/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { simulatedCertificates } from '../../../src/testing/ports/certificates.ts'
import { simulatedFolding } from '../../../src/testing/ports/folding.ts'
import { simulatedKeys } from '../../../src/testing/ports/keys.ts'
import { preloadedCode } from '../../../src/testing/ports/preloaded-code.ts'
import { simulatedSharing } from '../../../src/testing/ports/secret-sharing.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import { socketTransport } from '../../../src/testing/runtime/socket.ts'
import { withDeclaredFiles } from '../../../src/testing/disk/declared-files.ts'
import { Application } from './app/application.ts'
import type { ObservedCluster } from './observed-cluster.ts'
import { port, skew } from './settings.ts'
import { Volume, dataDir } from './volume.ts'
import type { World } from './world.ts'

/** The time between SIGTERM and SIGKILL, as in Kubernetes. */
export const graceMs = 30_000

export class Pod {
  readonly name: string
  /** As in a StatefulSet. A pod that replaces another may have the same. */
  readonly ordinal: number
  readonly zone: string | undefined
  readonly process: VirtualProcess
  readonly volume: Volume
  /** Changes only while the process is down. */
  host: string
  /** Undefined while the process is down. */
  life: Life | undefined
  /** Undefined while the node is down, opening or closing. */
  node: Node | undefined
  /** It runs from the time when `ready()` has resolved until the process is asked to stop. */
  app: Application | undefined
  /** The cluster in which this life takes part. */
  cluster: ObservedCluster | undefined
  /** The hosts in the last answer of DNS. */
  resolved: readonly string[] = []
  private readonly world: World
  private readonly random: SeededRandom
  private lives = 0
  private isStopping = false

  constructor(name: string, ordinal: number, host: string, world: World) {
    const random = world.random.split(name)
    const { zones } = world.settings
    this.name = name
    this.ordinal = ordinal
    this.host = host
    this.world = world
    this.random = random
    this.zone = zones === 0 ? undefined : `zone-${random.u32() % zones}`
    const clocks = {
      rate: random.between(1 - skew, 1 + skew),
      wallOffsetMs: world.wallOffsetMs + random.between(-500, 500),
    }
    this.process = new VirtualProcess(name, world.time, clocks)
    this.volume = new Volume(name, world, random.split('volume'))
  }

  get address(): string {
    return `${this.host}:${port}`
  }

  get isReady(): boolean {
    return this.app !== undefined
  }

  get isListed(): boolean {
    return this.ordinal < this.world.settings.listed
  }

  get mayVote(): boolean {
    return this.isListed || this.world.settings.listed === 0
  }

  start(): void {
    if (this.life !== undefined) return
    const life = this.process.begin()
    this.life = life
    this.world.note(`${this.name} starts at ${this.host}`)
    this.run(life).catch((error: unknown) => {
      if (this.life === life) this.endedBy(asNitroError(error))
    })
  }

  /** Sends SIGTERM, upon which the application hands its work over, closes its node and exits. */
  stop(): void {
    const { node, app, life, world } = this
    if (this.isStopping) return
    if (node === undefined || this.process.paused) return this.kill()
    this.isStopping = true
    this.node = undefined
    this.app = undefined
    world.note(`${this.name} is asked to stop`)
    const close = async (): Promise<void> => {
      await app?.close()
      await node.close()
      if (this.life === life) this.end('has stopped')
    }
    void close()
    this.process.outside(graceMs, () => {
      if (this.life !== life) return
      world.reportOf('nodes stay up')(`${this.name} did not stop within ${graceMs} ms`)
      this.kill()
    })
  }

  kill(): void {
    this.end('is killed')
  }

  /** Cuts the power. */
  crash(): void {
    if (this.life !== undefined) this.volume.disk.crash()
    this.end('loses power')
  }

  private end(how: string): void {
    // This also cancels a restart that the supervisor has planned.
    this.process.end()
    if (this.life === undefined) return
    this.world.note(`${this.name} ${how}`)
    if (this.isReady) this.world.faultMs = Math.max(this.world.faultMs, this.world.time.nowMs)
    this.cluster?.checkers.down(this.volume.identity?.name ?? '')
    this.life = undefined
    this.isStopping = false
    this.node = undefined
    this.cluster = undefined
    this.app = undefined
    this.volume.disk.release()
    this.world.network.killHost(this.host)
  }

  private async run(life: Life): Promise<void> {
    const { name, zone, world } = this
    const listen = world.settings.listensOnAll ? `0.0.0.0:${port}` : this.address
    const random = this.random.split(`life ${++this.lives}`)
    const ports = this.portsOf(life, random)
    const backup = world.settings.hasArchive && world.bucket.optionsFor(present(ports?.files, 'a disk'), life.scheduler)
    const node = await openNode({ ...world.nodeOptions(), name, zone, dataDir, listen, ports, backup })
    if (this.life !== life) return
    this.node = node
    await node.ready().then(
      () => {
        if (this.node !== node) return
        const cluster = present(this.cluster, 'the cluster of a ready replica')
        this.app = new Application(world, this, life, node, cluster, random.split('application'))
        world.note(`${name} is ready`)
      },
      () => undefined,
    )
    const reason = await node.stopped
    if (reason !== undefined && this.node === node) throw reason
  }

  private endedBy({ code, message }: NitroError): void {
    const { world, name } = this
    if (code === 'Removed' || code === 'QuorumLost') world.reached(`healing: a replica stops with ${code}`)
    if (!this.mayEndWith(code)) world.reportOf('nodes stay up')(`${name} ended: ${code}: ${message}`)
    this.end(`ends with ${code}`)
    this.process.begin().enter('restart', this.random.between(100, 2_000), () => this.start())
  }

  private mayEndWith(code: string): boolean {
    const { cluster, volume, world } = this
    if (code === 'Removed')
      return (
        cluster?.podsOf(cluster.members).includes(this) !== true &&
        world.exempt('nodes stay up: the replica was removed')
      )
    // The checker of kept data judges whether the replica was allowed to give up its directory.
    if (code === 'QuorumLost') return world.exempt('nodes stay up: the replica gave up its cluster')
    const isDamage = code === 'LogDamaged' || code === 'IdentityLost'
    return volume.isDamaged && isDamage && world.exempt('nodes stay up: the directory was damaged')
  }

  private portsOf(life: Life, random: SeededRandom): NodeOptions['ports'] {
    const { name, world } = this
    const lookUp = world.dns.resolver(random.split('resolver'))
    return {
      ...withDeclaredFiles(this.volume.mount(life), dataDir, world.reportOf('run')),
      ...processPorts(world, name, this.host, life, random),
      resolve: async (host) => {
        await upTo(20, life, random)
        this.resolved = lookUp()
        if (this.resolved.length === 0) throw new Error(`getaddrinfo ENOTFOUND ${host}`)
        return this.resolved
      },
      observer: this.observer(),
      hooks: (point) => {
        if (point !== 'bootstrap:before-form') return
        world.permission.forms(present(this.volume.identity?.bootstrap, 'a founding list'), life.clock.wallMs())
      },
    }
  }

  /** Passes the events of one life to the checkers of its cluster, which is known only by the first event. */
  private observer(): ReplicaObserver {
    const { volume, world } = this
    let bound: ReplicaObserver | undefined
    const checkers = (): ReplicaObserver => {
      if (bound !== undefined) return bound
      const identity = present(volume.identity, 'the identity of a member')
      this.cluster = world.clusterOf(identity)
      if (volume.isDamaged) this.cluster.checkers.damaged(identity.name)
      return (bound = this.cluster.checkers.observer(identity.name))
    }
    const saw = (machine: Machine): void => {
      this.cluster?.saw(machine)
      if (this.cluster !== undefined) volume.data.reached(this.cluster.name, machine.appliedIndex)
    }
    return {
      missedWakeUp: (part) => checkers().missedWakeUp?.(part),
      opened: (member) => checkers().opened(member),
      received: (message) => checkers().received(message),
      handsOut: (ready) => checkers().handsOut(ready),
      written: (batch) => checkers().written(batch),
      sent: (message) => checkers().sent(message),
      leads: (term) => checkers().leads(term),
      loaded(machine) {
        checkers().loaded(machine)
        saw(machine)
      },
      applied(entry, machine) {
        checkers().applied(entry, machine)
        saw(machine)
      },
    }
  }
}

/** The ports of a simulated process, without its disk and DNS. */
export function processPorts(
  world: World,
  name: string,
  host: string,
  life: Life,
  random: SeededRandom,
): NodeOptions['ports'] {
  const { time, settings } = world
  const { clock, scheduler } = life
  const transport = boundTo(`${host}:${port}`, world.network.transport(host))
  return {
    ...preloadedCode,
    clock,
    scheduler,
    random: random.split('node'),
    crypto: nodeCrypto,
    secrets: simulatedSecrets,
    keys: simulatedKeys,
    certificates: simulatedCertificates(random.split('certificates')),
    sharing: () => Promise.resolve(simulatedSharing(() => upTo(settings.dealingStepMsMax, life, random))),
    folding: simulatedFolding(scheduler, undefined, world.reportOf('folds are right')),
    transport: socketTransport(transport, life, { name, trace: time.trace, nowMs: () => time.nowMs }),
    logger: world.logger(name),
    metrics: silentMetrics,
  }
}

function upTo(maxMs: number, { scheduler }: Life, random: SeededRandom): Promise<void> {
  return new Promise((resolve) => void scheduler.after(random.between(0, maxMs), resolve))
}

/** Lets a node listen on 0.0.0.0, which the network in memory does not know. */
function boundTo(own: string, transport: Transport): Transport {
  return {
    listen: async (address, accept) => ({ ...(await transport.listen(own, accept)), address }),
    dial: (address, options) => transport.dial(address, options),
    encrypted: (by) => boundTo(own, transport.encrypted?.(by) ?? transport),
  }
}
