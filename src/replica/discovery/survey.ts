/** Finds the other replicas: resolves `discover`, greets the addresses, and learns this replica's own address on the way. */
import { Fields, equalBytes, hex, messageOf } from '../../../base/index.ts'
import { formatAddress, isLoopback, isWildcard, parseAddress } from '../../../net/index.ts'
import { atMost } from '../../waiting/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import { membersMax } from '../ports/discovery-options.ts'
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { decodeGreeting, encodeGreeting } from './greeting.ts'
import type { Greeting } from './greeting.ts'

/** The result of greeting every discovered address once. */
export interface Survey {
  readonly self: Greeting
  /** The greetings by the address that gave them. One replica, also this one, may answer at several addresses. */
  readonly answers: ReadonlyMap<string, Greeting>
  /** Why the picture is incomplete: a sentence for each address that gave no greeting, or for a failed look-up. */
  readonly failures: readonly string[]
}

export interface SurveyorOptions {
  readonly ports: ReplicaPorts
  readonly discovery: DiscoveryOptions
  /** The advertised address, or else the bound one, which may be a wildcard. */
  readonly address: string
  /** Sends a greeting, and returns the answer. */
  readonly exchange: (address: string, greeting: CallParams) => Promise<CallValue>
  readonly stopping: AbortSignal
  readonly self: () => Greeting
  /** Gets each greeting of another replica as it arrives. */
  readonly heard: (greeting: Greeting) => void
}

