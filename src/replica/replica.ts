/**
 * The lifecycle of a replica, which is one cluster member with its data directory and identity.
 *
 * The replica opens the directory, reads or creates its identity, and gets a configuration: by founding a cluster, by
 * joining one, or from disk. It then runs as a `Group` until it is closed or hits a fatal error. Peer links exist from
 * the start; commands and reads fail with `NotBootstrapped` until there is a group.
 */
import { NitroError, asNitroError, faultyOf, isNitroError, messageOf, stackOf } from '../../base/index.ts'
import { signedBatchesFlag } from '../../execution/index.ts'
import type { Caller } from '../../execution/index.ts'
import type { OtherEnd, Session } from '../../net/index.ts'
import type { Consistency } from '../api/index.ts'
import { nodeKeys, nodeSecrets } from '../disk/index.ts'
import { frameKinds } from '../wire/index.ts'
import type { CommandOwner } from '../wire/index.ts'
import { decodeFacts, encodeFacts } from './members/bootstrap.ts'
import type { Ordering } from './commands/ordering.ts'
import type { LoadModules } from './modules/member-modules.ts'
import { ChangeSignal } from './ports/change-signal.ts'
import { memberByName } from './members/configuration.ts'
import { PeerBans } from './members/peer-bans.ts'
import { AddressBook } from './members/address-book.ts'
import { Bootstrap, askToJoin } from './members/formation.ts'
import { AlarmFile } from './divergence/alarm-file.ts'
import { Group } from './group/group.ts'
import { storeLogTime } from './group/store-log-time.ts'
import type { MemberData } from './data/member-data.ts'
import { ReportFile } from './interruptions/report-file.ts'
import { Handshakes } from './members/handshakes.ts'
import type { LinkProofs } from './members/handshakes.ts'
import { KeyProofs } from './members/key-proofs.ts'
import { Links } from './members/links.ts'
import { MoveFile } from './members/move-file.ts'
import { Moves } from './members/moves.ts'
import { OwnOffer } from './members/offers.ts'
import { Refusals } from './members/refusals.ts'
import { fingerprintOf } from '../proofs/index.ts'
import type { RaftOptions } from './raft/raft-ordering.ts'
import { resolveOptions } from './ports/options.ts'
import type { ReplicaOptions, ReplicaSettings } from './ports/options.ts'
import type { LinkEvents, PeerChannel } from './members/links.ts'
import type { ReplicaPorts } from './ports/ports.ts'
import { voteLogLocation } from './data/vote-log-files.ts'
import { DataDirectory } from './data/data-directory.ts'
import { lostWritesName } from './data/member-files.ts'
import { OldFiles } from './data/old-files.ts'
import { commandPasses, queryPasses } from './upgrade/passing-requests.ts'
import { Discovery } from './discovery/discovery.ts'

type SimplexCode = typeof import('./simplex/index.ts')

/**
 * Replacements for the `import()` calls of a replica. An import takes real time, so a node under virtual time is given code that has been
 * loaded already, as the nodes of `nitrostate/testing` are.
 */
export interface CodeLoaders {
  /** Loads the BFT code when a member of a BFT cluster is opened. */
  readonly loadSimplex?: (() => Promise<SimplexCode>) | undefined
  /** Loads the code that validates and runs WebAssembly, when the member encounters its first module. */
  readonly loadModules?: LoadModules | undefined
}

const startIdBytes = 16

export class Replica {
  readonly options: ReplicaOptions
  readonly ports: ReplicaPorts & CodeLoaders
  /** Random for each process start; links and read ids are bound to it. */
  readonly startId: Uint8Array
  /** The programs and flags that this node supports. */
  readonly own: OwnOffer
  readonly dataDirectory: DataDirectory
  readonly links: Links
  readonly handshakes: Handshakes
  /** Undefined without the option `discover`. */
  readonly discovery: Discovery | undefined
  /** Settles when the replica ends: with undefined after `close`, otherwise with the reason why the replica could not go on. */
  readonly stopped: Promise<NitroError | undefined>
  group: Group | undefined
  readonly startedMs: number
  /** Loaded only in a BFT cluster. */
  private readonly simplex: SimplexCode | undefined
  private settle!: (error: NitroError | undefined) => void
  private ending: Promise<void> | undefined
  private beganWithState = false
  private hasLostWrites = false
  private readonly signal = new ChangeSignal()
  private readonly refusals: Refusals
  private readonly alarmFile: AlarmFile
  private readonly moveFile: MoveFile
  /** Set while this node is a member without `discover`. */
  private moves: Moves | undefined
  private reports: ReportFile | undefined

