/**
 * Reads all that the data directory of a surviving member holds: its state, and its log to the end.
 *
 * A member learns that an entry is committed only after the leader has answered, so the entries beyond its commit index
 * may have been acknowledged. They are all applied. The clients of the others got no answer, and must expect either outcome.
 *
 * Reading changes the directory, so callers pass a copy.
 */
import { NitroError, equalBytes, hex, isNitroError } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { flagsUpTo, signedBatchesFlag } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { discardState, incarnationOfLog, openLog, openState, readIdentity, salvageLog } from '../../disk/index.ts'
import type { DurableLog, Identity, StateDirectory } from '../../disk/index.ts'
import { newMachine, replayFounding } from '../data/new-machine.ts'
import { protocolOf } from '../data/protocol.ts'
import { blockReader, loadMachine } from '../data/state-reader.ts'
import { voteLogLocation } from '../data/vote-log-files.ts'
import { AlarmFile } from '../divergence/alarm-file.ts'
import { ReportFile } from '../interruptions/report-file.ts'
import { emptyReport } from '../interruptions/report.ts'
import { decodeConfiguration, foundingConfiguration } from '../members/configuration.ts'
import type { Consensus } from '../ports/protocols.ts'
import { CallJournal } from '../data/call-journal.ts'
import { chunksOf } from '../snapshots/backup.ts'
import { smallFilesIn } from '../data/small-files.ts'
import type { SurvivorOptions, SurvivorPorts } from './options.ts'
import { Replay } from './replay.ts'

type Position = Pick<Entry, 'index' | 'term'>

/** What a member's directory holds when its log has been applied to the end. */
export interface SurvivorData {
  readonly member: string
  /** 64 hexadecimal digits. */
  readonly clusterId: string
  readonly consensus: Consensus
  /** The term and the index of the last entry. */
  readonly term: number
  readonly index: number
  /** The last index that the member knew to be committed. */
  readonly commit: number
  readonly revision: number
  readonly keys: number
  /** The time of the last entry with commands, in ms since 1970; 0 if there was none. */
  readonly lastWriteMs: number
  /** Whether the cluster has a certificate authority, and with it a cluster secret. */
  readonly hasAuthority: boolean
  /** Whether the cluster refused plain text. */
  readonly requiresTls: boolean
  /** Damage that was found, and other reasons to doubt the data. */
  readonly warnings: readonly string[]
}

/** A directory that has been read. It must be closed. */
export interface OpenSurvivor {
  readonly data: SurvivorData
  /** The public keys for which the state has a copy of the cluster secret; as latin1. */
  readonly sealedFor: ReadonlySet<string>
  /** The whole state, as the chunks of a backup. */
  chunks(): AsyncIterable<Uint8Array>
  close(): Promise<void>
}

/**
 * Throws `StateDamaged` if the directory has no usable state; `UnsupportedVersion` and `ReplayRefused` if the programs are not
 * those of the member; and the errors of the disk.
 */
export async function openSurvivor(
  directory: string,
  options: SurvivorOptions,
  ports: SurvivorPorts,
): Promise<OpenSurvivor> {
  const reader = new SurvivorReader(directory, options, ports, 'raft')
  try {
    return await readOrClose(reader)
  } catch (error) {
    // A member of a BFT cluster that has lost its votes and its log is recognized only by this flag.
    const missing = isNitroError(error, 'UnsupportedVersion') ? String(error.details['missing']).split(', ') : []
    if (reader.consensus === 'bft' || !missing.includes(`flag ${signedBatchesFlag}`)) throw error
    return readOrClose(new SurvivorReader(directory, options, ports, 'bft'))
  }
}

async function readOrClose(reader: SurvivorReader): Promise<OpenSurvivor> {
  try {
    return await reader.read()
  } catch (error) {
    await reader.state?.close()
    throw error
  }
}

class SurvivorReader {
  /** It changes to BFT if the directory has any sign of that. */
  consensus: Consensus
  state: StateDirectory | undefined
  private readonly directory: string
  private readonly options: SurvivorOptions
  private readonly ports: SurvivorPorts
  private readonly warnings: string[] = []
  private identity: Identity | undefined
  /** From the identity, or else from the log. */
  private incarnation: Uint8Array | undefined
  private commit = 0

  constructor(directory: string, options: SurvivorOptions, ports: SurvivorPorts, consensus: Consensus) {
    this.consensus = consensus
    this.directory = directory
    this.options = options
    this.ports = ports
  }

