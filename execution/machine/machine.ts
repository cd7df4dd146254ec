/**
 * The replicated state machine. It applies committed log entries, answers queries, and produces the batches that
 * persist its state. The order of calls is:
 *
 *   load* finishLoad   then per entry: startEntry step* finishEntry | runOrder* applyConfiguration | skipEntry
 *                      between entries: seal, later flushed; queries at any time
 *
 * Everything is synchronous and depends only on the log. Commands are atomic for queries, and entries are atomic for
 * the applied index, the hash and flushes. If a read finds damaged state, the machine fails permanently: every later
 * call throws the same error.
 */
import {
  NitroError,
  OptionRules,
  assert,
  checksum32,
  emptyBytes,
  flagNumbers,
  isBytes,
  isNitroError,
  plainBytes,
} from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'
import { Activation } from '../programs/activation.ts'
import { answerBytes } from '../format/answer-codec.ts'
import type { Answer } from '../format/answer-codec.ts'
import { Auth } from '../auth/auth.ts'
import { MachineGate } from './machine-gate.ts'
import type { Caller } from '../format/principal.ts'
import { Billing } from './billing.ts'
import { Builtins } from './builtins.ts'
import { CommandHeader, builtins, decodeCommandHeader, systemMethods } from '../format/command.ts'
import { checkOrder } from '../dispatch/orders.ts'
import { commandLengthAt, entryHeaderBytes, readEntryHeader, refuseUnknown } from '../format/entry.ts'
import { frameAt } from '../format/signed-codec.ts'
import type { SignedQuery } from '../format/signed-codec.ts'
import { FrameRun } from './frames.ts'
import type { FrameContext } from './frames.ts'
import { downtimeFlag, restoredFlags, shortHistoryFlag } from '../format/flags.ts'
import { prices, surchargeOf } from '../fuel/prices.ts'
import { compactionOf, visitEvents } from '../keys/events.ts'
import type { EventVisitor } from '../keys/events.ts'
import { expire, expireAfterGrants, expireForSpace, expireUploads, nextDeadline } from './expiry.ts'
import type { Rewrite, StateFlush } from '../keys/flush.ts'
import type { Leases } from '../leases/leases.ts'
import { limitsWith } from '../format/limits.ts'
import { Loader } from './loader.ts'
import type { Flush, MachineOptions, AnswerSink } from './machine-types.ts'
import { manifestOf } from './manifest.ts'
import { encodeMetadata, hashReplicatedMetadata, metadataKey } from './metadata.ts'
import { advanceRounds } from '../programs/draws.ts'
import { withOwnBuffer } from '../programs/kv.ts'
import { isNewCluster, readActivateArgs } from '../programs/system.ts'
import { messageBeyondDetails } from '../format/error-messages.ts'
import { errorResult, explainedResult } from '../format/result.ts'
import { guardRecords } from './downgrade-guard.ts'
import {
  blocksFlushed,
  createParts,
  hasBlocksToRewrite,
  raiseRevision,
  releaseSpareMemory,
  sealBlocks,
  replicatedMetadataOf,
  unsealedBytes,
} from './parts.ts'
import type { MachineParts } from './parts.ts'
import type { ClientSession } from '../sessions/session.ts'
import type { Sessions } from '../sessions/sessions.ts'
import { loadSpaceMetadata } from '../space/metadata.ts'
import type { State } from '../keys/state.ts'
import { hasCredentials, looksRestored, raiseCredentialCounters, separateCredentials } from '../trust/restore.ts'
import { Trust } from '../trust/trust.ts'
import type { CallControl } from '../user-programs/call-control.ts'
import type { CallObserver, MethodCall } from '../user-programs/call-observer.ts'
import type { ViewTimes } from '../user-programs/transaction.ts'
import { includedVersion } from '../format/included-codec.ts'
import { FirstUse } from './first-use.ts'
import { NamedPrograms } from './named-programs.ts'
import { FailureTrackingReader } from '../keys/failure-tracking-reader.ts'

const machineRules = new OptionRules<MachineOptions>({
  programs: 'object',
  includedPrograms: 'object',
  limits: 'object',
  flags: 'any',
  modules: 'any',
  print: 'any',
  guard: 'any',
  checkPrograms: 'truthy',
  leaseGraceMs: 'number',
  opensOnce: 'truthy',
  membersOf: 'any',
  streamSizes: 'object',
  backlogFloors: 'object',
  drawNamesMax: 'number',
  cacheBytes: 'number',
  garbageBytes: 'number',
  capacity: 'any',
  lendsAnswers: 'truthy',
  readBlock: 'any',
})