  /**
   * Opens the data directory and begins to form, join or run. Throws `InvalidArgument`, `IdentityLost`, `LogDamaged`,
   * `DirectoryUnusable`, `DirectoryLocked`, `DiskFull`. A damaged state is no error: it is fetched from a peer. With
   * `discover`, a damaged log or identity is none either: the replica becomes a new member.
   */
  static open(settings: ReplicaSettings, ports: ReplicaPorts & CodeLoaders): Promise<Replica> {
    const opening = Replica.openOnce(settings, ports)
    if (settings.discovery === undefined) return opening
    return opening.catch(async (error: unknown) => {
      if (!(await new OldFiles(ports, settings.dataDir).markAfter(error))) throw error
      return Replica.openOnce(settings, ports)
    })
  }

  private static async openOnce(settings: ReplicaSettings, ports: ReplicaPorts & CodeLoaders): Promise<Replica> {
    const options = resolveOptions(settings)
    const { loadSimplex = () => import('./simplex/index.ts') } = ports
    const simplex = options.consensus === 'bft' ? await loadSimplex() : undefined
    const dataDirectory = await DataDirectory.open(options, ports)
    const replica = new Replica(dataDirectory.options, { ...ports, ...dataDirectory.ports }, dataDirectory, simplex)
    try {
      await replica.begin()
      dataDirectory.space.start()
    } catch (error) {
      await replica.close()
      throw error
    }
    return replica
  }

  private constructor(
    options: ReplicaOptions,
    ports: ReplicaPorts & CodeLoaders,
    dataDirectory: DataDirectory,
    simplex: SimplexCode | undefined,
  ) {
    this.options = options
    this.simplex = simplex
    this.ports = ports
    this.dataDirectory = dataDirectory
    this.startId = ports.random.bytes(startIdBytes)
    this.own = new OwnOffer(options)
    this.startedMs = ports.clock.monotonicMs()
    this.stopped = new Promise((resolve) => (this.settle = resolve))
    const { smallFiles } = dataDirectory
    this.alarmFile = new AlarmFile(smallFiles.divergence, ports.logger)
    this.moveFile = new MoveFile(smallFiles.moves, ports.logger)
    this.refusals = new Refusals(ports.logger)
    const signing: Pick<LinkProofs, 'sign' | 'verify'> = {
      sign: (message) => dataDirectory.keys.pair.sign(message),
      verify: (keys, message, signature) => (ports.keys ?? nodeKeys).verify(keys, message, signature),
    }
    const knowsFlags = (): boolean =>
      this.group?.machine !== undefined && (this.beganWithState || this.group.catchUp.wasDone)
    const keyProofs = options.flags?.includes(signedBatchesFlag)
      ? new KeyProofs({ ports, knowsFlags, ...signing })
      : undefined
    this.handshakes = new Handshakes({
      keyProofs,
      bans: new PeerBans(ports),
      settings: options,
      startId: this.startId,
      own: this.own,
      identity: () => dataDirectory.identity,
      address: () => this.address,
      keys: () => this.publicKeys(),
      proofs: {
        ...signing,
        founding: (message) =>
          options.foundingSecret && (ports.secrets ?? nodeSecrets).mac(options.foundingSecret, message),
        mustEncrypt: () => ports.mustEncrypt?.() === true,
      },
      active: () => this.group?.machine?.activation.active,
      tableHeard: () => {
        // Links are changed after this handshake, not in the middle of it.
        ports.scheduler.endOfTurn(() => {
          if (this.ending !== undefined) return
          this.moves?.review()
          this.group?.peers.relink()
        })
      },
      announcesAddress: () => this.moves?.announcesAddress === true,
      isStranger: (other, expected) => this.discovery?.isStranger(other, expected) === true,
      linkedAs: (name) => this.links.helloOf(name),
      foundTooOld: (name) => this.links.foundTooOld(name),
      logger: ports.logger,
    })
    this.discovery = options.discovery && new Discovery(this, options.discovery, (error) => this.fatal(error))
    const environment = this.discovery?.environment
    const events: LinkEvents = {
      approve: environment && ((peer) => environment.approve(peer)),
      probed: (other) => {
        if (this.handshakes.checkRelease(other) === undefined) environment?.reached(other.hello)
      },
      hello: (channel, security, peer) => this.handshakes.helloTo(peer, channel, security),
      checkPeer: (other) => this.handshakes.checkPeer(other),
      isAuthenticRefusal: (refusal, security, peer) => this.handshakes.isAuthenticRefusal(refusal, security, peer),
      changed: (name, up) => {
        if (up) this.refusals.end(name)
        if (up) this.linkedTo(name)
        if (!up) this.handshakes.bootstrap?.forget(name)
        else if (this.handshakes.bootstrap !== undefined) this.broadcastFacts()
        // This node may have formed the cluster before the links to a founder were up, which has then missed its facts.
        else if (this.links.helloOf(name)?.clusterId.length === 0) this.broadcastFacts()
        this.group?.linkChanged(name, up)
      },
      message: (name, channel, kind, payload) => this.message(name, channel, kind, payload),
      heartbeat: (name) => this.group?.heartbeat(name),
      drained: (name, channel) => this.group?.drained(name, channel),
      refused: (name, error) => this.refused(name, error),
    }
    this.links = new Links(options, ports, events, keyProofs)
  }

