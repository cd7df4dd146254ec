/**
 * Keeps a replica away from those of other environments, which may run on copies of its cluster's disks. Every greeting,
 * request to join and link passes through here. ADR 0077 has the rule, and links to the argument for its safety.
 */
import {
  Fields,
  NitroError,
  capabilities,
  emptyBytes,
  hex,
  isNitroError,
  messageOf,
  utf8,
} from '../../../base/index.ts'
import { formatAddress } from '../../../net/index.ts'
import type { Hello, OtherEnd } from '../../../net/index.ts'
import { tooOld } from '../../wire/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import type { PeerAddress } from '../members/links.ts'
import { membersMax } from '../ports/discovery-options.ts'
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { decodeGreeting, encodeGreeting } from './greeting.ts'
import type { Greeting } from './greeting.ts'
import { decodeReach, overlaps } from './overlap.ts'
import type { Reach } from './overlap.ts'
import { withoutDiscover } from './secret-calls.ts'
import type { SecretCalls } from './secret-calls.ts'

export interface EnvironmentOptions {
  readonly ports: Pick<ReplicaPorts, 'clock' | 'crypto'>
  readonly discovery: DiscoveryOptions
  readonly calls: SecretCalls
  readonly self: () => Greeting
  /** The list, or the last answer of DNS. */
  readonly resolved: () => readonly string[]
}

/** A process that is forgotten is recognized again at the next contact. */
const processesMax = 16 * membersMax
/** Longer than the time between two dials or probes of a member. */
const refusalMs = 10_000
const unrelated = 'it has another discover, which leads to other replicas'

export class Environment {
  private readonly options: EnvironmentOptions
  private readonly setting: string
  /** The start ids of the processes of this environment. */
  private readonly recognized = new Set<string>()
  /** What each address of `discover` adds to {@link Reach.found}. */
  private readonly found = new Map<string, readonly string[]>()
  /** The names of the members without `discover` that have sent this replica a hello. */
  private readonly manualMembers = new Set<string>()
  private readonly inquiries = new Map<string, Promise<boolean>>()
  private refusal = { message: '', atMs: -Infinity }

  constructor(options: EnvironmentOptions) {
    this.options = options
    const { dns, list } = options.discovery
    this.setting = this.digestOf(dns === undefined ? list : [`dns:${formatAddress(dns.host, dns.port)}`])
  }

  /** Why a member has lately been refused, and what to do about it; empty if none has. */
  get advice(): string {
    return this.options.ports.clock.monotonicMs() - this.refusal.atMs < refusalMs ? this.refusal.message : ''
  }

  /** Adds to a greeting what another replica needs to recognize this one. */
  describe(greeting: CallParams): CallParams {
    // Release 0.5.0 refuses a greeting without `older`.
    return { ...greeting, environment: { ...this.reach(), older: [] } }
  }

  /** Sends a greeting, after an inquiry if the process at the address is unknown. Throws `WrongCluster` for a stranger. */
  async greet(address: string, greeting: CallParams): Promise<CallValue> {
    let isKnown = false
    const answer = await this.options.calls.call(address, 'greet', ({ startId }) => {
      isKnown = this.has(startId)
      return isKnown ? this.describe(greeting) : this.inquiry()
    })
    if (!this.recognize(answer, address)) throw strangerError()
    return isKnown ? answer : this.greet(address, greeting)
  }

  /**
   * Resolves if a member may be sent a hello. Throws only `WrongCluster` and `Unavailable`,
   * because the refusal of an inquiry is not signed.
   */
  async approve({ name, address }: PeerAddress): Promise<void> {
    let why = unrelated
    try {
      if (await this.inquire(address)) return
    } catch (error) {
      why = messageOf(error)
      const isManual = why === withoutDiscover
      if (isManual && (this.manualMembers.has(name) || this.options.resolved().includes(address))) return
      if (!isNitroError(error, 'PermissionDenied')) throw new NitroError('Unavailable', why)
    }
    const message =
      `${address}, the last address of ${name}, is outside this replica's environment: ${why}. If this data directory is ` +
      'a copy, give it a cluster of its own: stop the copies, run "nitrostate member recover COPY --data-dir NEW", and start ' +
      'one replica on NEW and the others on empty directories. Otherwise give both a joinSecret in common, and a discover that names both'
    this.refusal = { message, atMs: this.options.ports.clock.monotonicMs() }
    throw new NitroError('WrongCluster', message)
  }

