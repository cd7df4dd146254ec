/** Connects the parts of discovery to a replica, and answers the calls of other replicas. */
import { NitroError, capabilities, emptyBytes, equalBytes, hex, messageOf } from '../../../base/index.ts'
import type { Hello, OtherEnd, Session } from '../../../net/index.ts'
import { atMost, pause } from '../../waiting/index.ts'
import { isTooOld } from '../../wire/index.ts'
import type { Call, CallValue } from '../../wire/index.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import type { MemberData } from '../data/member-data.ts'
import { readOrigin, writeOrigin } from '../data/origin.ts'
import type { Group } from '../group/group.ts'
import type { AddressBook } from '../members/address-book.ts'
import { decodeAdmission } from '../members/formation.ts'
import type { Handshakes } from '../members/handshakes.ts'
import type { OwnOffer } from '../members/offers.ts'
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import type { Member } from '../members/configuration.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { admit, originIn } from './admission.ts'
import { ConflictFile } from './conflict-file.ts'
import type { DiscoveryContext } from './context.ts'
import { isCopy } from './decisions.ts'
import { Entry } from './entry.ts'
import { Environment, hasDiscover, strangerError } from './environment.ts'
import { decodeGreeting, encodeGreeting } from './greeting.ts'
import type { Greeting } from './greeting.ts'
import { PeerSearch } from './peer-search.ts'
import { Restorer } from './restorer.ts'
import { SecretCalls } from './secret-calls.ts'
import { Surveyor } from './survey.ts'
import { Takeover } from './takeover.ts'

/** The replica, as discovery sees it. */
export interface DiscoveringReplica {
  readonly ports: ReplicaPorts
  readonly startId: Uint8Array
  readonly own: OwnOffer
  readonly dataDirectory: DataDirectory
  readonly handshakes: Handshakes
  readonly group: Group | undefined
}

/** A reason that has lasted this long is logged again, as a warning. */
const warnEveryMs = 30_000
/** How long silent addresses may delay the start of a member. */
const firstSurveyMs = 1_000

export class Discovery {
  readonly options: DiscoveryOptions
  readonly environment: Environment
  readonly conflictFile: ConflictFile
  /** Whom this replica waits for; empty if discovery knows of nobody. */
  waitingFor = ''
  private readonly replica: DiscoveringReplica
  private readonly fatal: (error: unknown) => void
  private readonly calls: SecretCalls
  private readonly context: DiscoveryContext
  private readonly startedAtMs: number
  private readonly restorer: Restorer | undefined
  private search: PeerSearch | undefined
  private seed = ''
  private mayBeCopy = false
  private loggedAtMs = 0
  private refusalLoggedAtMs = -Infinity
  private diskWork: Promise<unknown> = Promise.resolve()
  private readonly stopping = new AbortController()

  constructor(replica: DiscoveringReplica, options: DiscoveryOptions, fatal: (error: unknown) => void) {
    const { dataDirectory, ports, startId } = replica
    this.replica = replica
    this.options = options
    this.fatal = fatal
    this.startedAtMs = Math.max(0, Math.floor(ports.clock.wallMs()))
    this.calls = new SecretCalls(ports, startId, options.secrets, this.stopping.signal)
    this.environment = new Environment({
      ports,
      discovery: options,
      calls: this.calls,
      self: () => this.greeting(),
      resolved: () => this.context.surveyor.resolved,
    })
    this.context = {
      ports,
      options,
      dataDirectory,
      surveyor: new Surveyor({
        ports,
        discovery: options,
        address: dataDirectory.options.address,
        exchange: (address, greeting) => this.environment.greet(address, greeting),
        stopping: this.stopping.signal,
        self: () => this.greeting(),
        heard: (greeting) => this.heard(greeting),
      }),
      waitsFor: (why, needsOperator = false) =>
        this.waitsFor(why && [why, this.environment.advice].filter(Boolean).join('. '), needsOperator),
      onDisk: (work) => {
        this.mustRun()
        return (this.diskWork = work())
      },
      pause: async (ms) => {
        await pause(ports.scheduler, ms, this.stopping.signal)
        this.mustRun()
      },
    }
    this.conflictFile = new ConflictFile(this.context)
    this.restorer = options.archive && new Restorer(this.context, options.archive)
  }

  /** Where others reach this replica; empty while that is unknown. */
  address(): string {
    return this.context.surveyor.address
  }