  /** Where others reach this node. A discovered replica that listens on all interfaces learns that from its peers. */
  get address(): string {
    return this.discovery?.address() || this.options.address
  }

  /** It is bound to the incarnation, which a takeover changes, so it is made only for a member. */
  private get reportFile(): ReportFile {
    const { identity, smallFiles } = this.dataDirectory
    return (this.reports ??= new ReportFile(smallFiles['interrupted-calls'], identity.incarnation))
  }

  // ---- becoming a member

  private async begin(): Promise<void> {
    const { identity } = this.dataDirectory
    const { peers, join } = this.options
    if (identity.stage === 'member') {
      const data = await this.openMember()
      if (this.discovery !== undefined) void this.links.holdUntil(this.discovery.lookForOriginal())
      this.run(data)
    } else if (this.discovery !== undefined) {
      const entering = this.discovery.enter(await this.dataDirectory.prepareSeed(), () => this.openMember())
      entering.then((data) => this.run(data)).catch((error: unknown) => this.fatal(error))
    } else if (join.length > 0 || identity.stage === 'joining') {
      this.join().catch((error: unknown) => this.fatal(error))
    } else {
      // The digest must be known before links open: a peer linked earlier would hear only half of our facts, and we would drop its facts.
      const seed = await this.dataDirectory.prepareSeed()
      this.form(peers, seed).catch((error: unknown) => this.fatal(error))
    }
  }

  private async openMember(): Promise<MemberData> {
    await this.alarmFile.load()
    this.hasLostWrites = (await this.ports.files.list(this.options.dataDir)).includes(lostWritesName)
    await (this.discovery?.conflictFile ?? this.moveFile).load()
    await this.reportFile.read()
    return this.dataDirectory.openMember()
  }

  private async form(peers: Readonly<Record<string, string>>, seed: string): Promise<void> {
    const { logger } = this.ports
    const { identity } = this.dataDirectory
    if (this.ending !== undefined) return
    this.handshakes.bootstrap = new Bootstrap({
      self: { name: identity.name, incarnation: identity.incarnation, address: this.options.address },
      // A sole Raft founder has no peer that needs its keys, so it skips deriving them.
      keys: Object.keys(peers).length > 1 || this.simplex !== undefined ? this.publicKeys() : undefined,
      founders: identity.bootstrap ?? [],
      operator: this.options.operator,
      peers,
      seed,
      logger,
      saveIntent: (founders) => this.dataDirectory.saveIntent(founders),
      broadcast: () => this.broadcastFacts(),
    })
    this.links.setPeers(Object.entries(peers).map(([name, address]) => ({ name, address })))
    this.broadcastFacts()
    this.handshakes.bootstrap.decide()
    const founders = await this.handshakes.bootstrap.done
    if (this.ending !== undefined) return
    const data = await this.dataDirectory.form(founders)
    this.run(data)
    this.broadcastFacts()
    this.handshakes.bootstrap = undefined
    logger.info({ members: data.position.configuration.members.map((one) => one.name) }, 'cluster formed')
  }

