/**
 * Creates and opens a replica's data directory (identity, log and state), checks that the parts are consistent, and
 * decides how to recover if they are not.
 *
 * | found on disk                                 | outcome                                                          |
 * | --------------------------------------------- | ---------------------------------------------------------------- |
 * | nothing at all                                | a new identity, which then founds or joins a cluster             |
 * | identity damaged, or missing beside data      | `IdentityLost`: the node may have voted, so it must not return   |
 * | keys lost, damaged or those of another member | `IdentityLost`: peers identify this member by its keys           |
 * | log or witness (hard-state file) damaged      | `LogDamaged`: likewise; the member is replaced under a new id    |
 * | state damaged, missing, or behind the log     | the state is fetched from a peer; the node still votes           |
 * | state ahead of the log, or of another history | a snapshot install was interrupted: the log restarts after it    |
 */
import { NitroError, equalBytes, hex, isNitroError, present } from '../../../base/index.ts'
import type { Kv } from '../../../base/index.ts'
import { manifestOf } from '../../../execution/index.ts'
import type { BlockReader, Machine } from '../../../execution/index.ts'
import {
  DiskSpace,
  encodeIdentity,
  loadIdentity,
  lockDirectory,
  meteredFiles,
  meteredKv,
  openTemporaryState,
  openLog,
  openState,
} from '../../disk/index.ts'
import type { DurableLog, Identity, SmallFile, StateDirectory, StateOptions } from '../../disk/index.ts'
import {
  decodeConfiguration,
  emptyConfiguration,
  encodeConfiguration,
  foundingBytes,
  foundingConfiguration,
  operatorOf,
  memberByName,
} from '../members/configuration.ts'
import type { Configuration, Founder } from '../members/configuration.ts'
import { sizesForDisk } from './disk-sizes.ts'
import type { DurablePosition } from './flusher.ts'
import { checkNotMoving } from './layouts.ts'
import type { MemberData } from './member-data.ts'
import { memberFileNames } from './member-files.ts'
import { MemberKeys } from './member-keys.ts'
import { newMachine, replayFounding, startRevisions } from './new-machine.ts'
import { OldFiles } from './old-files.ts'
import { MembershipFile, encodeMembership } from '../members/membership-file.ts'
import type { MembershipCopy } from '../members/membership-file.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { CallJournal, journalName } from './call-journal.ts'
import { saveOrigin } from './origin.ts'
import { checkProtocol } from './protocol.ts'
import { checkNotAwaitingRestore, hasSeed, loadSeed, prepareSeed, removeSeed } from './seed.ts'
import { revisionGapOf, warnIfAheadOfClock } from './seed-revision.ts'
import { type SmallFiles, smallFilesIn } from './small-files.ts'
import { LoadProgress } from './load-progress.ts'
import { blockReader, loadMachine } from './state-reader.ts'
import { createVoteLog, voteLogLocation } from './vote-log-files.ts'

const incarnationBytes = 16
const dataNames = memberFileNames(({ madeBy }) => madeBy === 'entry')

/** Writes the first content of a new member's state and log. */
type Fill = (machine: Machine, state: StateDirectory, log: DurableLog) => Promise<DurablePosition>

/** One open data directory. */
export class DataDirectory {
  identity: Identity
  keys: MemberKeys
  /** The options, with sizes that fit the disk. Their name is that of the identity, and changes with it in a takeover. */
  readonly options: ReplicaOptions
  /** All writes to the directory must use these ports, which keep `space` up to date. */
  readonly ports: ReplicaPorts
  readonly space: DiskSpace
  readonly smallFiles: SmallFiles
  readonly membership: MembershipFile
  readonly oldFiles: OldFiles
  private state: StateDirectory | undefined
  private log: DurableLog | undefined
  private journal: CallJournal | undefined
  private readonly lock: Kv
  private readonly given: ReplicaOptions

