/** Test fixture for the calling side of services: one app, and scripted instances that it reaches without a network. */
import { NitroError, silentLogger, text, utf8 } from '../../../base/index.ts'
import type { ErrorCode, ErrorOptions, MetricName, Metrics } from '../../../base/index.ts'
import type { Caller, CallerOptions } from '../../../src/platform/service/call/caller.ts'
import { createCaller } from '../../../src/platform/service/call/create.ts'
import type { Codec } from '../../../src/platform/service/codecs/codec.ts'
import type { Instance, Instances, Source } from '../../../src/platform/service/discovery/discovery.ts'
import type { CallHead } from '../../../src/platform/service/wire/inbound-call.ts'
import type { Headers } from '../../../src/messages/context.ts'
import type { ResponseListener, RpcConnection, CallHandle } from '../../../src/platform/service/wire/connection.ts'
import { VirtualTime, seededRandom } from '../../net/schedulers.ts'

export const json: Codec = {
  name: 'json',
  types: ['application/json', 'application/msgpack'],
  encode: (value) => utf8(JSON.stringify(value ?? null)),
  decode: (bytes) => JSON.parse(text(bytes)) as unknown,
}

const noHeaders: Headers = new Map()

/** A call as an instance sees it. */
export class SeenCall {
  readonly head: CallHead
  readonly input: unknown
  readonly inputs: unknown[] = []
  inputsEnded = false
  cancelled = false
  consumedBytes = 0
  /** Makes the sender of inputs wait. */
  slow: Promise<void> | undefined
  readonly taker: ResponseListener
  isOver = false

  constructor(head: CallHead, input: Uint8Array | undefined, taker: ResponseListener) {
    this.head = head
    this.input = input === undefined ? undefined : json.decode(input, place)
    this.taker = taker
  }

  reply(value: unknown, headers = noHeaders): void {
    if (this.finish()) this.taker.reply(json.encode(value, place), headers)
  }

  message(value: unknown): void {
    if (!this.isOver) this.taker.message(json.encode(value, place))
  }

  end(): void {
    if (this.finish()) this.taker.end(noHeaders)
  }

  fail(code: ErrorCode, options?: ErrorOptions): void {
    if (this.finish()) this.taker.failed(new NitroError(code, `${code} for a test`, options))
  }

  private finish(): boolean {
    if (this.isOver || this.cancelled) return false
    return (this.isOver = true)
  }
}

const place = { service: '', endpoint: '', side: 'input' } as const

/** One process at one address. */
export class Peer {
  readonly address: string
  readonly seen: SeenCall[] = []
  /** How it answers. Default: `{ at: address }`. */
  answer: (call: SeenCall) => void = (call) => call.reply({ at: this.address })
  /** The time from a call to its answer. */
  latencyMs = 1
  isUp = true
  isDraining = false
  dials = 0
  /** Dials end after this time; Infinity for an address that swallows everything. */
  dialMs = 1
  readonly lines: PeerConnection[] = []

  constructor(address: string) {
    this.address = address
  }

  /** Like `kill -9`: calls in flight are lost, and new connections are refused. */
  kill(): void {
    this.isUp = false
    for (const line of this.lines.splice(0)) line.close()
  }

  /** Rejects new calls, and announces the drain on all connections. */
  drain(): void {
    this.isDraining = true
    this.answer = (call) => call.fail('Unavailable')
    for (const line of this.lines) line.leave()
  }

  restart(): void {
    this.isUp = true
    this.isDraining = false
    this.answer = (call) => call.reply({ at: this.address })
  }
}

class PeerConnection implements RpcConnection {
  isDraining = false
  isClosed = false
  private isRetired = false
  private readonly world: CallWorld
  private readonly peer: Peer
  private readonly open = new Set<SeenCall>()
  private readonly leavers: (() => void)[] = []

  constructor(world: CallWorld, peer: Peer) {
    this.world = world
    this.peer = peer
    this.isDraining = peer.isDraining
  }

  call(head: CallHead, input: Uint8Array | undefined, taker: ResponseListener): CallHandle {
    const { peer } = this
    const call = new SeenCall(head, input, taker)
    if (this.isClosed) {
      this.world.time.after(0, () => call.fail('ConnectionClosed', { executed: 'no' }))
    } else {
      peer.seen.push(call)
      this.open.add(call)
      this.world.time.after(peer.latencyMs, () => {
        if (!this.isClosed && !call.cancelled) peer.answer(call)
        if (call.isOver) this.open.delete(call)
        if (this.isRetired) this.retire()
      })
    }
    return {
      send(message) {
        call.inputs.push(json.decode(message, place))
        return call.slow
      },
      end: () => void (call.inputsEnded = true),
      cancel: () => void (call.cancelled = true),
      consumed: (bytes) => void (call.consumedBytes += bytes),
    }
  }