/** Limits the entries that a BFT member asks for because its wall clock is ahead of the others. */
const wallEntryEveryMs = 1000

/** On BFT the stamps are medians of different votes, so a smaller difference between their steps is no downtime. */
const bftDowntimeMsMin = 2000

/** Log time is stored only with entries. While anything waits for it, this is the most that a crash of all members forgets. */
const timeEntryEveryMs = 30_000

/** One node's machine. See the module header for the order of calls. */
export class Machine {
  appliedIndex = 0
  appliedTerm = 0
  /** The time that decides expiry, in ms: the greatest time stamp that was applied. */
  logTime = 0
  /** The last entry's wall time stamp, in ms since 1970. */
  wallTime = 0
  /** The members of the cluster, as bytes that only the driver reads. Part of hash, metadata and snapshots. */
  configuration: Uint8Array = emptyBytes
  /** The active programs and feature flags. */
  readonly activation: Activation
  /** Users, roles and permissions. */
  readonly auth: Auth = new Auth()
  readonly trust: Trust = new Trust(this.auth)
  /** The permission checks. */
  readonly gate: MachineGate
  /** The error with which this machine has failed permanently, if any. */
  damage: NitroError | undefined = undefined
  /** The latest error that became a result, for {@link explained}. Not replicated. */
  private lastRefusal: { readonly result: Uint8Array; readonly error: NitroError } | undefined = undefined
  private readonly reader: FailureTrackingReader
  private readonly state: State
  private readonly sessions: Sessions
  private readonly leases: Leases
  private readonly builtins: Builtins
  /** @internal */
  readonly firstUse: FirstUse
  private readonly programs: NamedPrograms
  private readonly retention: MachineParts['retention']
  readonly documents: MachineParts['documents']
  readonly streams: MachineParts['streams']
  readonly draws: MachineParts['draws']
  readonly modules: MachineParts['modules']
  /** The settings of the cluster. */
  readonly settings: MachineParts['settings']
  /** The size of the state, and the members' shortages. */
  readonly space: MachineParts['space']
  /** On BFT: who made the current entry, the members' fuel, and what their commands have cost. */
  readonly makers: MachineParts['makers']
  readonly buckets: MachineParts['buckets']
  readonly billing: Billing
  private readonly parts: MachineParts
  private readonly garbageBytes: number
  private loader: Loader | undefined
  private changed = false
  private flush: { readonly flush: Flush; readonly state: StateFlush } | undefined
  private entry: Uint8Array | undefined
  private entryIndex = 0
  private entryTerm = 0
  private revisionBeforeEntry = 0
  private count = 0
  private position = 0
  /** How many commands of the entry have run, with each command of a frame. */
  private executed = 0
  private at = 0
  /** The signed frame at {@link position}, once its first command has begun. */
  private frame: FrameRun | undefined
  private readonly frameContext: FrameContext
  /** The session of the latest command that was admitted. */
  private admitted: ClientSession | undefined
  private readonly header = new CommandHeader()
  /** Releases spare memory. Call it between entries, after the machine has been idle for a while. */
  readonly rest = (): void => releaseSpareMemory(this.parts)
  /** Throws `InvalidArgument` for bad limits or programs. */
  constructor(options: MachineOptions) {
    machineRules.check(options, 'Machine')
    const limits = limitsWith(options.limits)
    this.garbageBytes = options.garbageBytes ?? 1024 * 1024
    this.reader = new FailureTrackingReader(options.readBlock)
    const parts = createParts(options, limits, this.reader.read)
    this.parts = parts
    this.state = parts.state
    this.documents = parts.documents
    this.streams = parts.streams
    this.draws = parts.draws
    this.modules = parts.modules
    this.settings = parts.settings
    this.space = parts.space
    this.makers = parts.makers
    this.buckets = parts.buckets
    this.billing = new Billing(parts, this.auth, this.trust)
    this.retention = parts.retention
    this.sessions = parts.sessions
    this.leases = parts.leases
    this.firstUse = new FirstUse(options.includedPrograms ?? [], () => this.activation, parts.state)
    const programs = new NamedPrograms(options, parts, this.firstUse)
    this.programs = programs
    const offer = manifestOf(options.programs ?? [], limits, options.flags)
    this.activation = new Activation(offer, (active) => {
      programs.use(active)
      parts.state.protectedKeys.owners = active.programs.flatMap(({ name }) => includedVersion(name) ?? [])
      parts.makers.require(active.flags.includes(flagNumbers.signedBatches))
    })
    this.state.takesProductKeys = () => this.activation.flagOn(flagNumbers.ground)
    this.state.checksProgramOptions = () => this.activation.flagOn(flagNumbers.programOptions)
    this.state.hasProgramsFlag = () => this.activation.flagOn(flagNumbers.programs)
    this.state.hasLenientMethods = () => this.activation.flagOn(flagNumbers.lenientMethods)
    this.state.hasSignedBatches = () => this.activation.flagOn(flagNumbers.signedBatches)
    this.state.hasJobsFlag = () => this.activation.flagOn(flagNumbers.jobs)
    this.state.hasAccessFlag = () => this.activation.flagOn(flagNumbers.access)
    this.state.hasExpiryFlag = () => this.activation.flagOn(flagNumbers.expiry)
    this.state.hasQueuesFlag = () => this.activation.flagOn(flagNumbers.queues)
    this.state.guardsDateConstructor = () => this.activation.flagOn(flagNumbers.safeDefaults)
    this.state.hasShortHistoryFlag = () => this.activation.flagOn(shortHistoryFlag)
    this.state.hasReclaimingFlag = () => this.activation.flagOn(flagNumbers.reclaiming)
    this.state.boundsUnsigned = () => this.auth.unsignedRole !== undefined && this.state.hasAccessFlag()
    this.state.txnParts = () => this.activation.txnParts
    parts.streams.hasSettingsFlag = () => this.activation.flagOn(flagNumbers.streamSettings)
    parts.streams.protectsGroups = () => this.activation.flagOn(flagNumbers.safeDefaults)
    parts.space.hasBacklogAllowance = () => this.activation.flagOn(flagNumbers.safeDefaults)
    this.trust.keepsDevices = this.state.boundsUnsigned
    this.sessions.boundsAnswers = this.state.boundsUnsigned
    this.gate = new MachineGate(this.auth, this.state, this.leases, parts.meter, parts.streams)
    const { activation, auth, trust } = this
    const configuration = (): Uint8Array => this.configuration
    this.builtins = new Builtins({ ...parts, activation, auth, trust, configuration }, options.lendsAnswers)
    parts.leases.rights = this.gate
    this.frameContext = {
      parts,
      auth,
      trust,
      programs,
      billing: this.billing,
      deferralOf: (program) => parts.modules.admit(program, this.entryIndex),
      run: (command, header, query) => this.run(command, header, query),
    }
    this.loader = new Loader(parts, this.auth, this.trust)
  }