  async read(): Promise<OpenSurvivor> {
    const { directory, ports } = this
    this.identity = await readIdentity(ports.files, directory).catch((error: unknown) => {
      if (!isNitroError(error, 'IdentityLost')) throw error
      return undefined
    })
    this.incarnation = this.identity?.incarnation ?? (await incarnationOfLog({ ...ports, directory }))
    if (this.identity === undefined) this.warnings.push('the identity file is missing or damaged')
    const protocol = await protocolOf(ports.files, directory, this.identity?.bootstrap)
    const log = await this.openLog()
    if (protocol === 'bft' || (log !== undefined && hasBlocks(log))) this.consensus = 'bft'
    try {
      const machine = await this.load(log)
      await this.replay(machine, await this.entriesAfter(machine, log))
      return await this.result(machine)
    } finally {
      await log?.close()
    }
  }

  /** Undefined if the log is damaged. */
  private async openLog(): Promise<DurableLog | undefined> {
    const { directory, incarnation, ports } = this
    if (incarnation === undefined) return undefined
    try {
      return await openLog({ ...ports, directory, incarnation, create: false })
    } catch (error) {
      if (!isNitroError(error, 'LogDamaged')) throw error
      return undefined
    }
  }

  /** Loads the state. If that is damaged, a log that still has its first entry replaces it. */
  private async load(log: DurableLog | undefined): Promise<Machine> {
    try {
      const machine = await this.openState(true)
      await loadMachine(machine, this.state as StateDirectory)
      if (machine.configuration.length > 0) return machine
      throw new NitroError('StateDamaged', 'the member had joined, but had not received a state yet')
    } catch (error) {
      const { bootstrap, clusterId } = this.identity ?? {}
      const isWhole = log?.firstIndex() === 2 && bootstrap !== undefined && clusterId !== undefined
      if (!isNitroError(error, 'StateDamaged') || !isWhole) throw error
      await this.state?.close()
      this.state = undefined
      await discardState(this.ports.files, this.directory)
      this.warnings.push('the state is damaged, and was rebuilt from the log')
      const machine = await this.openState(false)
      replayFounding(machine, bootstrap, foundingConfiguration(clusterId, bootstrap))
      return machine
    }
  }

  private async openState(expected: boolean): Promise<Machine> {
    const { consensus, directory, options, ports } = this
    const state = await openState({ ...ports, ...options.sizes, directory, expected, ignoreMarker: true })
    this.state = state
    const settings = { ...options, consensus, flags: flagsUpTo(Infinity, consensus) }
    return newMachine(
      settings,
      ports,
      blockReader(() => state.kv),
    )
  }

  private async entriesAfter(machine: Machine, log: DurableLog | undefined): Promise<readonly Entry[]> {
    const state = { index: machine.appliedIndex, term: machine.appliedTerm }
    this.commit = state.index
    const written = log === undefined ? await this.salvagedEntries(state) : this.entriesOfLog(log, state)
    return this.consensus === 'bft' ? [...written, ...(await this.entriesOfVotes(written.at(-1) ?? state))] : written
  }

  private entriesOfLog(log: DurableLog, state: Position): readonly Entry[] {
    if (state.index + 1 < log.firstIndex()) {
      this.warnings.push(`the state ends at entry ${state.index}, before the log begins, so the log cannot be used`)
      return []
    }
    // The state may have come in a snapshot that the log has not followed yet.
    const continues = log.term(state.index) === state.term && state.index < log.lastIndex()
    const found = continues ? log.entries(state.index + 1, log.lastIndex() + 1, Number.MAX_SAFE_INTEGER) : []
    const written = typeof found === 'string' ? [] : found
    this.commit = Math.max(state.index, Math.min(log.hardState.commit, state.index + written.length))
    return written
  }

  private async salvagedEntries(state: Position): Promise<readonly Entry[]> {
    const { directory, incarnation, ports } = this
    const salvaged = incarnation && (await salvageLog({ ...ports, directory }, incarnation, state))
    const { entries = [], commit = 0, lastIndex = 0 } = salvaged ?? {}
    const end = state.index + entries.length
    this.commit = Math.max(state.index, Math.min(commit, end))
    const loss =
      lastIndex > end ? `later writes are lost, at least to entry ${lastIndex}` : 'later writes may be missing'
    this.warnings.push(`the log is damaged, and is used up to entry ${end}: ${loss}`)
    return entries
  }