  /** Whether a member may be linked. One without `discover` must be at its known address, or announce a move. */
  accepts({ hello, hasDialed }: OtherEnd, expected: string | undefined): boolean {
    if (hasDiscover(hello)) return this.has(hello.startId)
    remember(this.manualMembers, hello.name, membersMax)
    // Of a name that the table lacks, the handshake finds out whether it is new or was removed.
    const isInPlace = expected === undefined || expected === hello.address
    const hasMoved = hello.capabilities?.includes(capabilities.announcesAddress) === true
    if (!hasDialed || hasMoved || isInPlace) this.reached(hello)
    return this.has(hello.startId)
  }

  /** Takes the hello of a member that is where this replica dials it, whatever address it advertises. */
  reached(hello: Hello): void {
    if (!hasDiscover(hello)) remember(this.recognized, hex(hello.startId), processesMax)
  }

  has(startId: Uint8Array): boolean {
    const isKnown = this.recognized.has(hex(startId))
    if (isKnown) remember(this.recognized, hex(startId), processesMax)
    return isKnown
  }

  /**
   * Whether a greeting or an inquiry comes from this environment. An answer has the `address` that gave it. Throws
   * `UnsupportedVersion` if the sender is too old to name its environment.
   */
  recognize(value: unknown, address?: string): boolean {
    const greeting = decodeGreeting(value)
    const fields = new Fields(value, 'a greeting')
    if (!fields.has('environment')) throw tooOld(greeting.name)
    const theirs = decodeReach(fields.within('environment'))
    if (address !== undefined) this.noteAnswer(address, greeting, theirs.setting)
    else if (theirs.setting === this.setting) this.found.delete(greeting.address)
    if (overlaps(this.reach(), theirs)) remember(this.recognized, hex(greeting.startId), processesMax)
    return this.has(greeting.startId)
  }

  /** The two links to a member are dialed together, and share one inquiry. */
  private inquire(address: string): Promise<boolean> {
    const pending =
      this.inquiries.get(address) ??
      this.options.calls
        .call(address, 'greet', this.inquiry())
        .then((answer) => this.recognize(answer, address))
        .finally(() => this.inquiries.delete(address))
    this.inquiries.set(address, pending)
    return pending
  }

  /** A greeting without the three fields that its receiver acts on. */
  private inquiry(): CallParams {
    const blank = { incarnation: new Uint8Array(16), address: '', table: emptyBytes }
    return this.describe({ ...encodeGreeting({ ...this.options.self(), ...blank }), isInquiry: true })
  }

  private noteAnswer(address: string, greeting: Greeting, setting: string): void {
    const { list } = this.options.discovery
    const isBeyondDoubt = list.length === 1 || (list.length > 1 && greeting.address === address)
    if (setting === this.setting) this.found.delete(address)
    else this.found.set(address, isBeyondDoubt ? [setting, setting] : [setting])
  }

  private reach(): Reach {
    const resolved = this.options.resolved()
    for (const address of this.found.keys()) if (!resolved.includes(address)) this.found.delete(address)
    return { setting: this.setting, found: [...this.found.values()].flat() }
  }

  private digestOf(entries: readonly string[]): string {
    return hex(this.options.ports.crypto.sha256(utf8(entries.toSorted().join(' '))).subarray(0, 12))
  }
}

/** The refusal of a call from another environment. */
export function strangerError(): NitroError {
  return new NitroError('WrongCluster', unrelated)
}

export function hasDiscover(hello: Hello): boolean {
  return hello.capabilities?.includes(capabilities.discovery) === true
}

/** Adds an item to a set of limited size, which drops the one that was added least recently. */
function remember(set: Set<string>, item: string, sizeMax: number): void {
  set.delete(item)
  set.add(item)
  const [oldest = item] = set
  if (set.size > sizeMax) set.delete(oldest)
}