  /**
   * Loads one stored record. All records must be passed, in key order. Throws `StateDamaged` or `UnsupportedFormat`.
   */
  load(key: Uint8Array, value: Uint8Array): void {
    assert(this.loader !== undefined, 'records are loaded before anything else')
    this.guard(() => this.loader?.load(plainBytes(key), plainBytes(value)))
  }

  /**
   * Ends loading and verifies the whole state; if no record was loaded, the state is new and empty. Throws
   * `StateDamaged`, or `UnsupportedVersion` for active programs or flags that this node does not have. A restore
   * passes the programs to deactivate, even if there are none, the same on every member of the new cluster.
   */
  finishLoad(deactivated?: readonly string[]): void {
    const { loader } = this
    assert(loader !== undefined, 'loading ends once')
    const metadata = this.guard(() => loader.finish())
    const programs = metadata.active.programs.filter(({ name }) => deactivated?.includes(name) !== true)
    const flags =
      deactivated === undefined ? metadata.active.flags : restoredFlags(metadata.active.flags, this.makers.isBft)
    this.guard(() => this.activation.load({ programs, flags }))
    this.loader = undefined
    if (metadata.isErasing) this.parts.erasure.requested++
    this.appliedIndex = metadata.appliedIndex
    this.appliedTerm = metadata.appliedTerm
    this.logTime = metadata.logTime
    this.leases.logTime = metadata.logTime
    this.wallTime = metadata.wallTime
    this.configuration = metadata.configuration
    this.guard(() => this.makers.configure(metadata.configuration))
    const { marks, documents, short } = metadata
    this.retention.load(marks, (short ?? documents)?.strongMarks ?? [], short?.revisions ?? 0)
    this.guard(() => loadSpaceMetadata(this.parts, this.auth, metadata.space))
    if (deactivated !== undefined) this.buckets.startAnew()
    if (deactivated !== undefined) this.parts.signedSessions.forgetAll()
    // On Raft nobody could sign.
    if (deactivated !== undefined && !this.makers.isBft) this.auth.requireSignatures(undefined)
    // Members that were restored without the cluster secret must make a new authority.
    if (deactivated !== undefined) this.trust.allowAuthority(this.logTime)
  }