  /** Whether a member is seen at its address in the member table. On a copied disk, that is at first the original's. */
  confirms({ id, address }: { readonly id: number; readonly address: string }): boolean {
    const { group } = this.replica
    return address === (id === group?.selfId ? this.address() : group?.peers.helloOf(id)?.address)
  }

  /** The address of a member for clients, which never leads to another environment. */
  shownAddress(member: Member): string {
    return this.search?.shownAddresses.of(member) ?? member.address
  }

  /** With a list, only listed replicas may vote. Undefined while it is unknown whether this one is listed. */
  mayVote(): boolean | undefined {
    return this.options.dns !== undefined || this.context.surveyor.isDiscoverable
  }

  /**
   * Joins or founds a cluster, or takes a single node over, which `openMember` then opens. `seed` is the digest of the backup in
   * the data directory, or empty.
   */
  enter(seed: string, openMember: () => Promise<MemberData>): Promise<MemberData> {
    const { dataDirectory, own, ports } = this.replica
    this.seed = seed
    this.waitingFor = `looking for replicas at ${this.options.dns?.host ?? this.options.list.join(', ')}`
    const { worker } = this.options
    const takeover = worker?.mayTakeOver === true ? new Takeover(this.context, worker, openMember) : undefined
    return new Entry(this.context, this.restorer, takeover, async (leader) => {
      const { name, incarnation, address, keys } = this.greeting()
      const request = { name, incarnation, address, keys, machine: own.machine, offer: own.bytes }
      const answer = await this.calls.call(leader, 'join', request)
      const admission = decodeAdmission(answer, name)
      const origin = originIn(answer)
      if (origin) await this.context.onDisk(() => writeOrigin(ports, dataDirectory.options.dataDir, origin))
      return admission
    }).run()
  }

  /** Call before a member takes part. If another process runs as the same member, this replica stops before it can vote. */
  async lookForOriginal(): Promise<void> {
    this.mayBeCopy = true
    await atMost(this.replica.ports.scheduler, firstSurveyMs, this.context.surveyor.survey(), this.stopping.signal)
    this.mayBeCopy = false
  }

  /** Call when the replica runs as a member. */
  follow(group: Group, addressBook: AddressBook): void {
    this.waitingFor = ''
    this.search = new PeerSearch(this.context, group, addressBook, this.conflictFile)
    this.search.run().catch(this.fatal)
  }

  /** Takes the address from the validated hello of a member that has dialed this one. */
  dialedBy(hello: Hello): void {
    // Without `discover`, a member behind a proxy may advertise an address at which it cannot be dialed.
    const listed = this.replica.handshakes.directory?.configuration.members.find(({ name }) => name === hello.name)
    const isDialable = hasDiscover(hello) || hello.capabilities?.includes(capabilities.announcesAddress) === true
    this.search?.located(isDialable ? hello : { ...hello, address: listed?.address ?? '' })
  }

  /** Whether the sender of a hello is not known to be of this environment. `expected` is its address in the member table. */
  isStranger(other: OtherEnd, expected: string | undefined): boolean {
    if (this.environment.accepts(other, expected)) return false
    // A member without `discover` sends no greetings. Only a dial shows whether it is the one at its address.
    if (!hasDiscover(other.hello)) {
      this.replica.ports.scheduler.endOfTurn(() => {
        if (!this.stopping.signal.aborted) this.search?.located({ ...other.hello, address: '' })
      })
    }
    return true
  }

  /** Returns the hello for a caller that claims to have the join secret, or the reason to refuse it. */
  answer(other: OtherEnd, remote: string): Hello | NitroError {
    const answer = this.calls.answer(other)
    if (answer instanceof NitroError) this.logRefusal(answer, remote)
    return answer
  }

  private logRefusal({ message }: NitroError, remote: string): void {
    const { clock, logger } = this.replica.ports
    if (clock.monotonicMs() - this.refusalLoggedAtMs < warnEveryMs) return
    this.refusalLoggedAtMs = clock.monotonicMs()
    logger.warn({ remote, reason: message }, 'refused a replica')
  }

  /** Takes over a session that {@link answer} has accepted. */
  serve(session: Session, remote: string): void {
    this.calls.serve(session, (call) =>
      this.handle(call, session.remote, remote).catch((error: unknown) => {
        if (error instanceof NitroError && isTooOld(error)) this.logRefusal(error, remote)
        throw error
      }),
    )
  }