  whenLeaving(run: () => void): void {
    this.leavers.push(run)
  }

  leave(): void {
    this.isDraining = true
    for (const run of this.leavers.splice(0)) run()
  }

  retire(): void {
    this.isRetired = true
    if (this.open.size === 0) this.close()
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    for (const run of this.leavers.splice(0)) run()
    for (const call of this.open) call.fail('ConnectionClosed')
  }
}

/** A list of instances that tests change. */
export class ListedSource implements Source {
  readonly followed: string[] = []
  closed = 0
  private readonly lists = new Map<string, readonly Instance[]>()
  private readonly listeners = new Map<string, Set<() => void>>()

  set(service: string, ...addresses: string[]): void {
    this.list(
      service,
      addresses.map((address) => instance(service, address)),
    )
  }

  list(service: string, instances: readonly Instance[]): void {
    this.lists.set(service, instances)
    for (const changed of this.listeners.get(service) ?? []) changed()
  }

  follow(service: string, changed: () => void) {
    this.followed.push(service)
    const listeners = this.listeners.get(service) ?? new Set()
    this.listeners.set(service, listeners.add(changed))
    const now = (): Instances => ({
      instances: this.lists.get(service) ?? [],
      revision: 1,
      state: 'live',
      ageMs: 0,
    })
    return {
      get now() {
        return now()
      },
      first: Promise.resolve(),
      close: () => {
        this.closed++
        listeners.delete(changed)
      },
    }
  }

  services() {
    return Promise.resolve(
      [...this.lists].map(([name, { length }]) => ({ name, instances: length, versions: ['1.0.0'] })),
    )
  }

  close() {
    return Promise.resolve()
  }
}

export function instance(service: string, address: string, metadata: Record<string, string> = {}): Instance {
  return { id: `${service}@${address}`, service, address, user: undefined, version: '1.0.0', metadata }
}

/** Sums the reported metrics by name. */
export class CountedMetrics implements Metrics {
  readonly sums = new Map<MetricName, number>()

  add(name: MetricName, amount = 1): void {
    this.sums.set(name, (this.sums.get(name) ?? 0) + amount)
  }

  set(name: MetricName, value: number): void {
    this.sums.set(name, value)
  }

  observe(name: MetricName): void {
    this.add(name)
  }
}

export class CallWorld {
  readonly time = new VirtualTime()
  readonly source = new ListedSource()
  readonly metrics = new CountedMetrics()
  readonly calling: Caller
  private readonly peers = new Map<string, Peer>()

  constructor(options: Partial<CallerOptions> = {}) {
    this.calling = createCaller({
      clock: this.time,
      scheduler: this.time,
      random: seededRandom(7),
      logger: silentLogger,
      timeoutMs: 10_000,
      codecs: [json],
      interceptors: [],
      metrics: this.metrics,
      limits: { callsMax: 1_000, messageBytesMax: 4 << 20, creditBytes: 256 << 10 },
      source: () => Promise.resolve(this.source),
      dial: ({ address }, { timeoutMs }) => this.dial(address, timeoutMs),
      ...options,
    })
  }

  /** Creates the instances of a service, and lists them in the discovery source. */
  serve(service: string, ...addresses: string[]): Peer[] {
    const peers = addresses.map((address) => this.peer(address))
    this.source.set(service, ...addresses)
    return peers
  }

  peer(address: string): Peer {
    const peer = this.peers.get(address) ?? new Peer(address)
    this.peers.set(address, peer)
    return peer
  }

  private async dial(address: string, timeoutMs: number): Promise<RpcConnection> {
    const peer = this.peer(address)
    peer.dials++
    await this.sleep(Math.min(peer.dialMs, timeoutMs))
    if (!peer.isUp || peer.dialMs > timeoutMs) throw new NitroError('Unavailable', `nobody answers at ${address}`)
    const line = new PeerConnection(this, peer)
    peer.lines.push(line)
    return line
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.after(ms, resolve))
  }

  /** Lets time go on until the promise is settled. */
  until<T>(promise: Promise<T>): Promise<T> {
    return this.time.until(promise)
  }

  /** The address that answered a call. */
  async at(call: Promise<unknown>): Promise<string> {
    return ((await this.until(call)) as { at: string }).at
  }
}