  /** Whether this node has programs of its own, or an included program is active. @internal */
  get hasProgramsInCode(): boolean {
    const { active, offer } = this.activation
    return offer.programs.length + active.programs.length > 0
  }

  /** Sets who is told of the calls of programs in code. */
  observeCalls(observers: readonly CallObserver[]): void {
    this.programs.observe(observers)
  }

  /** Sets who limits and skips the calls of programs in code. */
  controlCalls(control: CallControl): void {
    this.programs.inCode.control = control
  }

  /** The call at which {@link step} was interrupted. The next step begins it anew. */
  get interruptedCall(): MethodCall | undefined {
    return this.programs.inCode.unfinished
  }

  /** Call it at once after a step or a query was interrupted. */
  recover(): void {
    this.programs.inCode.recover()
  }

  /** Whether the cluster has just been founded, and still waits for its first flags. @internal */
  get isNewCluster(): boolean {
    return isNewCluster(this.activation, this.state)
  }

  /** The revision of the last change. */
  get revision(): number {
    return this.state.revision
  }

  /** The oldest revision that can still be read and watched, except for keys with a short history. */
  get compactRevision(): number {
    return this.state.history.compactRevision
  }

  /** From this revision on, even the short history has dropped nothing. */
  get shortCompactRevision(): number {
    return this.state.short.history.compactRevision
  }

  /** The error `Compacted`, if a range of latin1 keys cannot be watched from this revision on. */
  compactionOf(
    revision: number,
    range: { start: string; end: string | undefined; emits: boolean },
  ): NitroError | undefined {
    return compactionOf(this.state, revision, [range.start, range.end], range.emits)
  }

  /** As {@link compactRevision}, for documents. */
  get documentCompactRevision(): number {
    return this.documents.state?.history.compactRevision ?? 0
  }

  /**
   * Visits the events from this revision on, oldest first. Call it between commands. The view is reused. The cost is
   * logarithmic in the history plus linear in the visited events. A future revision has no events. Keys and documents
   * have separate histories, selected by `what`. Throws `Compacted` if an event was dropped, and `StateDamaged`.
   * `retained` is like `keys`, but leaves out what the short history has dropped.
   */
  visitEvents(fromRevision: number, visit: EventVisitor, what: 'keys' | 'retained' | 'documents' = 'keys'): void {
    if (this.damage !== undefined) throw this.damage
    const refusal = what === 'keys' ? compactionOf(this.state, fromRevision, ['', undefined]) : undefined
    if (refusal !== undefined) throw refusal
    try {
      if (what === 'documents') this.documents.visitEvents(fromRevision, visit)
      else visitEvents(this.state, fromRevision, visit)
    } catch (thrown) {
      if (isNitroError(thrown, 'StateDamaged')) this.damage = thrown
      throw thrown
    }
  }

  /**
   * The earliest log time at which something expires. The driver must then propose an entry with that time or a later
   * one.
   */
  get nextDeadline(): number | undefined {
    return nextDeadline(this.parts, this.configuration, this.wallTime)
  }

  /**
   * Whether the driver, whose clocks show these times, must propose an entry. Unlike {@link nextDeadline} it also notices
   * what became due while log time stood still: delayed events, and on BFT expiring keys.
   */
  needsEntry(logTime: number, wallTime: number): boolean {
    const deadline = this.nextDeadline
    if (deadline !== undefined && Math.min(deadline, this.logTime + timeEntryEveryMs) <= logTime) return true
    if (logTime - this.logTime < wallEntryEveryMs) return false
    return this.streams.delayed.nextDueMs <= wallTime || this.bftDowntimeMs(logTime, wallTime) > 0
  }

