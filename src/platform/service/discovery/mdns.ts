/**
 * Service discovery within a subnet, through multicast DNS (RFC 6762) or the same packets sent as broadcasts. It is
 * meant for development and for networks without a cluster.
 *
 * Callers query periodically. Servers respond, and announce themselves when they start and stop. Packets are not
 * authenticated, so packet size, number of entries and response rate are all limited.
 */
import { below, messageOf } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import { announcementOf, announcementsIn, serviceType } from './announcement.ts'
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
import { decodeDns, encodeDns, isSameName } from './dns-message.ts'
import type { DnsMessage } from './dns-message.ts'
import { checkMdnsOptions } from './mdns-options.ts'
import type { MdnsOptions } from './mdns-options.ts'
import { systemMulticast } from './multicast.ts'
import type { MulticastSocket, OpenMulticast } from './multicast.ts'
import { summaryOf } from './summary.ts'

/** The largest packet that is sent in a subnet (RFC 6762, section 17). */
const packetBytesMax = 9_000
const entriesMax = 1_000
const queryIntervalMs = 20_000
/** Answers to a question come within this time. */
const answersMs = 500
/** Answers are spread, so that many apps do not all answer at once. */
const answerMsMin = 20
const answerMsMax = 120
/** The minimum interval between responses. */
const answerPauseMs = 1_000

/**
 * Discovers and announces services in the local subnet. Any host that can send packets in the subnet can impersonate a
 * service. Throws `InvalidArgument`.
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

interface Offer {
  readonly label: string
  readonly instance: Instance
}

class MdnsSource implements Source {
  private readonly openSocket: OpenMulticast
  private readonly ports: SourcePorts
  private opened: Promise<MulticastSocket> | undefined
  private readonly entries = new Map<string, Entry>()
  private readonly followed = new Set<MdnsWatch>()
  private readonly offers = new Set<Offer>()
  private readonly timers = new Set<Timer>()
  /** Resolves when instances have had time to respond to the first query. */
  private heard: Promise<void> | undefined
  private isAnswering = false
  private labels = 0
  private hasWarned = false

  constructor(openSocket: OpenMulticast, ports: SourcePorts) {
    this.openSocket = openSocket
    this.ports = ports
  }

  private socket(): Promise<MulticastSocket> {
    this.opened ??= this.openSocket((packet, isOwn) => this.take(packet, isOwn))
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
      this.opened = undefined
      throw error
    })
    return this.heard
  }

  private async begin(): Promise<void> {
    await this.query()
    await this.pause(answersMs)
    // The first question may have been lost.
    void this.query()
    this.scheduleQuery()
  }

  private scheduleQuery(): void {
    this.after(queryIntervalMs, () => {
      this.expireEntries()
      if (this.followed.size > 0) void this.query()
      this.scheduleQuery()
    })
  }

  private async query(): Promise<void> {
    const questions = [{ name: serviceType, type: 'PTR' as const }]
    const socket = await this.socket()
    socket.send(encodeDns({ id: 0, isResponse: false, questions, records: [] }))
  }

  private after(delayMs: number, run: () => void): void {
    const timer = this.ports.scheduler.after(delayMs, () => {
      this.timers.delete(timer)
      run()
    })
    this.timers.add(timer)
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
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
    else if (message.questions.some(isForUs)) this.answer()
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

  /** Schedules one response that covers all queries until it is sent, and then ignores queries for a while. */
  private answer(): void {
    if (this.isAnswering || this.offers.size === 0) return
    this.isAnswering = true
    this.after(answerMsMin + below(this.ports.random, answerMsMax - answerMsMin), () => {
      void this.announce(this.offers)
      this.after(answerPauseMs, () => (this.isAnswering = false))
    })
  }

  private async announce(offers: Iterable<Offer>, ttlSeconds?: number): Promise<void> {
    const packets = [...offers].map((offer) => this.packetOf(offer, ttlSeconds))
    const socket = await this.socket()
    for (const packet of packets) socket.send(packet)
  }

  private packetOf({ instance, label }: Offer, ttlSeconds?: number): Uint8Array {
    const records = announcementOf(instance, this.ports.namespace, label, ttlSeconds)
    return encodeDns({ id: 0, isResponse: true, questions: [], records })
  }

  async register(instances: readonly Instance[]): Promise<Registration> {
    // Other machines can't connect to a Unix socket.
    const reachable = instances.filter(({ address }) => !address.startsWith('unix:'))
    const offers = reachable.map((instance) => ({
      instance,
      label: `${instance.id.replaceAll('.', '_')}-${this.labels++}`,
    }))
    await this.announce(offers)
    for (const offer of offers) this.offers.add(offer)
    this.after(answerPauseMs, () => void this.announce(offers.filter((offer) => this.offers.has(offer))))
    return { close: () => this.leave(offers) }
  }

  /** Sends goodbye packets. */
  private async leave(offers: readonly Offer[]): Promise<void> {
    const present = offers.filter((offer) => this.offers.delete(offer))
    await this.announce(present, 0)
  }

  async close(): Promise<void> {
    for (const one of this.followed) one.close()
    if (this.opened === undefined) return
    await this.leave([...this.offers]).catch(() => undefined)
    for (const timer of this.timers) timer.cancel()
    await this.opened.then(
      (socket) => socket.close(),
      () => undefined,
    )
  }
}

function isForUs({ name, type }: DnsMessage['questions'][number]): boolean {
  return (type === 'PTR' || type === 'ANY') && isSameName(name, serviceType)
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