  private async entriesOfVotes(last: Position): Promise<readonly Entry[]> {
    const { incarnation } = this
    if (incarnation === undefined) return []
    const location = voteLogLocation({ ...this.options, dataDir: this.directory }, { incarnation })
    try {
      return await (await this.simplex()).unwrittenEntries(this.ports, location, last)
    } catch (error) {
      if (!isNitroError(error, 'LogDamaged')) throw error
      this.warnings.push('the vote log is damaged, so the last writes may be missing')
      return []
    }
  }

  private simplex(): Promise<typeof import('../simplex/index.ts')> {
    return this.ports.loadSimplex?.() ?? import('../simplex/index.ts')
  }

  private async replay(machine: Machine, entries: readonly Entry[]): Promise<void> {
    const { directory, incarnation, options, ports } = this
    const { programs, sizes, upTo } = options
    const applied = entries.filter(({ index }) => index <= upTo)
    if (applied.length < entries.length)
      this.warnings.push(`the last ${entries.length - applied.length} entries were left out, as requested`)
    if (machine.appliedIndex > upTo)
      this.warnings.push(`the state already has the entries up to ${machine.appliedIndex}, which cannot be left out`)
    const configure = this.consensus === 'bft' ? (await this.simplex()).applyBlock : keepConfiguration
    const reportFile =
      incarnation && new ReportFile(smallFilesIn(ports.files, directory)['interrupted-calls'], incarnation)
    await reportFile?.read().catch((error: unknown) => {
      if (!isNitroError(error, 'DataCorrupt')) throw error
      this.warnings.push('the list of skipped calls is damaged, so such calls run again')
    })
    const { appliedIndex } = machine
    const journalOptions = { ...ports, directory, programs, appliedIndex, isAlone: false, pageRecords: sizes.capacity }
    const journal = programs.length > 0 ? await CallJournal.open(journalOptions) : undefined
    try {
      const state = this.state as StateDirectory
      const report = reportFile?.report ?? emptyReport
      const replay = new Replay({ machine, state, journal, report, configure }, options, ports)
      await replay.run(applied)
      this.warnings.push(...replay.warnings)
    } finally {
      await journal?.close()
    }
  }

  private async result(machine: Machine): Promise<OpenSurvivor> {
    const { consensus, directory, ports, warnings } = this
    const alarms = new AlarmFile(smallFilesIn(ports.files, directory).divergence, ports.logger)
    await alarms.load()
    if (alarms.record.alarm !== undefined) warnings.push("the members' states differed, and this one may be wrong")
    const { appliedIndex: index, appliedTerm: term, revision, trust } = machine
    const configuration = decodeConfiguration(machine.configuration)
    const { publicKeys } = this.options
    const listed = configuration.members.find(({ keys }) => keys && publicKeys && equalBytes(keys, publicKeys))
    const data: SurvivorData = {
      member: this.identity?.name ?? listed?.name ?? '',
      clusterId: hex(configuration.clusterId),
      consensus,
      term,
      index,
      commit: Math.min(this.commit, index),
      revision,
      keys: machine.keyCount,
      lastWriteMs: machine.wallTime,
      hasAuthority: trust.authority !== undefined,
      requiresTls: trust.isRequired,
      warnings,
    }
    const state = this.state as StateDirectory
    return {
      data,
      sealedFor: new Set(trust.seals.keys()),
      async *chunks() {
        const view = state.snapshot()
        try {
          yield* chunksOf(ports.crypto, { index, term, revision, configuration }, view)
        } finally {
          await view.close()
        }
      },
      close: () => state.close(),
    }
  }
}

function hasBlocks(log: DurableLog): boolean {
  if (log.lastIndex() < log.firstIndex()) return false
  const entries = log.entries(log.firstIndex(), log.lastIndex() + 1, Number.MAX_SAFE_INTEGER)
  return typeof entries !== 'string' && entries.some(({ type }) => type === 'block')
}

/** On Raft the machine never reads the member table, and the new cluster replaces it. */
function keepConfiguration(machine: Machine, { index, term }: Entry): void {
  machine.applyConfiguration(index, term, machine.configuration)
}

/** Whether one survivor has more of the cluster's writes than another. */
export function isAhead(one: SurvivorData, other: SurvivorData): boolean {
  // A log that ends before an entry which another member knew to be committed certainly lacks it.
  if (one.commit > other.index || other.commit > one.index) return one.commit > other.index
  // Otherwise the rule of elections holds: entries of an older term may have been overwritten.
  const order = one.term - other.term || one.index - other.index
  return order === 0 ? one.warnings.length < other.warnings.length : order > 0
}