  /** How much further wall time has advanced since the last entry than log time; 0 if no expiring key would notice. */
  uncountedMs(logTime: number, wallTime: number): number {
    if (this.wallTime === 0 || this.leases.nextAutomaticDeadline === Infinity) return 0
    return wallTime - this.wallTime - Math.max(0, logTime - this.logTime)
  }

  /** On BFT the stamps come from a quorum, so the machine finds downtime by itself. On Raft the leader reports it. */
  private bftDowntimeMs(logTime: number, wallTime: number): number {
    if (!this.makers.isBft || !this.activation.flagOn(downtimeFlag)) return 0
    const downtimeMs = this.uncountedMs(logTime, wallTime)
    return downtimeMs < bftDowntimeMsMin ? 0 : downtimeMs
  }

  /** Whether another call of `rest` may release more memory. */
  get isFreeingMemory(): boolean {
    return this.parts.state.isFreeing || this.parts.documents.state?.isFreeing === true
  }

  /** Whether more leases were due than the last entry could end. */
  get hasOverdueLeases(): boolean {
    return this.leases.nextDeadline <= this.logTime || this.space.hasOrphansToEnd
  }

  /** The sum of all downtime that has counted for expiring keys, in ms. */
  get downtimeMs(): number {
    return this.leases.downtimeMs
  }

  get leaseCount(): number {
    return this.leases.count
  }

  /** The leases that count against the limit `leases`. */
  get ordinaryLeaseCount(): number {
    return this.leases.stored.ordinary.size
  }

  get keyCount(): number {
    return this.state.index.size
  }

  /** The bytes that deleting all keys would write before any room comes back. */
  get deletionBytes(): number {
    return this.state.deletionBytes
  }

  /** About how much memory keys, leases and documents take outside the heap. It differs between nodes. */
  get indexBytes(): number {
    const { documents, leases, state } = this
    return state.indexBytes + state.leaseKeys.bytes + leases.stored.bytes + (documents.state?.indexBytes ?? 0)
  }

  get sessionCount(): number {
    return this.sessions.count + this.parts.signedSessions.count
  }

  /** The count to pass to `datedOpen`, or undefined if `opensOnce` is off. */
  get sessionUses(): number | undefined {
    return this.sessions.opensOnce ? this.sessions.uses : undefined
  }

  /** Roughly what the next seal would write, in bytes. */
  get overlayBytes(): number {
    return unsealedBytes(this.parts)
  }

  /**
   * Begins the entry after the applied one. Its bytes are used until {@link finishEntry} and must not change.
   * Throws, with nothing applied, `DataCorrupt`, `UnsupportedFormat` or `UnsupportedVersion`: the node must stop. `isOwn`: this process
   * built the entry, and still has its bytes or read them from its own log, so there is no need to verify the checksum.
   */
  startEntry(index: number, term: number, bytes: Uint8Array, isOwn = false): void {
    this.begin(index, term)
    const data = plainBytes(bytes)
    const { count, logTime, wallTime, maker = 0 } = readEntryHeader(data, isOwn)
    refuseUnknown(data, count, ({ program, method, argsAt, argsEnd }) => {
      if (program === builtins.system && method === systemMethods.activate)
        this.activation.check(readActivateArgs(data, argsAt, argsEnd))
    })
    this.entry = data
    this.entryIndex = index
    this.entryTerm = term
    this.count = count
    this.position = 0
    this.executed = 0
    this.at = entryHeaderBytes
    this.leases.addDowntime(this.bftDowntimeMs(logTime, wallTime))
    const previousLogTime = this.logTime
    this.logTime = Math.max(this.logTime, logTime)
    this.wallTime = wallTime
    this.leases.logTime = this.logTime
    this.parts.sync.wallTime = wallTime
    raiseCredentialCounters(this, wallTime)
    expire(this.parts)
    expireUploads(this.parts, this.logTime)
    expireForSpace(this.parts, previousLogTime, this.logTime)
    if (this.streams.delayed.nextDueMs <= wallTime) this.releaseDelayed()
    if (this.makers.areRequired) this.guard(() => advanceRounds(this.parts, this.configuration))
    this.billing.startEntry(maker, this.logTime - previousLogTime)
  }