  private async join(): Promise<void> {
    const { identity } = this.dataDirectory
    if (identity.stage === 'new') await this.dataDirectory.saveJoining()
    if (this.options.join.length === 0) {
      throw new NitroError('InvalidArgument', 'this data directory was made to join a cluster: give join again')
    }
    const request = {
      name: identity.name,
      incarnation: identity.incarnation,
      address: this.options.address,
      target: this.options.target,
      machine: this.own.machine,
      offer: this.own.bytes,
      ...(this.own.hasKeys ? { keys: this.dataDirectory.keys.pair.publicKeys } : {}),
      ...(this.options.invite === undefined ? {} : { invite: { ...this.options.invite } }),
    }
    if (this.simplex !== undefined) {
      const fingerprint = fingerprintOf(this.ports.crypto, this.dataDirectory.keys.pair.publicKeys)
      this.ports.logger.info({ fingerprint }, 'waiting for the operator to sign for this node')
    }
    const admission = await askToJoin(
      this.ports,
      this.startId,
      this.options.join,
      request,
      () => this.ending !== undefined,
      this.simplex && ((given) => (this.simplex as SimplexCode).verifyAdmission(given, this.dataDirectory)),
    )
    if (this.ending !== undefined) return
    this.run(await this.dataDirectory.admit(admission.configuration, admission.id))
    this.ports.logger.info({ id: admission.id }, 'admitted to the cluster')
  }

  private run(data: MemberData): void {
    if (this.ending !== undefined) return
    const { name, incarnation } = this.dataDirectory.identity
    const directory = new AddressBook(name, incarnation, data.position)
    this.beganWithState = data.isFounded === true || (data.machine?.appliedIndex ?? 0) > 0
    const { alarmFile, discovery, hasLostWrites, reportFile } = this
    this.group = new Group(data, {
      settings: this.options,
      startId: this.startId,
      ports: this.ports,
      dataDirectory: this.dataDirectory,
      addressBook: directory,
      links: this.links,
      keys: () => this.publicKeys(),
      hasSigned: (member, message, signature) => this.hasSigned(member, message, signature),
      ordering: this.simplex && ((given) => this.simplexOrdering(this.simplex as SimplexCode, given)),
      partInputs: { alarmFile, reportFile, hasLostWrites, discovery, loadModules: this.ports.loadModules },
      events: {
        configured: (copy) => {
          this.dataDirectory.membership.remember(copy)
          this.moves?.review()
        },
        changed: () => this.changed(),
        fatal: (error) => this.fatal(error),
      },
    })
    this.handshakes.directory = directory
    if (this.discovery === undefined) {
      const { options: settings, ports, group: member, moveFile: file } = this
      const founders = this.dataDirectory.identity.bootstrap
      this.moves = new Moves({ settings, ports, member, addressBook: directory, file, founders })
    }
    this.group.start()
    this.discovery?.follow(this.group, directory)
    this.changed()
  }

  private simplexOrdering({ SimplexOrdering }: SimplexCode, given: RaftOptions): Ordering {
    const { keys = nodeKeys } = this.ports
    const { identity } = this.dataDirectory
    return new SimplexOrdering({
      ...given,
      ...voteLogLocation(this.options, identity),
      smallFiles: this.dataDirectory.smallFiles,
      founders: identity.bootstrap,
      sign: (text) => this.dataDirectory.keys.pair.sign(text),
      verify: (publicKeys, text, signature) => keys.verify(publicKeys, text, signature),
      cutOff: (member) => this.handshakes.bans.add(member),
    })
  }

  // ---- links

  /** Undefined if this node does not offer the flag that enables member keys. */
  private publicKeys(): Uint8Array | undefined {
    return this.own.hasKeys ? this.dataDirectory.keys.pair.publicKeys : undefined
  }

  private broadcastFacts(): void {
    const payload = encodeFacts(this.handshakes.facts())
    for (const name of Object.keys(this.options.peers)) this.links.send(name, 'control', frameKinds.bootstrap, payload)
  }

