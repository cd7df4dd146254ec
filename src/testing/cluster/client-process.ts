/**
 * Runs a client as a simulated process of a virtual cluster. It has its own clock, and can be paused, killed and
 * restarted.
 */
import { isNitroError } from '../../../base/index.ts'
import type { Program } from '../../../execution/index.ts'
import type { MemoryNetwork } from '../../../net/index.ts'
import { connect } from '../../client/index.ts'
import type { Client, ClientPorts, ConnectOptions, Identity, IdentityContent } from '../../client/index.ts'
import type { ClusterClient, Login } from './cluster-options.ts'
import type { DeviceDisk } from '../disk/device-disk.ts'
import type { NameServer } from '../runtime/name-server.ts'
import { VirtualProcess } from '../runtime/process.ts'
import type { Life, Skew } from '../runtime/process.ts'
import type { SeededRandom } from '../runtime/random.ts'
import { socketTransport } from '../runtime/socket.ts'
import type { Trace } from '../runtime/trace.ts'
import { identityOf, newIdentity } from './client-identities.ts'
import type { Inviters, LiveIdentity } from './client-identities.ts'
import type { VirtualTime } from '../runtime/virtual-time.ts'

/** How often a client checks whether its certificate is still valid. */
const certificateCheckMs = 1_000

export interface ClientWorld extends Inviters {
  readonly tls: 'on' | 'both' | undefined
  readonly time: VirtualTime
  readonly trace: Trace
  readonly network: MemoryNetwork
  readonly nameServer: NameServer
}

export interface ClientTraits {
  readonly endpoints: readonly string[]
  readonly followLeader: boolean
  /** The programs for which the client has typed calls. Default: those of the cluster. */
  readonly programs?: readonly Program[] | undefined
  /** The error of the client's clock. Default: none. */
  readonly skew?: Skew | undefined
  /** For a duration by the cluster's clock, how long it surely lasts by the client's clock. Default: the bound of the product. */
  readonly holderMs?: ((ms: number) => number) | undefined
  /** Makes the client a device, which stores its documents on this disk. */
  readonly disk?: DeviceDisk | undefined
  /** Returns options of `connect` in place of the usual ones. In an encrypted cluster they must have the identity. */
  readonly options?: ((client: ClientProcess) => Partial<ConnectOptions>) | undefined
}

export class ClientProcess<List extends readonly Program[] = readonly []> implements ClusterClient<List> {
  readonly name: string
  life: Life
  running = true
  /** Called when the client was started again. */
  onStart: (() => void) | undefined
  private readonly process: VirtualProcess
  private readonly world: ClientWorld
  private readonly source: SeededRandom
  private readonly traits: ClientTraits
  private random: SeededRandom
  private lives = 1
  /** The client's identity. It survives the process, as in a file. */
  private own: LiveIdentity | undefined

  constructor(name: string, world: ClientWorld, random: SeededRandom, traits: ClientTraits) {
    this.name = name
    this.world = world
    this.source = random
    this.random = random
    this.traits = traits
    this.process = new VirtualProcess(name, world.time, traits.skew)
    this.life = this.process.begin()
  }

  /** The number of the current life, counted from 1. */
  get number(): number {
    return this.lives
  }

  /** The disk on which a device stores documents. */
  get disk(): DeviceDisk | undefined {
    return this.traits.disk
  }

  get paused(): boolean {
    return this.process.paused
  }

  /** Connects as {@link connect} of the product does; in an encrypted cluster with an identity, for which it first uses an invite. */
  connect(login?: Login): Promise<Client<List>> {
    return this.world.tls === undefined || this.traits.options !== undefined
      ? this.connectAs(login)
      : this.identity().then((one) => this.connectAs(login, one))
  }

  private connectAs(login?: Login, identity?: Identity): Promise<Client<List>> {
    const { name, ports, life } = this
    const { endpoints, followLeader, holderMs, disk, programs } = this.traits
    const device = disk && { openStorage: () => Promise.resolve(disk.open(life)) }
    const options = this.traits.options?.(this)
    return connect({
      ...login,
      endpoints,
      name,
      followLeader,
      identity,
      // Faults put changes at risk all the time, which would otherwise give process warnings.
      onWarning: () => undefined,
      ...(disk === undefined ? {} : { storage: 'documents' }),
      ...options,
      programs: (options?.programs ?? programs) as List | undefined,
      ports: { ...ports, ...options?.ports, ...device, ...(holderMs === undefined ? {} : { holderMs }) },
    })
  }

  /** The clock, scheduler, random source and transport of the present life. */
  get ports(): Omit<ClientPorts, 'holderMs'> {
    const { name, life, random, world } = this
    const { time, trace, network } = world
    const log = { name, trace, nowMs: () => time.nowMs }
    const transport = socketTransport(world.nameServer.resolving(network.transport(name), life), life, log)
    return { clock: life.clock, scheduler: life.scheduler, random, transport }
  }

  private async identity(): Promise<Identity> {
    const { life, random } = this
    const isGood = this.own?.isVoidAt(life.clock.wallMs()) === false
    const own = identityOf(isGood && this.own !== undefined ? this.own.content : await this.invited(), life, random)
    this.own = own
    this.watch(own, life)
    return own
  }

  private invited(): Promise<IdentityContent> {
    return newIdentity(this.world, this.name, this.life, this.random, this.ports)
  }

  /** Redeems a new invite whenever the certificate has become invalid, because members cannot renew it then. */
  private watch(own: LiveIdentity, life: Life): void {
    life.scheduler.after(certificateCheckMs, () => void this.checkCertificate(own, life))
  }

  private async checkCertificate(own: LiveIdentity, life: Life): Promise<void> {
    if (this.own !== own) return
    try {
      if (own.isVoidAt(life.clock.wallMs())) own.replace(await this.invited())
    } catch (error) {
      if (!isNitroError(error)) throw error
    }
    this.watch(own, life)
  }

  /** Pauses the process until {@link resume}, as SIGSTOP does. Its clock goes on. */
  pause(): void {
    if (!this.running || this.paused) return
    this.process.pause()
    this.note('pause')
  }

  resume(): void {
    if (!this.paused) return
    this.note('resume')
    this.process.resume()
  }

  /** Pauses the process for a time, whatever else happens. */
  pauseFor(ms: number): void {
    const { lives } = this
    this.pause()
    this.process.outside(ms, () => {
      if (this.lives === lives) this.resume()
    })
  }

  /** Lets the system sleep for a time: a pause in which its monotonic clock and its timers stand still. */
  sleepFor(ms: number): void {
    if (!this.running) return
    this.pauseFor(ms)
    this.process.sleep()
  }

  /** Moves the wall clock forward or back. */
  setWallClock(byMs: number): void {
    this.process.setWallClock(byMs)
  }

  /** Kills the process: no more code of this life runs. */
  kill(): void {
    if (!this.running) return
    this.running = false
    this.process.end()
    this.traits.disk?.release()
    this.note('kill')
    this.world.network.killHost(this.name)
  }

  /** Starts the process again if it was killed. The new life knows nothing of the old one. */
  start(): void {
    if (this.running) return
    this.running = true
    this.random = this.source.split(`life ${++this.lives}`)
    this.life = this.process.begin()
    this.note('start')
    this.onStart?.()
  }

  private note(what: string): void {
    const { trace, time } = this.world
    trace.add(time.nowMs, this.name, what)
  }
}