  /**
   * Executes one command and passes its answer to `sink`. Returns false if the entry has no command left. A signed
   * frame takes a step for each of its commands, and `sink` gets its answer in the last. Rethrows errors of the block reader.
   */
  step(sink: AnswerSink): boolean {
    const { entry, position } = this
    assert(entry !== undefined, 'an entry has been started')
    if (this.damage !== undefined) throw this.damage
    if (position === this.count) return false
    const start = this.at + 4
    const end = start + commandLengthAt(entry, this.at)
    this.frame ??= this.beginFrame(entry, start, end)
    const answer = this.frame === undefined ? this.execute(entry, start, end) : this.frame.step()
    this.executed++
    if (answer === undefined) return true
    this.frame = undefined
    this.at = end
    this.position = position + 1
    sink(position, answer)
    return true
  }

  /** Every command must have been executed. */
  finishEntry(): void {
    assert(this.entry !== undefined && this.position === this.count, 'every command of the entry has been executed')
    this.entry = undefined
    this.finish(this.entryIndex, this.entryTerm, this.logTime, 0)
  }

  /**
   * Runs a command that the operators have signed, and returns its result. Call it for each order of a change, directly
   * before the {@link applyConfiguration} of that change, so that no flush or hash falls between them. Throws
   * `UnsupportedFormat` for a command of a later release: the node must stop.
   */
  runOrder(command: Uint8Array): Uint8Array {
    assert(this.entry === undefined && this.loader === undefined, 'orders run between entries')
    if (this.damage !== undefined) throw this.damage
    const { sender } = this.parts
    const bytes = plainBytes(command)
    sender.isOrder = true
    try {
      if (!this.activation.flagOn(flagNumbers.signedCommands))
        throw new NitroError('UnknownProgram', '', { details: { program: 'signed' } })
      return answerBytes(this.builtins.run(bytes, checkOrder(bytes)))
    } catch (thrown) {
      if (isNitroError(thrown, 'UnsupportedFormat')) throw thrown
      return this.resultOf(thrown, false)
    } finally {
      sender.isOrder = false
    }
  }

  /** Applies a configuration entry: the driver's bytes become the configuration. */
  applyConfiguration(index: number, term: number, configuration: Uint8Array): void {
    this.begin(index, term)
    this.configuration = configuration.slice()
    this.makers.configure(configuration)
    this.finish(index, term, checksum32(configuration), 1)
  }

  /**
   * Raises the revision, so that a state restored from a backup reuses no revision that the old cluster assigned after
   * the backup. All older history is compacted, and the shortages of the old cluster's members are dropped. Call it
   * between entries, with the same amount on every member of the new cluster.
   */
  raiseRevision(by: number): void {
    assert(this.entry === undefined && this.loader === undefined, 'the revision is raised between entries')
    raiseRevision(this.parts, by)
    this.space.shortages.load([])
    this.changed = true
  }

  /**
   * Separates the credentials of a restored state from those of its original. Call it directly after the first
   * {@link applyConfiguration} of the new cluster. For a backup without flag 18, the activation of that flag does it.
   */
  separateCredentials(): void {
    if (this.activation.flagOn(flagNumbers.access)) separateCredentials(this, this.configuration)
  }

  /** Whether this node offers flag 18, and its activation will do what {@link separateCredentials} does. */
  get awaitsSeparation(): boolean {
    const { activation, leases } = this
    if (!looksRestored(leases) || !hasCredentials(this) || activation.flagOn(flagNumbers.access)) return false
    return activation.offer.flags.includes(flagNumbers.access)
  }

  /** Applies an empty entry. */
  skipEntry(index: number, term: number): void {
    this.begin(index, term)
    this.finish(index, term, 0, 2)
  }

  /**
   * Answers a read-only query with result bytes; errors, also `StateDamaged`, are in the result. The remaining time of
   * leases is counted from `nowMs`, the node's estimate of the current log time, since the newest entry may be old.
   * `caller` must be authenticated already.
   */
  query(program: string, method: string, args: Uint8Array, nowMs = 0, caller: Caller = 'owner'): Uint8Array {
    assert(this.loader === undefined, 'queries come after loading')
    if (this.damage !== undefined) return errorResult(this.damage)
    try {
      this.gate.query(caller, program, method, args)
      const answer = this.builtins.query(program, method, args, Math.max(nowMs, this.logTime))
      if (answer !== undefined) return answer
      const { appliedIndex: index, logTime, wallTime } = this
      return this.programs.query(program, method, args, { index, position: 0, logTime, wallTime })
    } catch (thrown) {
      return this.resultOf(thrown, true)
    }
  }