  /**
   * Locks the directory, then reads or makes the identity. Throws `IdentityLost`, `InvalidArgument`, `DirectoryUnusable`,
   * `DirectoryLocked`, `DiskFull`.
   */
  static async open(given: ReplicaOptions, unmetered: ReplicaPorts): Promise<DataDirectory> {
    const { dataDir } = given
    await unmetered.files.makeDirectory(dataDir)
    const space = await DiskSpace.open(unmetered, dataDir, given.minFreeDiskBytes)
    const options = { ...given, sizes: sizesForDisk(given.sizes, space.totalBytes) }
    const files = meteredFiles(unmetered.files, space)
    const kv = meteredKv(unmetered.kv, space)
    const ports = { ...unmetered, files, kv }
    // Without the lock, a second process that forms or joins would remove the files that the first process has made.
    const lock = await lockDirectory(files, kv, dataDir)
    try {
      const oldFiles = new OldFiles(ports, dataDir)
      if (options.discovery !== undefined) await oldFiles.open()
      const smallFiles = smallFilesIn(files, dataDir)
      const identity = await DataDirectory.identify(options, ports, smallFiles.identity)
      if (identity.stage === 'member') await checkProtocol(options, ports.files, identity.bootstrap)
      const keys = await MemberKeys.open(ports, smallFiles.keys)
      checkKeys(keys, identity, identity.bootstrap ?? [])
      const opened = { space, identity, keys, oldFiles, smallFiles, lock }
      return new DataDirectory(options, ports, opened)
    } catch (error) {
      await lock.close()
      throw error
    }
  }

  private static async identify(options: ReplicaOptions, ports: ReplicaPorts, file: SmallFile): Promise<Identity> {
    const { files, random } = ports
    const { dataDir, discovery, name } = options
    const found = await loadIdentity(file)
    if (found !== undefined) {
      await checkNotMoving(files, dataDir)
      if (found.name !== name && discovery === undefined) {
        throw new NitroError('InvalidArgument', wrongName(dataDir, found.name, name), {
          details: { name, found: found.name },
        })
      }
      // The file's directory entry may only be in the cache, if the process that wrote it died before syncing.
      await files.syncDirectory(dataDir)
      return found
    }
    const entries = await files.list(dataDir)
    await checkNotAwaitingRestore(files, dataDir, entries)
    const left = entries.filter((entry) => dataNames.includes(entry))
    if (left.length > 0) {
      throw new NitroError(
        'IdentityLost',
        `${dataDir} holds ${left.join(' and ')} but no identity file: it is damaged and must not be used`,
        { details: { name } },
      )
    }
    const incarnation = random.bytes(incarnationBytes)
    const identity: Identity = {
      // Replicas share their options, and a name has at most 63 characters.
      name: discovery === undefined ? name : `${name.slice(0, 54)}-${hex(incarnation).slice(0, 8)}`,
      incarnation,
      clusterId: undefined,
      raftId: undefined,
      bootstrap: undefined,
      stage: 'new',
    }
    await file.write(encodeIdentity(identity))
    return identity
  }

  private constructor(
    options: ReplicaOptions,
    ports: ReplicaPorts,
    opened: Pick<DataDirectory, 'space' | 'identity' | 'keys' | 'oldFiles' | 'smallFiles'> & { readonly lock: Kv },
  ) {
    const { space, identity, keys, oldFiles, smallFiles, lock } = opened
    this.given = options
    this.options = Object.defineProperty({ ...options }, 'name', { get: () => this.identity.name })
    this.ports = ports
    this.space = space
    this.identity = identity
    this.keys = keys
    this.oldFiles = oldFiles
    this.smallFiles = smallFiles
    this.membership = new MembershipFile(smallFiles.membership, ports.logger)
    this.lock = lock
  }

  /** Reads the identity and the keys after a takeover has replaced them. Makes a new identity if there is none. */
  async identifyAgain(): Promise<void> {
    const { given, ports, smallFiles } = this
    const identity = await DataDirectory.identify(given, ports, smallFiles.identity)
    this.keys = await MemberKeys.open(ports, smallFiles.keys)
    this.identity = identity
  }

  /** A machine with this node's programs. */
  newMachine(readBlock: BlockReader): Machine {
    return newMachine(this.options, this.ports, readBlock)
  }

  /** Describes the backup that this directory was made from; empty when there was none. All founders must have the same text. */
  prepareSeed(isFresh = false): Promise<string> {
    const { dataDir, peers, programs } = this.options
    const isAgreed = this.identity.stage === 'intent' && Object.keys(peers).length > 1
    return prepareSeed(this.ports, dataDir, manifestOf(programs), isAgreed, isFresh)
  }

  private async save(identity: Identity): Promise<void> {
    await this.smallFiles.identity.write(encodeIdentity(identity))
    this.identity = identity
  }

  /** Makes the founding list durable. */
  async saveIntent(founders: readonly Founder[]): Promise<void> {
    await this.save({ ...this.identity, stage: 'intent', bootstrap: founders })
    this.ports.hooks?.('bootstrap:intent-saved')
  }

  /** Records durably that this directory joins a cluster, and founds none. */
  saveJoining(): Promise<void> {
    return this.save({ ...this.identity, stage: 'joining', bootstrap: undefined })
  }

