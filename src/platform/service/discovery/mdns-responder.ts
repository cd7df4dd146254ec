/** Announces the instances of an app by mDNS, and answers queries for them. Sections are those of RFC 6762. */
import { NitroError, below } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import { isLoopback, parseAddress } from '../../../../net/index.ts'
import { announcementOf, typeRecord } from './announcement.ts'
import type { Instance, SourcePorts } from './discovery.ts'
import { encodeDns, isSameName } from './dns-message.ts'
import type { DnsMessage, DnsRecord } from './dns-message.ts'
import { packetBytesMax } from './multicast.ts'
import type { MulticastSocket } from './multicast.ts'

/** Answers are spread, so that many apps do not all answer at once (section 6). */
const answerMsMin = 20
const answerMsMax = 120
/** The least time between two packets with the same records (section 6). */
const pauseMs = 1_000

/** The records of one instance, which are always sent together. */
interface Offer {
  readonly records: readonly DnsRecord[]
  readonly packet: Uint8Array
  /** Whether its address is valid only on this machine (section 6.2). */
  readonly isLocal: boolean
  sentMs: number
  next: Timer | undefined
}

export class MdnsResponder {
  private readonly socket: MulticastSocket
  private readonly ports: SourcePorts
  private readonly offers = new Set<Offer>()
  private labels = 0

  constructor(socket: MulticastSocket, ports: SourcePorts) {
    this.socket = socket
    this.ports = ports
  }

  /** Announces instances twice (section 8.3). Returns a function that withdraws them. Throws `InvalidArgument`. */
  add(instances: readonly Instance[]): () => void {
    // Other machines can't connect to a Unix socket.
    const offers = instances.filter(({ address }) => !address.startsWith('unix:')).map((one) => this.offerOf(one))
    for (const offer of offers) {
      this.offers.add(offer)
      this.send(offer)
      this.sendLater(offer, pauseMs)
    }
    return () => this.withdraw(offers)
  }

  private offerOf(instance: Instance): Offer {
    const label = `${instance.id.replaceAll('.', '_')}-${this.labels++}`
    const records = [...announcementOf(instance, this.ports.namespace, label), typeRecord]
    const packet = responseOf(records)
    if (packet.length > packetBytesMax) {
      const message = `the metadata of ${instance.service} does not fit into an mDNS packet of ${packetBytesMax} bytes`
      throw new NitroError('InvalidArgument', message)
    }
    return { records, packet, isLocal: isLoopback(parseAddress(instance.address).host), sentMs: 0, next: undefined }
  }

  /** A query during the pause is answered after it, because its sender may have started too late for the last answer. */
  answer(query: DnsMessage, isOwn: () => boolean): void {
    const delayMs = answerMsMin + below(this.ports.random, answerMsMax - answerMsMin)
    const nowMs = this.ports.clock.monotonicMs()
    for (const offer of this.offers) {
      if (offer.next !== undefined || !offer.records.some((record) => isWanted(record, query))) continue
      if (!offer.isLocal || isOwn()) this.sendLater(offer, Math.max(delayMs, offer.sentMs + pauseMs - nowMs))
    }
  }

  private sendLater(offer: Offer, delayMs: number): void {
    offer.next = this.ports.scheduler.after(delayMs, () => this.send(offer))
  }

  private send(offer: Offer): void {
    offer.next = undefined
    offer.sentMs = this.ports.clock.monotonicMs()
    this.socket.send(offer.packet, offer.isLocal)
  }

  /** Sends goodbye packets (section 10.1). They leave out the record of the type, which other apps share. */
  withdraw(offers: Iterable<Offer> = this.offers): void {
    for (const offer of offers) {
      if (!this.offers.delete(offer)) continue
      offer.next?.cancel()
      const own = offer.records.filter((record) => record !== typeRecord)
      this.socket.send(responseOf(own.map((record) => ({ ...record, ttlSeconds: 0 }))), offer.isLocal)
    }
  }
}

function responseOf(records: readonly DnsRecord[]): Uint8Array {
  return encodeDns({ id: 0, isResponse: true, questions: [], records })
}

function isWanted(record: DnsRecord, { questions, records: known }: DnsMessage): boolean {
  const isAsked = questions.some(
    ({ name, type }) => (type === record.type || type === 'ANY') && isSameName(name, record.name),
  )
  return isAsked && !known.some((one) => isFreshCopy(one, record))
}

/** Browsers list the pointers that they know, which need no answer until half of their time is over (section 7.1). */
function isFreshCopy(known: DnsRecord, record: DnsRecord): boolean {
  if (known.type !== 'PTR' || record.type !== 'PTR' || known.ttlSeconds < record.ttlSeconds / 2) return false
  return isSameName(known.name, record.name) && isSameName(known.target, record.target)
}