  /** Whether entries up to this log time leave a key as it is, unless their commands change it. @internal */
  outlasts(key: Uint8Array, logTime: number): boolean {
    const { leases, state } = this
    // The store's own keys also change when locks, streams and uploads expire.
    if (key[0] === 0) return false
    const id = state.leaseOf(state.index.find(key))
    if (id === 0) return true
    const lease = leases.find(id)
    return lease !== undefined && leases.remainingMs(lease, logTime) > 0
  }

  /** As {@link query} for the owner, but even with `lendsAnswers` its answer stays valid, and so does an earlier one. */
  isolatedQuery(program: string, method: string, args: Uint8Array): Uint8Array {
    return withOwnBuffer(() => this.query(program, method, args))
  }

  /**
   * Prepares the latest result of {@link step} or {@link query} for the client: an error result is copied, with its
   * message appended.
   */
  explained(result: Uint8Array): Uint8Array {
    const refusal = this.space.explained(result)
    if (refusal !== undefined) return refusal
    if (result !== this.lastRefusal?.result) return this.programs.explained(result)
    const { error } = this.lastRefusal
    return explainedResult(error, messageBeyondDetails(error))
  }

  /** A hash over everything replicated: equal on all nodes that have applied the same log. Between entries only. */
  stateHash(): Hash128 {
    assert(this.entry === undefined, 'the hash is taken between entries')
    return hashReplicatedMetadata(replicatedMetadataOf(this, this.parts))
  }

  /** How many erasures this machine has been asked for since it was loaded, and how many its flushes have finished. @internal */
  get erasures(): { readonly requested: number; readonly finished: number } {
    return this.parts.erasure
  }

  /** Whether a seal with this request would rewrite old blocks. It then returns a batch even if nothing has changed. */
  hasGarbage(rewrite: Rewrite): boolean {
    return hasBlocksToRewrite(this.parts, rewrite)
  }

  /**
   * Everything that changed since the last seal, as one batch; undefined when nothing did. Between entries, and only when the
   * last flush has been {@link flushed}. With `keepsGarbage` and no `rewrite`, no old block is read. Throws `StateDamaged`.
   */
  seal(rewrite?: Rewrite, keepsGarbage = false): Flush | undefined {
    assert(this.entry === undefined && this.loader === undefined, 'whole entries are sealed')
    assert(this.flush === undefined, 'one flush at a time')
    if (this.damage !== undefined) throw this.damage
    if (!this.changed && (rewrite === undefined || !this.hasGarbage(rewrite))) return undefined
    const replicated = replicatedMetadataOf(this, this.parts)
    const garbageBytes = keepsGarbage ? Infinity : this.garbageBytes
    const { state, blocks, layout } = this.guard(() => sealBlocks(this.parts, garbageBytes, rewrite))
    const sessions = [...this.sessions.seal(), ...this.parts.signedSessions.seal()]
    const records = [...sessions, ...this.leases.stored.seal(), ...this.auth.seal(), ...this.trust.changes()]
    const metadata = { key: metadataKey, value: encodeMetadata({ ...replicated, ...layout }) }
    const changes = [...guardRecords(this.trust, this.parts), ...blocks, ...records, metadata]
    const flush = { appliedIndex: this.appliedIndex, appliedTerm: this.appliedTerm, changes }
    this.flush = { flush, state }
    this.changed = false
    return flush
  }

  /** The batch of this flush is durable: its records are read from their blocks from now on. */
  flushed(flush: Flush): void {
    assert(this.flush?.flush === flush, 'the flush under way is the one that finished')
    blocksFlushed(this.parts, this.flush.state)
    this.flush = undefined
  }

  private releaseDelayed(): void {
    const { logTime, wallTime, leases } = this
    this.guard(() => this.streams.release({ logTime, wallTime, graceMs: leases.graceMs }))
  }

  /** Undefined for any other command. A frame that is malformed or too early is refused as such a command. */
  private beginFrame(entry: Uint8Array, start: number, end: number): FrameRun | undefined {
    const frame = this.makers.areRequired ? frameAt(entry, start, end) : undefined
    if (frame === undefined || !this.activation.flagOn(flagNumbers.signedCommands)) return undefined
    return new FrameRun(frame, this.frameContext)
  }

