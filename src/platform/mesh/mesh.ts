/**
 * The `Mesh` that `openMesh` returns: membership, presence and publish/subscribe among processes without a cluster, on
 * top of `net/gossip`.
 */
import {
  NitroError,
  bindContext,
  checkObject,
  checkTimeout,
  copyValue,
  hex,
  isNativePromise,
  messageOf,
  silentLogger,
  stableCopy,
  stackOf,
} from '../../../base/index.ts'
import type { Value } from '../../../base/index.ts'
import { Gossip, checkHandler, checkName } from '../../../net/gossip/index.ts'
import type { GossipContext, GossipProtocol, RelayConnection, MeshMember } from '../../../net/gossip/index.ts'
import { isPermanentRefusal, isWildcard, parseAddress } from '../../../net/index.ts'
import type { Link, Listener } from '../../../net/index.ts'
import { requestRules } from '../../api/codec.ts'
import type { Presence, PresenceChange, RequestOptions } from '../../api/index.ts'
import type { RevocationSink } from '../../client/index.ts'
import { Listeners, Subscribers, atMost, pause } from '../../waiting/index.ts'
import { MeshLinks, idBytes } from './links.ts'
import type { MeshRuntime } from './links.ts'
import { invalid } from './options.ts'
import type { MeshSettings } from './options.ts'