  /** Creates the log and state of a founding member. Discards the files of an interrupted earlier attempt. */
  async form(founders: readonly Founder[]): Promise<MemberData> {
    this.ports.hooks?.('bootstrap:before-form')
    const clusterId = this.ports.crypto.sha256(foundingBytes(founders))
    const configuration = foundingConfiguration(clusterId, founders)
    const raftId = founders.findIndex((one) => one.name === this.identity.name) + 1
    const data = await this.create(raftId, configuration, async (machine, state, log) => {
      const isRestored = machine.appliedIndex > 0
      if (isRestored) {
        await saveOrigin(this.ports, this.options.dataDir, machine)
        machine.raiseRevision(await revisionGapOf(this.ports.files, this.options.dataDir, machine.revision))
        warnIfAheadOfClock(this.ports.logger, machine.revision, this.ports.clock.wallMs())
      }
      startRevisions(machine, founders)
      if (machine.auth.unsignedRole !== undefined && operatorOf(founders) === undefined) {
        // Only operators can end the requirement, or give a key to an administrator who has lost theirs.
        machine.auth.requireSignatures(undefined)
        this.ports.logger.warn({}, 'the backup required signatures, but this cluster has no operator and does not')
      }
      const index = machine.appliedIndex + 1
      const term = machine.appliedTerm + 1
      machine.applyConfiguration(index, term, encodeConfiguration(configuration))
      if (isRestored) machine.separateCredentials()
      const flush = machine.seal()
      if (flush !== undefined) {
        await state.write(flush.changes)
        machine.flushed(flush)
      }
      await log.write({ entries: [], hardState: { term, vote: 0, commit: index }, snapshot: { index, term } })
      return { index, term, revision: machine.revision, configuration }
    })
    await this.save({ ...this.identity, stage: 'member', clusterId, raftId })
    await removeSeed(this.ports.files, this.options.dataDir)
    return { ...data, isFounded: true }
  }

  /** Makes the empty log and state of an admitted member, which gets all its state by snapshot. */
  async admit(configuration: Configuration, raftId: number): Promise<MemberData> {
    const data = await this.create(raftId, configuration, () =>
      Promise.resolve({ index: 0, term: 0, revision: 0, configuration: { ...configuration, confState: noVoters } }),
    )
    await this.save({ ...this.identity, stage: 'member', clusterId: configuration.clusterId, raftId })
    return data
  }

  /** On a full disk, waits for room and begins anew. A restore fails instead, since its backup may never fit. */
  private async create(raftId: number, configuration: Configuration, fill: Fill): Promise<MemberData> {
    try {
      return await this.createFiles(raftId, configuration, fill)
    } catch (error) {
      if (!isNitroError(error, 'DiskFull') || (await hasSeed(this.ports.files, this.options.dataDir))) throw error
      return this.space.retryWithRoom(error, async () => {
        await this.abandonFiles()
        return this.createFiles(raftId, configuration, fill)
      })
    }
  }

  /** Closes the files of a failed attempt. Errors do not matter, since the next attempt removes these files. */
  private async abandonFiles(): Promise<void> {
    const opened = [this.state, this.log, this.journal]
    this.state = this.log = this.journal = undefined
    for (const one of opened) await one?.close().catch(() => undefined)
  }

  private async createFiles(raftId: number, configuration: Configuration, fill: Fill): Promise<MemberData> {
    const { files } = this.ports
    const { dataDir } = this.options
    for (const name of dataNames) await files.remove(`${dataDir}/${name}`)
    await files.syncDirectory(dataDir)
    const state = await this.openState(false)
    const machine = this.newMachine(blockReader(() => state.kv))
    await loadSeed(this.ports, this.options.dataDir, machine, state)
    const log = await this.openLog(true)
    const position = await fill(machine, state, log)
    await state.verified()
    if (this.keepsJournal) await files.remove(`${dataDir}/${journalName}`)
    const data = await this.withJournal({ raftId, log, state, machine, position }, undefined)
    const { index, term } = position
    await this.smallFiles.membership.write(encodeMembership({ index, term, configuration }))
    if (this.options.consensus === 'bft') await createVoteLog(this.ports, voteLogLocation(this.options, this.identity))
    return data
  }

  private get keepsJournal(): boolean {
    return this.options.programs.length > 0 && this.options.isInMemory !== true
  }