  private execute(entry: Uint8Array, start: number, end: number): Answer {
    const { billing, header } = this
    try {
      decodeCommandHeader(entry, start, end, header)
    } catch (thrown) {
      return this.resultOf(thrown, false)
    }
    if (!this.makers.areRequired) return this.runOnce(entry, header)
    const refusal = billing.admit(entry, header, end - start)
    if (refusal !== undefined) return refusal
    const answer = this.runOnce(entry, header)
    billing.settle(end - start, answer)
    return answer
  }

  /** Runs a command, unless it is deferred or its session has the answer. */
  private runOnce(entry: Uint8Array, header: CommandHeader): Answer {
    const { sessions } = this
    const deferral = header.program === 0 ? this.programs.deferralOf(entry, header, this.entryIndex) : undefined
    if (deferral !== undefined) return deferral
    if (header.sessionAt < 0) return this.run(entry, header)
    // Admitting changes the session, so a call that is repeated after an interruption is not admitted twice.
    const admitted = (this.interruptedCall && this.admitted) ?? sessions.admit(entry, header)
    if (typeof admitted === 'number' || isBytes(admitted)) return admitted
    this.admitted = admitted
    return sessions.answer(admitted, header.seq, this.run(entry, header))
  }

  private run(entry: Uint8Array, header: CommandHeader, query?: SignedQuery): Answer {
    const { meter, sender } = this.parts
    if (meter.isOn) meter.charge(surchargeOf(header))
    this.reader.begin()
    let answer: Answer
    try {
      this.gate.command(entry, header, sender.signer)
      if (query !== undefined) answer = this.read(query, sender.signer?.user ?? '')
      else answer = header.program === 0 ? this.runUser(entry, header) : this.builtins.run(entry, header)
    } catch (thrown) {
      meter.charge(prices.error)
      answer = this.resultOf(thrown, false)
    }
    this.reader.check()
    if (this.leases.newAutomatic > 0) expireAfterGrants(this.parts)
    return answer
  }

  private runUser(entry: Uint8Array, header: CommandHeader): Uint8Array {
    return this.programs.run(entry, header, this.beginCall())
  }

  /** Answers a verified read. */
  private read(query: SignedQuery, user: string): Uint8Array {
    this.gate.query({ user, authRevision: this.auth.revision }, query.program, query.method, query.args)
    return this.builtins.verifiedRead(query) ?? this.programs.verifiedRead(query, this.beginCall())
  }

  private beginCall(): ViewTimes {
    const { entryIndex: index, executed: position, logTime, wallTime } = this
    // Queries can come before the call ends, from a callback or after an interruption.
    this.parts.meter.isOn = false
    return { index, position, logTime, wallTime }
  }

  /** Converts a deterministic error of a command to its result. Any other error is rethrown and stops the machine. */
  private resultOf(thrown: unknown, isQuery: boolean): Uint8Array {
    if (!isNitroError(thrown) || (thrown.code === 'HostFailed' && !isQuery)) throw thrown
    if (thrown.code === 'ReplayRefused') throw thrown
    if (thrown.code === 'StateDamaged') {
      this.damage = thrown
      if (!isQuery) throw thrown
    }
    const result = errorResult(thrown)
    this.lastRefusal = { result, error: thrown }
    return result
  }

  private begin(index: number, term: number): void {
    assert(this.loader === undefined && this.entry === undefined, 'entries come after loading, one at a time')
    assert(index === this.appliedIndex + 1, () => `entry ${index} after ${this.appliedIndex}`)
    assert(term >= this.appliedTerm, () => `term ${term} after ${this.appliedTerm}`)
    if (this.damage !== undefined) throw this.damage
    this.revisionBeforeEntry = this.state.revision
  }

  private finish(index: number, term: number, what: number, kind: number): void {
    const { state } = this
    state.mixChain(index, term, what, kind)
    const others = [state.history, this.documents.state?.history]
    this.retention.shortRevisions += state.short.countOwnRevisions(this.revisionBeforeEntry, others)
    state.compact(this.retention.compactable(state.revision, this.logTime))
    if (this.documents.revisions > 0) this.documents.compact(state.revision)
    this.parts.trimmer.trim(this.logTime)
    this.appliedIndex = index
    this.appliedTerm = term
    this.changed = true
  }

  private guard<T>(work: () => T): T {
    if (this.damage !== undefined) throw this.damage
    try {
      return work()
    } catch (thrown) {
      if (isNitroError(thrown)) this.damage = thrown
      throw thrown
    }
  }
}
