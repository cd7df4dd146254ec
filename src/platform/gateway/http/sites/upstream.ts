/**
 * The HTTP gateway's connection pool for one instance of a website. It connects directly on the gateway's own host, and
 * otherwise through the instance's runner.
 */
import { Agent } from 'node:http'
import type { ClientRequest, ClientRequestArgs } from 'node:http'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { NitroError } from '../../../../../base/index.ts'
import type { Timer } from '../../../../../base/index.ts'
import { isLoopback, parseAddress } from '../../../../../net/index.ts'
import type { GatewayPorts } from '../catalog/ports.ts'
import type { InstanceReport } from '../catalog/service.ts'
import { affinityIdOf } from './affinity.ts'
import type { Relays } from './relays.ts'

const connectMs = 3_000
/**
 * Shorter than the usual keep-alive timeouts of servers, so that a server does not close a connection just as a request
 * is sent.
 */
const idleMs = 1_000
/** A stopping runner gives relayed connections one second to finish, so they are reused for only half of that. */
const relayedMs = 500

export interface UpstreamOptions extends GatewayPorts {
  readonly relays: Relays
  /** The host that the gateway runs on, if configured. */
  readonly host: string | undefined
}

export class Upstream extends Agent {
  /** The number of requests that are waiting for this instance's response. */
  inFlight = 0
  readonly affinityId: string
  /** When the last attempt to connect failed; undefined if it did not. */
  private failedMs: number | undefined
  private connecting = 0
  private readonly ports: UpstreamOptions
  private readonly report: InstanceReport
  private readonly lastUseMs = new WeakMap<Duplex, number>()
  private readonly idle = new WeakMap<Duplex, Timer>()

  constructor(ports: UpstreamOptions, report: InstanceReport) {
    super({ keepAlive: true })
    this.ports = ports
    this.report = report
    this.affinityId = affinityIdOf(report)
  }

  /**
   * After a failure, only one request at a time may retry, after `pauseMs`, so that many waiting requests cost no more
   * than one.
   */
  mayBeTried(pauseMs: number): boolean {
    const { failedMs } = this
    return failedMs === undefined || (this.connecting === 0 && this.ports.clock.monotonicMs() - failedMs >= pauseMs)
  }

  /** A request gets its socket only when the program has accepted, so one that fails before has not been sent. */
  override createConnection(
    _options: ClientRequestArgs,
    done?: (error: Error | null, stream: Duplex) => void,
  ): undefined {
    this.connecting++
    this.connect().then(
      (socket) => {
        this.connecting--
        this.failedMs = undefined
        socket.on('error', () => undefined).once('close', () => this.idle.get(socket)?.cancel())
        done?.(null, socket)
      },
      (error: Error) => {
        this.connecting--
        this.failedMs = this.ports.clock.monotonicMs()
        done?.(error, undefined as never)
      },
    )
  }

  override keepSocketAlive(socket: Duplex): boolean {
    const { clock, scheduler } = this.ports
    const leftMs = Math.min(idleMs, (this.lastUseMs.get(socket) ?? Infinity) - clock.monotonicMs())
    if (leftMs <= 0 || (super.keepSocketAlive(socket) as unknown) === false) return false
    this.idle.set(
      socket,
      scheduler.after(leftMs, () => socket.destroy()),
    )
    return true
  }

  override reuseSocket(socket: Duplex, request: ClientRequest): void {
    this.idle.get(socket)?.cancel()
    super.reuseSocket(socket, request)
  }

  private async connect(): Promise<Duplex> {
    const { report, ports } = this
    if (report.host === ports.host) {
      try {
        return await this.directly()
      } catch {
        // Fall back to the runner, which knows the program's current port even while it cannot report to the cluster.
      }
    }
    const socket = await ports.relays.connect(report, connectMs)
    this.lastUseMs.set(socket, ports.clock.monotonicMs() + relayedMs)
    return socket
  }

  private directly(): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const place = parseAddress(this.report.address)
      // A report must not make the gateway call other machines.
      if (!isLoopback(place.host)) throw new NitroError('InsecureAddress', 'the program does not listen on loopback')
      const socket = connect({ ...place, noDelay: true }, () => {
        timer.cancel()
        resolve(socket)
      })
      const timer = this.ports.scheduler.after(connectMs, () => socket.destroy(new NitroError('Timeout', 'no answer')))
      socket.once('error', (error) => {
        timer.cancel()
        reject(error)
      })
    })
  }
}
