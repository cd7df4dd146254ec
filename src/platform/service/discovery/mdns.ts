/**
 * Service discovery within a subnet, through multicast DNS (RFC 6762) or the same packets sent as broadcasts. It is
 * meant for development and for networks without a cluster.
 *
 * Callers query periodically. Servers respond, and announce themselves when they start and stop. Packets are not
 * authenticated, so packet size, number of entries and response rate are all limited.
 */
import { backoffMs, messageOf } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import { announcementsIn, serviceType } from './announcement.ts'
import type { Announcement } from './announcement.ts'
import type {
  Discovery,
  InstanceWatch,
  Instance,
  Instances,
  Registration,
  ServiceSummary,
  Source,
  SourcePorts,
} from './discovery.ts'
import { decodeDns, encodeDns } from './dns-message.ts'
import type { DnsMessage } from './dns-message.ts'
import { checkMdnsOptions } from './mdns-options.ts'
import type { MdnsOptions } from './mdns-options.ts'
import { MdnsResponder } from './mdns-responder.ts'
import { packetBytesMax, systemMulticast } from './multicast.ts'
import type { MulticastSocket, OpenMulticast } from './multicast.ts'
import { summaryOf } from './summary.ts'

const entriesMax = 1_000
/** The interval between queries doubles from the first of these to the second (RFC 6762, section 5.2). */
const queryIntervalMsMin = 1_000
const queryIntervalMsMax = 20_000
/** A responder that has just answered is silent for a second, so a service is missing only if the second query finds none. */
const answersMs = queryIntervalMsMin + 300

/**
 * Discovers and announces services in the local subnet. Any host that can send packets in the subnet can impersonate a
 * service. Throws `InvalidArgument`. A killed instance stays listed for up to 80 s. It is tested only on Linux.
 */
export function mdns(options: MdnsOptions = {}): Discovery {
  checkMdnsOptions(options)
  const open = options.socket ?? systemMulticast(options)
  return { open: (ports) => new MdnsSource(open, ports) }
}

interface Entry {
  readonly instance: Instance
  readonly endMs: number
}

class MdnsSource implements Source {
  private readonly openSocket: OpenMulticast
  private readonly ports: SourcePorts
  private opened: Promise<MulticastSocket> | undefined
  private readonly entries = new Map<string, Entry>()
  private readonly followed = new Set<MdnsWatch>()
  private readonly closing = new AbortController()
  private responder: MdnsResponder | undefined
  /** Resolves when instances have had time to respond to the first queries. Undefined while there are no queries. */
  private heard: Promise<void> | undefined
  private hasWarned = false

  constructor(openSocket: OpenMulticast, ports: SourcePorts) {
    this.openSocket = openSocket
    this.ports = ports
  }

  private socket(): Promise<MulticastSocket> {
    this.opened ??= this.openSocket((packet, isOwn) => this.take(packet, isOwn)).catch((error: unknown) => {
      this.opened = undefined
      throw error
    })
    return this.opened
  }

  follow(service: string, changed: () => void): InstanceWatch {
    const list = (): readonly Instance[] =>
      [...this.entries.values()].flatMap(({ instance }) => (instance.service === service ? [instance] : []))
    const ended = (): void => void this.followed.delete(following)
    const following = new MdnsWatch(service, { list, changed, ended }, this.listen())
    this.followed.add(following)
    return following
  }

  async services(): Promise<readonly ServiceSummary[]> {
    await this.listen()
    return summaryOf([...this.entries.values()].map(({ instance }) => instance))
  }

  /** Starts querying. Rejects if the socket can't be opened. */
  private listen(): Promise<void> {
    this.heard ??= this.begin().catch((error: unknown) => {
      this.heard = undefined
      throw error
    })
    return this.heard
  }

  private async begin(): Promise<void> {
    this.expireEntries()
    void this.queryWhileFollowed(await this.socket())
    await pause(this.ports.scheduler, answersMs, this.closing.signal)
  }