  private async handle({ method, params }: Call, caller: Hello, remote: string): Promise<CallValue> {
    const { dataDirectory, group, handshakes, ports, startId } = this.replica
    this.mustRun()
    const isRecognized = method === 'greet' ? this.environment.recognize(params) : this.environment.has(caller.startId)
    const isInquiry = method === 'greet' && params['isInquiry'] === true
    if (!isRecognized && !isInquiry) throw strangerError()
    if (method === 'greet') {
      const theirs = decodeGreeting(params)
      if (!isInquiry && !equalBytes(theirs.startId, startId)) {
        // Two clusters that greeted each other back would stay paused after DNS has stopped leading from one to the other.
        if (this.search?.isRival(theirs) !== true) this.context.surveyor.greetedBy(theirs)
        this.heard(theirs)
      }
      return this.environment.describe({ ...encodeGreeting(this.greeting()), caller: remote })
    }
    if (method !== 'join') throw new NitroError('UnknownMethod', `there is no call ${method}`)
    if (group === undefined) throw new NitroError('NotLeader', 'it is no member')
    const admission = await admit(group, handshakes, params)
    // The only founder of a restored cluster may be lost before it has recorded the origin.
    const origin = await readOrigin(ports, dataDirectory.options.dataDir).catch(() => undefined)
    return { ...admission, ...(origin && { origin: { ...origin } }) }
  }

  private greeting(): Greeting {
    this.mustRun()
    const { dataDirectory, group, handshakes, own, startId } = this.replica
    const { name, incarnation, clusterId = emptyBytes, bootstrap = [] } = dataDirectory.identity
    const { archive, foundUntilMs, list } = this.options
    return {
      name,
      incarnation,
      address: this.address(),
      keys: dataDirectory.keys.pair.publicKeys,
      startId,
      startedAtMs: this.startedAtMs,
      clusterId: hex(clusterId),
      isLeader: group?.isLeader === true,
      hasLeader: group?.ordering.reachesLeader === true,
      givesWay: this.search?.givesWay === true,
      table: (this.mayBeCopy ? undefined : handshakes.directory?.encode()) ?? emptyBytes,
      // A cluster that was founded with `peers` may have a list without keys.
      founders: bootstrap.filter(({ keys }) => keys !== undefined),
      hasOldFiles: dataDirectory.oldFiles.exist,
      seed: this.seed || (this.restorer?.seed ?? ''),
      foundUntilMs,
      settings: [own.machine, ...list.toSorted(), ...(archive ? [archive.environment] : [])].join(' '),
      referrals: this.search?.leaderAddresses ?? this.context.surveyor.discovered,
    }
  }

  private heard(greeting: Greeting): void {
    this.mustRun()
    try {
      if (equalBytes(greeting.incarnation, this.replica.dataDirectory.identity.incarnation))
        this.mustBeOriginal(greeting)
      this.search?.heard(greeting)
    } catch (error) {
      if (error instanceof NitroError && ['Removed', 'IdentityLost'].includes(error.code)) this.fatal(error)
      throw error
    }
  }

  private mustBeOriginal(other: Greeting): void {
    if (!isCopy(this.greeting(), other)) return
    throw new NitroError(
      'IdentityLost',
      `this data directory is a copy of that of ${other.name}, which runs at ${other.address || 'another address'}; start this replica again, and it joins as a new member`,
    )
  }

  private waitsFor(waiting: string, needsOperator: boolean): void {
    this.mustRun()
    const { clock, logger } = this.replica.ports
    const isNew = waiting !== this.waitingFor
    this.waitingFor = waiting
    if (waiting === '' || (!isNew && clock.monotonicMs() - this.loggedAtMs < warnEveryMs)) return
    this.loggedAtMs = clock.monotonicMs()
    logger[isNew && !needsOperator ? 'info' : 'warn']({ reason: waiting }, 'waiting for other replicas')
  }

  private mustRun(): void {
    if (this.stopping.signal.aborted) throw new NitroError('Closed', 'the replica is stopping')
  }

  /** Ends discovery's work on the data directory, and marks it if a start as a new member cures `reason`. */
  async stop(reason: NitroError | undefined): Promise<void> {
    this.stopping.abort()
    await this.restorer?.stop()
    await this.diskWork.catch(() => undefined)
    await this.conflictFile.idle()
    const { dataDirectory, ports } = this.replica
    await dataDirectory.oldFiles.markAfter(reason).catch((error: unknown) => {
      ports.logger.error({ reason: messageOf(error) }, 'could not mark the data directory for a new start')
    })
  }
}