const lookUpMs = 5_000
/** How long a replica that has greeted this one counts as discovered. It is longer than a survey with silent addresses. */
const callerMs = 10_000
const addressesMax = 4 * membersMax
/** For how long a listed address that gives no greeting may yet lead to this replica. The record of a name may be stale. */
const silenceMsMax = { ip: 5_000, name: 60_000 }
const ipAddress = /^(?:\[|[\d.]+:)/

export class Surveyor {
  /** Where others reach this replica; empty while that is unknown. */
  address: string
  /** Whether one of the addresses of `discover` leads to this replica; undefined while that is unknown. */
  isDiscoverable: boolean | undefined
  private readonly options: SurveyorOptions
  private readonly isWildcard: boolean
  /** The list, or the last answer of DNS. */
  resolved: readonly string[]
  /** When each address last greeted this replica. */
  private readonly callers = new Map<string, number>()
  private firstSurveyMs: number | undefined

  constructor(options: SurveyorOptions) {
    this.options = options
    this.isWildcard = isWildcard(parseAddress(options.address).host)
    this.address = this.isWildcard ? '' : options.address
    this.resolved = options.discovery.list
    if (this.resolved.includes(this.address)) this.isDiscoverable = true
  }

  /** The addresses that this replica knows at first hand. Referrals are not passed on, or a dead one would circulate for ever. */
  get discovered(): readonly string[] {
    return [...new Set([...this.resolved, ...this.recentCallers()])]
  }

  /** The addresses of the replicas that have lately greeted this one, and so can reach it. */
  recentCallers(): readonly string[] {
    const nowMs = this.options.ports.clock.monotonicMs()
    for (const [address, atMs] of this.callers) if (nowMs - atMs > callerMs) this.callers.delete(address)
    return [...this.callers.keys()]
  }

  /** Counts a caller as discovered. With a list, an unlisted replica matters only if it has data. */
  greetedBy({ address, clusterId, hasOldFiles, seed }: Greeting): void {
    const { discovery, ports } = this.options
    const matters = discovery.dns !== undefined || clusterId !== '' || hasOldFiles || seed !== ''
    if (address !== '' && matters) this.callers.set(address, ports.clock.monotonicMs())
  }

  /**
   * Greets all discovered addresses but the `known` ones, and those that they refer to. The `optional` addresses are greeted
   * too, but their silence is no failure.
   */
  async survey(known: readonly string[] = [], optional: readonly string[] = []): Promise<Survey> {
    const answers = new Map<string, Greeting>()
    const failures = await this.resolve()
    const asked = new Set(known)
    const visit = async (address: string): Promise<void> => {
      if (asked.has(address)) return
      if (asked.size >= addressesMax) return void failures.push(`more than ${addressesMax} addresses were discovered`)
      asked.add(address)
      try {
        const greeting = await this.greet(address)
        answers.set(address, greeting)
        await Promise.all(greeting.referrals.map(visit))
      } catch (error) {
        failures.push(`${address} (${messageOf(error)})`)
      }
    }
    const attempt = async (address: string): Promise<void> => {
      const greeting = asked.has(address) ? undefined : await this.greet(address).catch(() => undefined)
      if (greeting !== undefined) answers.set(address, greeting)
    }
    await Promise.all([...this.discovered.map(visit), ...optional.map(attempt)])
    this.noteSilence(this.resolved.filter((address) => !answers.has(address) && !known.includes(address)))
    return { self: this.options.self(), answers, failures: [...new Set(failures)].toSorted() }
  }

  /** The leader waits for a replica that may be listed to take a missing vote, so a dead replica must not leave that open for ever. */
  private noteSilence(silent: readonly string[]): void {
    const nowMs = this.options.ports.clock.monotonicMs()
    const silentMs = nowMs - (this.firstSurveyMs ??= nowMs)
    if (silent.every((address) => silentMs >= silenceMsMax[ipAddress.test(address) ? 'ip' : 'name']))
      this.isDiscoverable ??= false
  }

  /** Exchanges greetings with one address. */
  private async greet(address: string): Promise<Greeting> {
    const { exchange, heard, self } = this.options
    if (address !== this.address) {
      const own = self()
      const answer = await exchange(address, encodeGreeting(own))
      const greeting = decodeGreeting(answer)
      if (!equalBytes(greeting.startId, own.startId)) {
        this.seenAt(new Fields(answer, 'a greeting').text('caller'), address)
        heard(greeting)
        return greeting
      }
    }
    if (this.isDiscoverable !== true && this.resolved.includes(address)) {
      this.isDiscoverable = true
      if (this.isWildcard) this.address = address
    }
    return self()
  }

  /** Until `discover` leads here, this replica advertises the host from which a peer sees it calling. */
  private seenAt(caller: string, callee: string): void {
    if (this.address !== '') return
    const host = hostOfCaller(caller)
    // A proxy beside the peer, as in a service mesh, calls it from loopback.
    if (host === undefined || (isLoopback(host) && !isLoopback(parseAddress(callee).host))) return
    this.address = formatAddress(host, parseAddress(this.options.address).port)
  }

  /** Looks the name up again, and returns the failure, if any. */
  private async resolve(): Promise<string[]> {
    const { address, discovery, ports } = this.options
    const { dns } = discovery
    if (dns === undefined) return []
    let hosts: readonly string[] = []
    let failure = `no answer within ${lookUpMs} ms`
    const lookUp = async (): Promise<void> => {
      try {
        hosts = (await ports.resolve?.(dns.host)) ?? []
        failure = hosts.length === 0 ? 'it has no address' : 'it has only IPv6 addresses, so listen on [::]'
      } catch (error) {
        failure = messageOf(error)
      }
    }
    await atMost(ports.scheduler, lookUpMs, lookUp(), this.options.stopping)
    // Identical replicas listen alike, so with IPv4 the other half of a dual-stack name would never answer.
    const usable = /^[\d.]+:/.test(address) ? hosts.filter((host) => !host.includes(':')) : hosts
    this.resolved = usable.map((host) => formatAddress(host, dns.port))
    return usable.length > 0 ? [] : [`the name ${dns.host}, which does not resolve (${failure})`]
  }
}

/** The host in the remote address of a connection. */
function hostOfCaller(caller: string): string | undefined {
  return /^\[?(?:::ffff:)?([\w.:-]+?)\]?:\d+$/.exec(caller)?.[1]
}

/** Whether a survey is incomplete, and only because some of these addresses gave no greeting. */
export function lacksOnly({ failures }: Survey, addresses: readonly string[]): boolean {
  return failures.length > 0 && failures.every((failure) => addresses.some((one) => failure.startsWith(`${one} (`)))
}

/** The replicas of a survey, this one included, each once and in the order of their incarnations. */
export function replicasOf({ self, answers }: Survey): readonly Greeting[] {
  const byProcess = new Map([...answers.values(), self].map((greeting) => [hex(greeting.startId), greeting]))
  return [...byProcess.values()].toSorted((a, b) => (hex(a.incarnation) < hex(b.incarnation) ? -1 : 1))
}