/** Processes that find each other and gossip, without a leader, a majority or a disk. */
export interface Mesh {
  /** The id of this process among the members. */
  readonly id: string
  /** The bound `host:port`; empty without `listen`. */
  readonly address: string
  /** An ephemeral value for each member, which lasts as long as that member does. */
  readonly presence: Presence
  /** Internal: the relay connection that `connect` uses to share documents. */
  readonly line: RelayConnection
  /** Internal: with `identity`, how `connect` passes revocations to the mesh. */
  readonly revocations?: RevocationSink | undefined
  /**
   * Resolves when another member is known. Throws the refusal when all addresses of `join` have refused (`PermissionDenied`,
   * `EncryptionRequired` ...), and `Unavailable` with each one's reason after 10 s or `timeoutMs`. The mesh goes on trying.
   */
  joined(options?: RequestOptions): Promise<void>
  /**
   * Returns the members, this one first. The list is advisory: other members may see a different one for some seconds,
   * and during a partition.
   */
  members(): MeshMember[]
  /** Reports members that join, fail or leave. Returns a function that unsubscribes. */
  watch(listener: (member: MeshMember) => void): () => void
  /**
   * Sends a value of at most 1 MiB to the subscribers in all members, also in this one. They get a publisher's messages once and in order,
   * unless they are away for over a minute. Throws `LimitExceeded`, `NotCanonical`, `Overloaded`, `Closed`.
   */
  publish(topic: string, value: Value): void
  /** Listens to a topic; `from` is the id of the publisher. Returns a function that unsubscribes. */
  subscribe(topic: string, listener: (value: Value, from: string) => void): () => void
  /**
   * Returns the context that the handlers of a protocol get. Throws `InvalidArgument` unless it is in the option
   * `protocols`.
   */
  protocol<State, Message>(protocol: GossipProtocol<State, Message>): GossipContext<State, Message>
  /** Announces that this member leaves, and closes its links and its port. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

const pollMs = 10
const closeTimeoutMs = 1_000

export async function openMeshAt(runtime: MeshRuntime, settings: MeshSettings): Promise<Mesh> {
  let mesh: OpenMesh | undefined
  let listener: Listener | undefined
  // A peer that connects before the mesh exists will dial again.
  const accept = (link: Link): void => (mesh === undefined ? link.close() : void mesh.links.accept(link))
  try {
    if (settings.listen !== undefined)
      listener = await runtime.transport.listen(settings.listen, accept, { exclusive: true })
    mesh = new OpenMesh(runtime, settings, listener)
    return mesh
  } catch (error) {
    await runtime.trust?.close()
    await listener?.close()
    throw error
  }
}

class OpenMesh implements Mesh {
  readonly id: string
  readonly address: string
  readonly presence: Presence
  readonly line: RelayConnection
  readonly revocations: RevocationSink | undefined
  readonly links: MeshLinks
  private readonly settings: MeshSettings
  private readonly listener: Listener | undefined
  private readonly gossip: Gossip
  private readonly watchers = new Listeners<[MeshMember]>()
  private readonly topics = new Map<string, Listeners<[Value, string]>>()
  private closing: Promise<void> | undefined

  constructor(runtime: MeshRuntime, settings: MeshSettings, listener: Listener | undefined) {
    const id = settings.random.bytes(idBytes)
    this.id = hex(id)
    this.address = listener?.address ?? ''
    this.settings = settings
    this.listener = listener
    this.revocations = runtime.trust
    const shown = new Map<string, Value>()
    const others = (): Map<string, Value> =>
      new Map(Array.from(shown, ([member, value]) => [member, stableCopy(value)]))
    const presenceListeners = new Listeners<[PresenceChange]>()
    const subscribers = new Subscribers()
    let snapshot: ReadonlyMap<string, Value> | undefined
    const gossip = new Gossip({
      ...settings,
      id: this.id,
      address: settings.advertise ?? dialable(this.address),
      dialsJoinOnly: runtime.isRelayClient,
      dial: (address) => void this.links.dial(address),
      guard: bindContext((run) => this.guard(run)),
      noticed: (notice) => runtime.trust?.heard(notice),
      memberChanged: (member) => this.notify(this.watchers, member),
      published: (topic, value, from) => this.notify(this.topics.get(topic) ?? [], value, from),
      shown: (member, value) => {
        if (value === undefined) shown.delete(member)
        else shown.set(member, value)
        snapshot = undefined
        this.notify(presenceListeners, { id: member, value: copyValue(value) })
        subscribers.notify(settings.logger)
      },
    })
    this.gossip = gossip
    this.presence = {
      id: this.id,
      set: (value) => gossip.show(value),
      others,
      snapshot: () => (snapshot ??= others()),
      subscribe: subscribers.subscribe,
      watch: (presenceListener) => listen(presenceListeners, presenceListener),
    }
    this.line = gossip.relay.localConnection('mesh')
    this.links = new MeshLinks(settings, runtime, id, gossip)
    gossip.start()
  }

  private notify<Given extends unknown[]>(listeners: Iterable<(...given: Given) => void>, ...given: Given): void {
    for (const listener of [...listeners]) this.guard(() => listener(...given))
  }

  private guard(run: () => unknown): void {
    try {
      const result = run()
      if (isNativePromise(result)) result.catch((error: unknown) => this.failed(error))
    } catch (error) {
      this.failed(error)
    }
  }

  private failed(error: unknown): void {
    const { logger } = this.settings
    if (logger === silentLogger) void Promise.reject(error)
    else logger.error({ reason: messageOf(error), stack: stackOf(error) }, 'a handler of the mesh has failed')
  }

  async joined(options: RequestOptions = {}): Promise<void> {
    checkObject(options, 'what joined is given', '{ timeoutMs: 5000 }')
    requestRules.check(options, 'joined')
    const { timeoutMs = 10_000, signal } = options
    const { clock, scheduler, join } = this.settings
    const untilMs = clock.monotonicMs() + checkTimeout(timeoutMs)
    const others = join.filter((address) => address !== this.address)
    for (this.checkOpen(); this.members().length === 1; this.checkOpen()) {
      signal?.throwIfAborted()
      const reasons = others.map((address) => this.links.reasons.get(address))
      if (reasons[0] !== undefined && reasons.every(isRefusal)) throw reasons[0]
      if (clock.monotonicMs() >= untilMs) {
        const lines = others.map((address, at) => `; ${address}: ${reasons[at]?.message ?? 'no answer yet'}`)
        throw new NitroError('Unavailable', `no other member of the mesh was reached${lines.join('')}`)
      }
      await pause(scheduler, pollMs)
    }
  }

  private checkOpen(): void {
    if (this.closing !== undefined) throw new NitroError('Closed', 'the mesh was closed')
  }

  members(): MeshMember[] {
    return this.gossip.list()
  }

  watch(listener: (member: MeshMember) => void): () => void {
    return listen(this.watchers, listener)
  }

  publish(topic: string, value: Value): void {
    this.checkOpen()
    checkName(topic, 'a topic')
    this.gossip.publish(topic, value)
  }

  subscribe(topic: string, listener: (value: Value, from: string) => void): () => void {
    checkName(topic, 'a topic')
    const listeners = this.topics.get(topic) ?? new Listeners()
    const end = listen(listeners, listener)
    this.topics.set(topic, listeners)
    return () => {
      end()
      if (this.topics.get(topic)?.size === 0) this.topics.delete(topic)
    }
  }

  protocol<State, Message>(protocol: GossipProtocol<State, Message>): GossipContext<State, Message> {
    checkObject(protocol, 'a protocol', 'what defineGossip returns')
    const running = this.gossip.running(protocol)
    if (running !== undefined) return running as GossipContext<State, Message>
    throw invalid(`the protocol ${protocol.name} does not run here: give it to openMesh in protocols`)
  }

  close(): Promise<void> {
    // Deferred, because a handler may call this from within the gossip layer.
    this.closing ??= Promise.resolve().then(async () => {
      this.gossip.close()
      await atMost(this.settings.scheduler, closeTimeoutMs, this.links.close())
      await this.listener?.close()
    })
    return this.closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function listen<Given extends unknown[]>(listeners: Listeners<Given>, listener: (...given: Given) => void): () => void {
  checkHandler(listener, 'a listener')
  return listeners.add(listener)
}

function dialable(address: string): string {
  return address === '' || isWildcard(parseAddress(address).host) ? '' : address
}

function isRefusal(error: NitroError | undefined): boolean {
  return error !== undefined && (error.code === 'PermissionDenied' || isPermanentRefusal(error))
}