  private async queryWhileFollowed(socket: MulticastSocket): Promise<void> {
    const { signal } = this.closing
    const query = encodeDns({ id: 0, isResponse: false, questions: [{ name: serviceType, type: 'PTR' }], records: [] })
    for (let sent = 0; !signal.aborted; sent++) {
      const waitMs = backoffMs(queryIntervalMsMin, queryIntervalMsMax, sent)
      socket.send(query)
      await pause(this.ports.scheduler, waitMs, signal)
      this.expireEntries()
      if (waitMs === queryIntervalMsMax && this.followed.size === 0) break
    }
    this.heard = undefined
  }

  private take(packet: Uint8Array, isOwn: () => boolean): void {
    if (packet.length > packetBytesMax) return
    let message: DnsMessage
    try {
      message = decodeDns(packet)
    } catch (error) {
      if (!this.hasWarned) this.ports.logger.warn({ reason: messageOf(error) }, 'a packet of the subnet is ignored')
      this.hasWarned = true
      return
    }
    if (message.isResponse) this.applyAnnouncements(announcementsIn(message, this.ports.namespace, isOwn))
    else this.responder?.answer(message, isOwn)
  }

  private applyAnnouncements(all: readonly Announcement[]): void {
    const changed = new Set<string>()
    const endMs = this.ports.clock.monotonicMs()
    for (const { label, instance, ttlMs } of all) {
      const known = this.entries.get(label)?.instance
      if (instance === undefined) this.entries.delete(label)
      else if (known !== undefined || this.entries.size < entriesMax) {
        this.entries.set(label, { instance: isEqual(known, instance) ? known : instance, endMs: endMs + ttlMs })
      }
      if (isEqual(known, instance)) continue
      for (const one of [known, instance]) if (one !== undefined) changed.add(one.service)
    }
    this.notify(changed)
  }

  private expireEntries(): void {
    const nowMs = this.ports.clock.monotonicMs()
    const changed = new Set<string>()
    for (const [label, { instance, endMs }] of this.entries) {
      if (endMs > nowMs) continue
      this.entries.delete(label)
      changed.add(instance.service)
    }
    this.notify(changed)
  }

  private notify(services: ReadonlySet<string>): void {
    if (services.size > 0) for (const one of this.followed) if (services.has(one.service)) one.update()
  }

  async register(instances: readonly Instance[]): Promise<Registration> {
    const socket = await this.socket()
    this.responder ??= new MdnsResponder(socket, this.ports)
    const withdraw = this.responder.add(this.closing.signal.aborted ? [] : instances)
    return { close: async () => withdraw() }
  }

  async close(): Promise<void> {
    for (const one of this.followed) one.close()
    this.closing.abort()
    this.responder?.withdraw()
    await this.opened?.then(
      (socket) => socket.close(),
      () => undefined,
    )
  }
}

function isEqual(one: Instance | undefined, other: Instance | undefined): one is Instance {
  return one !== undefined && JSON.stringify(one) === JSON.stringify(other)
}

interface SubnetPorts {
  readonly list: () => readonly Instance[]
  readonly changed: () => void
  readonly ended: () => void
}

/** A watch on the announced instances of one service. */
class MdnsWatch implements InstanceWatch {
  readonly service: string
  readonly first: Promise<void>
  private readonly ports: SubnetPorts
  private isKnown = false
  private known: () => void = () => undefined

  constructor(service: string, ports: SubnetPorts, heard: Promise<void>) {
    this.service = service
    this.ports = ports
    this.first = new Promise((resolve, reject) => {
      this.known = resolve
      heard.then(() => this.update(), reject)
    })
    if (ports.list().length > 0) this.update()
  }

  get now(): Instances | undefined {
    return this.isKnown ? { instances: this.ports.list(), revision: 0, state: 'live', ageMs: 0 } : undefined
  }

  /** Called when the list has changed, or the wait for the first responses has ended. */
  update(): void {
    const isFirst = !this.isKnown
    this.isKnown = true
    if (isFirst) this.known()
    else this.ports.changed()
  }

  close(): void {
    this.ports.ended()
  }
}