  private refused(name: string, error: NitroError): void {
    this.refusals.add(name, error, this.discovery !== undefined || this.dataDirectory.identity.stage === 'joining')
    if (error.code === 'EncryptionRequired') this.ports.plainRefused?.()
    if (this.group === undefined) {
      if (error.code === 'IdentityLost' || error.code === 'Removed') this.handshakes.bootstrap?.fail(error)
      return
    }
    // Only `Removed` is final: a peer that lags behind may not know this member yet, but a member that the log removed stays removed.
    const faulty = this.group.ordering.isBft ? faultyOf(this.group.configuration.members.length) : 0
    if (error.code === 'Removed' && this.refusals.count('Removed') > faulty) this.fatal(error)
  }

  /** Takes over an incoming peer session whose hello has been validated. */
  adoptPeer(session: Session): void {
    const { channel } = session.remote
    if (this.ending === undefined) this.discovery?.dialedBy(session.remote)
    this.takeAddress(session.otherEnd)
    // A peer that uses channel `client` only asks whether it would be accepted.
    if (channel === 'client') session.close()
    else this.links.adopt(session, channel)
  }

  /** A peer that this node has dialed announces its address, too. Links are changed after they have come up, not meanwhile. */
  private linkedTo(name: string): void {
    const end = this.links.endOf(name)
    if (this.moves !== undefined && end?.hasDialed === false)
      this.ports.scheduler.endOfTurn(() => this.takeAddress(end))
  }

  private takeAddress(end: OtherEnd): void {
    if (this.ending === undefined && this.moves?.isNews(end.hello) === true && this.handshakes.provesAddress(end))
      this.moves.heard(end.hello)
  }

  private message(name: string, channel: PeerChannel, kind: number, payload: Uint8Array): void {
    try {
      if (kind === frameKinds.bootstrap) this.handshakes.bootstrap?.receive(decodeFacts(payload))
      else this.group?.message(name, kind, payload)
    } catch (error) {
      if (!isNitroError(error)) return this.fatal(error)
      this.ports.logger.warn({ peer: name, channel, kind, code: error.code }, 'bad message from a peer')
      // A malformed BFT message closes the link.
      if (kind === frameKinds.bft && error.code === 'MalformedFrame') throw error
    }
  }

  // ---- serving

  /** Submits an encoded command to the log. `owner` gets the outcome exactly once. */
  submit(command: Uint8Array, owner: CommandOwner, tag: number): void {
    if (this.group === undefined) return owner.failed(tag, this.noGroupError())
    const held = this.refusalAtGate(command)
    if (held !== undefined) owner.failed(tag, held)
    else this.group.intake.submit(command, owner, tag)
  }

  /** The error for a command that has to wait for the baseline; undefined for any other. */
  refusalAtGate(command: Uint8Array): NitroError | undefined {
    const held = this.group?.parts.baseline.refusal
    return held !== undefined && !commandPasses(command) ? held : undefined
  }