  private async withJournal(data: MemberData, copy: MembershipCopy | undefined): Promise<MemberData> {
    if (!this.keepsJournal) return data
    const { dataDir: directory, programs, sizes } = this.options
    this.journal = await CallJournal.open({
      files: this.ports.files,
      logger: this.ports.logger,
      directory,
      programs,
      appliedIndex: data.position.index,
      isAlone: (copy ?? data.position).configuration.members.length === 1,
      pageRecords: sizes.capacity,
    })
    return { ...data, journal: this.journal }
  }

  private async openState(expected: boolean, ignoreMarker = false): Promise<StateDirectory> {
    this.state = await openState({ ...this.stateOptions(), expected, ignoreMarker })
    return this.state
  }

  /** Opens the log. Of the entries that the state has applied, it keeps no more than a running node does. */
  private async openLog(create: boolean, applied = 0): Promise<DurableLog> {
    const { files, crypto, scheduler, clock, metrics, hooks } = this.ports
    const { incarnation } = this.identity
    const directory = this.options.dataDir
    const { logSegmentBytes: segmentBytes, logRetainBytes } = this.options.sizes
    // Keep the last applied entry, because its term is compared with the state's later.
    const retain = { index: applied - 1, bytes: logRetainBytes }
    this.log = await openLog({
      files,
      crypto,
      scheduler,
      clock,
      metrics,
      hooks,
      directory,
      incarnation,
      create,
      segmentBytes,
      retain,
    })
    return this.log
  }

  /** Opens log and state of a member. Throws `LogDamaged`. */
  async openMember(): Promise<MemberData> {
    const copy = await this.membership.read()
    if (copy !== undefined) {
      checkKeys(this.keys, this.identity, copy.configuration.members)
      this.comparePeers(copy.configuration)
    }
    return this.withJournal(await this.openLogAndState(copy), copy)
  }

  private async openLogAndState(copy: MembershipCopy | undefined): Promise<MemberData> {
    const { logger } = this.ports
    // The state is opened first: its database lock keeps a second process out before anything is written.
    const alone = copy === undefined || copy.configuration.members.length === 1
    const opened = await this.tryState(alone)
    const log = await this.openLog(false, opened instanceof NitroError ? 0 : opened.machine.appliedIndex)
    const raftId = present(this.identity.raftId, 'the raft id of a member')
    if (opened instanceof NitroError) {
      logger.error({ reason: opened.message }, 'the state is damaged')
      // Starts die for many reasons. Such a state may be intact, so it is not removed to rebuild it from the log.
      const mayBeIntact = opened.details['crashedStarts'] !== undefined
      return mayBeIntact ? this.awaitingPeer(raftId, log, copy) : this.withoutState(raftId, log, copy)
    }
    const { state, machine } = opened
    if (machine.appliedIndex + 1 < log.firstIndex()) {
      logger.error({ applied: machine.appliedIndex, first: log.firstIndex() }, 'the state ends before the log begins')
      await state.close()
      return this.withoutState(raftId, log, copy)
    }
    // The log may end before the state, or have an entry there that was never committed and that other members have replaced.
    if (log.term(machine.appliedIndex) !== machine.appliedTerm) {
      await log.write({ entries: [], snapshot: { index: machine.appliedIndex, term: machine.appliedTerm } })
    }
    const configuration =
      machine.configuration.length > 0
        ? decodeConfiguration(machine.configuration)
        : configurationWithoutVoters(this.identity, copy)
    const position = {
      index: machine.appliedIndex,
      term: machine.appliedTerm,
      revision: machine.revision,
      configuration,
    }
    // If the state is lost later, this copy lists the members to fetch it from.
    if (copy === undefined && machine.configuration.length > 0) this.membership.remember(position)
    return { raftId, log, state, machine, position }
  }

  /**
   * Opens and loads the state. If `alone`, no peer could supply another state, so the marker of an interrupted start is
   * ignored.
   */
  private async tryState(alone: boolean): Promise<{ state: StateDirectory; machine: Machine } | NitroError> {
    try {
      const state = await this.openState(true, alone)
      const machine = this.newMachine(blockReader(() => state.kv))
      try {
        await loadMachine(machine, state, new LoadProgress(this.ports))
        await state.verified()
        return { state, machine }
      } catch (error) {
        await state.close()
        throw error
      }
    } catch (error) {
      if (isNitroError(error, 'StateDamaged')) return error
      throw error
    }
  }