  /** Runs a query for an authenticated caller. `owner` gets the outcome exactly once. */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
    owner: CommandOwner,
    tag: number,
    caller: Caller = 'owner',
  ): void {
    if (this.group === undefined) return owner.failed(tag, this.noGroupError())
    const held = this.group.parts.baseline.refusal
    if (held !== undefined && !queryPasses(program, method, args)) return owner.failed(tag, held)
    const refusal = consistency === 'committed' && caller !== 'owner' ? this.group.applier.joiningRefusal : undefined
    if (refusal !== undefined) owner.failed(tag, refusal)
    else this.group.intake.query(program, method, args, consistency, timeoutMs, owner, tag, caller)
  }

  /** What this node lacks before the cluster can do without another member; empty if it lacks nothing. */
  get lacking(): string {
    const { group } = this
    if (group === undefined) return ''
    if (group.autopilot?.waitingFor) return group.autopilot.waitingFor
    if (!group.catchUp.isDone) return 'not caught up yet'
    return group.parts.draws.awaitsShare ? 'waiting for a share of the key of draws' : ''
  }

  /** What this node waits for before it can serve; empty when it can. */
  get waitingFor(): string {
    const { group } = this
    if (this.ready) return ''
    if (group === undefined) return this.noGroupError().message
    if (group.conflict !== undefined) return group.conflict.message
    if (group.baseline.obstacle !== undefined) return group.baseline.obstacle
    const missing = group.leaderId === 0 ? (this.discovery?.waitingFor ?? '') : ''
    if (missing !== '') return `no leader is known: ${missing}`
    if (group.machine === undefined) return 'waiting for a peer to send its state'
    if (group.snapshots.isReceiving && group.leaderId !== 0) return 'receiving a snapshot'
    if (!group.parts.modules.areReady) return 'preparing the deployed programs'
    if (group.leaderId === 0) return 'no leader is known: is a majority of members up?'
    return (group.machine.appliedIndex > 0 && group.baseline.refusal?.message) || 'waiting for the first entries'
  }

  /** The error that says why there is no group. */
  noGroupError(): NitroError {
    if (this.ending !== undefined) return new NitroError('Closed', 'the node is stopping', { retryable: true })
    const waiting = (this.discovery ?? this.handshakes.bootstrap)?.waitingFor ?? 'waiting to be admitted'
    return new NitroError('NotBootstrapped', `this node has no configuration yet (${waiting})`)
  }

  /** Whether this message was signed with the keys of a member, as this node knows them. */
  hasSigned(member: string, message: Uint8Array, signature: Uint8Array): boolean {
    const { keys = nodeKeys } = this.ports
    const configuration = this.group?.configuration
    const isSelf = member === this.options.name
    const known = isSelf
      ? this.dataDirectory.keys.pair.publicKeys
      : configuration && memberByName(configuration, member)?.keys
    return known !== undefined && keys.verify(known, message, signature)
  }

  // ---- lifecycle

  /** Whether the replica is closing or has ended. */
  get ended(): boolean {
    return this.ending !== undefined
  }

  /** Whether this node has applied state with the baseline, and knows a leader. A member that was just admitted has no state until its first snapshot. */
  get ready(): boolean {
    const { group } = this
    if (group === undefined || this.ending !== undefined || group.conflict !== undefined) return false
    if (group.baseline.isHolding) return false
    return (group.applier.machine?.appliedIndex ?? 0) > 0 && group.leaderId !== 0 && group.parts.modules.areReady
  }

  /** Resolves at the next change of role, leader, members or readiness. */
  nextChange(): Promise<void> {
    return this.signal.next()
  }

  private changed(): void {
    this.signal.fire()
  }

  private fatal(error: unknown): void {
    if (this.ending !== undefined) return
    const reason = asNitroError(error)
    const { code, message } = reason
    this.ports.logger.error({ code, reason: message, stack: stackOf(error) }, 'this node cannot go on')
    void this.end(reason)
  }

  private end(reason: NitroError | undefined): Promise<void> {
    this.ending ??= this.shutDown(reason).then(
      () => this.settle(reason),
      (error: unknown) => {
        this.ports.logger.error({ reason: messageOf(error), stack: stackOf(error) }, 'the shutdown met an error')
        this.settle(reason ?? asNitroError(error))
      },
    )
    return this.ending
  }

  private async shutDown(reason: NitroError | undefined): Promise<void> {
    this.changed()
    this.handshakes.bootstrap?.fail(new NitroError('Closed', 'the node was closed while forming the cluster'))
    this.group?.ordering.readLeases?.giveBack()
    this.links.close()
    this.moves?.stop()
    this.dataDirectory.space.stopWaiting()
    const discoveryStopped = this.discovery?.stop(reason)
    try {
      await this.group?.health.during(this.group.stop(reason))
    } finally {
      if (discoveryStopped !== undefined) await discoveryStopped
      await this.dataDirectory.close(this.group === undefined)
    }
    this.changed()
  }

  /** Hands leadership over if this node leads, and the vote of a discovered replica. Then runs `lastStep`, flushes and stops. */
  async close(options: { readonly transfer?: boolean } = {}, lastStep?: () => Promise<void>): Promise<void> {
    const storing = this.group && storeLogTime(this.group, this.ports.scheduler)
    if (storing !== undefined) await storing
    const autopilot = options.transfer === false ? undefined : this.group?.autopilot
    const hasLeft = autopilot !== undefined && (await autopilot.leave())
    if (!hasLeft && this.ending === undefined && options.transfer !== false && this.group?.isLeader === true) {
      await this.group.ordering.transfer(undefined).catch((error: unknown) => {
        this.ports.logger.debug({ reason: messageOf(error) }, 'stopping without a handover')
      })
    }
    try {
      if (lastStep !== undefined) await lastStep()
    } finally {
      await this.end(undefined)
    }
  }
}