  /**
   * Recovers from a damaged state. A log that was never compacted is replayed from the founding; otherwise the state
   * must come from a peer.
   */
  private async withoutState(raftId: number, log: DurableLog, copy: MembershipCopy | undefined): Promise<MemberData> {
    const { bootstrap, clusterId } = this.identity
    if (log.firstIndex() !== 2 || bootstrap === undefined || clusterId === undefined)
      return this.awaitingPeer(raftId, log, copy)
    this.ports.logger.warn({ last: log.lastIndex() }, 'rebuilding the state from the log')
    const state = await this.freshState()
    const configuration = foundingConfiguration(clusterId, bootstrap)
    const machine = this.newMachine(blockReader(() => state.kv))
    replayFounding(machine, bootstrap, configuration)
    const position = { index: 1, term: 1, revision: machine.revision, configuration }
    // This copy lists only the founders until replay reaches later changes. That is better than no copy if the state is
    // damaged again.
    if (copy === undefined) this.membership.remember(position)
    return { raftId, log, state, machine, position, isRebuilding: true }
  }

  /** The damaged state may be the only one left in the whole cluster, so its files stay until a peer has sent another state. */
  private async awaitingPeer(raftId: number, log: DurableLog, copy: MembershipCopy | undefined): Promise<MemberData> {
    this.ports.logger.warn({ first: log.firstIndex() }, 'fetching the state from a peer')
    this.state = await openTemporaryState({ ...this.stateOptions(), expected: true })
    return { raftId, log, state: this.state, machine: undefined, position: this.positionWithoutState(log, copy) }
  }

  private stateOptions(): Omit<StateOptions, 'expected'> {
    const { files, kv, crypto, hooks, logger } = this.ports
    const { longValueBytes, valueFileBytes } = this.options.sizes
    return { files, kv, crypto, logger, hooks, directory: this.options.dataDir, longValueBytes, valueFileBytes }
  }

  private async freshState(): Promise<StateDirectory> {
    await this.ports.files.remove(`${this.options.dataDir}/state`)
    const state = await this.openState(false)
    await state.verified()
    return state
  }

  /**
   * The position of a node without state: the index of the member table's copy, if the log has the same term there; otherwise the last
   * index that the node knows to be committed. Above that, the cluster may have other entries than this log.
   */
  private positionWithoutState(log: DurableLog, copy: MembershipCopy | undefined): DurablePosition {
    if (copy === undefined) {
      throw new NitroError(
        'LogDamaged',
        'both the state and the copy of the member table are damaged, so nobody can be asked; replace this member',
      )
    }
    const start = log.firstIndex() - 1
    const agreed = log.term(copy.index) === copy.term ? copy.index : Math.min(log.hardState.commit, log.lastIndex())
    const index = copy.index <= start ? start : Math.max(agreed, start)
    const term = log.term(index)
    if (typeof term === 'string') throw new NitroError('LogDamaged', `the term at index ${index} is ${term}`)
    return { index, term, revision: 0, configuration: copy.configuration }
  }

  /**
   * Warns about configured `peers` that are not in the member table. An existing member ignores `peers`, so the
   * operator would wait for them forever.
   */
  private comparePeers(configuration: Configuration): void {
    const strangers = Object.keys(this.options.peers).filter((name) => memberByName(configuration, name) === undefined)
    if (strangers.length === 0) return
    const members = configuration.members.map((member) => member.name)
    this.ports.logger.warn(
      { members, strangers },
      'this directory is a member of a cluster already: peers it does not know are ignored and enter with --join',
    )
  }

  /**
   * Waits for background writes and releases the lock. Closes log and state only if `alone`, which means that no group
   * has taken them over.
   */
  async close(alone: boolean): Promise<void> {
    await Promise.all(Object.values(this.smallFiles).map((file) => file.idle()))
    try {
      if (alone) {
        await this.state?.close()
        await this.log?.close()
        await this.journal?.close()
      }
    } finally {
      await this.space.close()
      await this.lock.close()
    }
  }
}

/**
 * Throws `IdentityLost` if this member's keys have changed. A sole member may continue with new keys, since no peer
 * knew the old ones.
 */
function checkKeys(keys: MemberKeys, { name, incarnation }: Identity, members: readonly Founder[]): void {
  const self = members.find((one) => equalBytes(one.incarnation, incarnation))
  if (members.length > 1) keys.check(name, self?.keys)
}

const noVoters = { voters: [], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }

function configurationWithoutVoters(identity: Identity, copy: MembershipCopy | undefined): Configuration {
  if (copy === undefined) return emptyConfiguration(present(identity.clusterId, 'the cluster id of a member'))
  return { ...copy.configuration, confState: noVoters }
}

function wrongName(dataDir: string, found: string, name: string): string {
  return `name: ${dataDir} holds the data of ${found}; start it as ${found}, or give ${name} a directory of its own`
}
