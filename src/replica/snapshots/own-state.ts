/**
 * Reads a member's own state again when no peer sends one. A start sets the state aside if it seems damaged, but the
 * cause may have been another, such as a shortage of memory that killed the starts of all members. They would then wait
 * for each other for ever.
 */
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { BlockReader, Machine } from '../../../execution/index.ts'
import type { StateDirectory } from '../../disk/index.ts'
import { blockReader, loadMachine } from '../data/state-reader.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { ReceivedState, Snapshots } from './snapshots.ts'

export interface OwnStateOptions {
  readonly ports: ReplicaPorts
  readonly state: StateDirectory
  readonly snapshots: Snapshots
  readonly newMachine: (readBlock: BlockReader) => Machine
}

/** Peers get this long to begin a snapshot. They go first, because reading a damaged database can kill the process. */
const patienceMs = 10_000

export class OwnState {
  private readonly options: OwnStateOptions
  private dueMs: number | undefined
  private isUseless = false

  constructor(options: OwnStateOptions) {
    this.options = options
  }

  tick(): void {
    const { ports, snapshots, state } = this.options
    if (!state.isTemporary || this.isUseless) return
    const nowMs = ports.clock.monotonicMs()
    this.dueMs ??= nowMs + patienceMs
    if (nowMs < this.dueMs || !snapshots.isUnanswered) return
    this.dueMs = Infinity
    ports.logger.warn({}, 'no peer has sent a state, so this member tries its own again')
    snapshots
      .takeOwn((minIndex) => this.load(minIndex))
      .catch((error: unknown) => {
        this.isUseless = isNitroError(error, 'StateDamaged')
        this.dueMs = undefined
        ports.logger.error({ reason: messageOf(error) }, 'this member cannot use its own state, and waits for a peer')
      })
  }

  private async load(minIndex: number): Promise<ReceivedState> {
    const replacement = await this.options.state.reopenSetAside()
    try {
      const machine = this.options.newMachine(blockReader(() => replacement.kv))
      await loadMachine(machine, replacement.kv)
      if (machine.appliedIndex >= Math.max(minIndex, 1)) return { machine, replacement, message: undefined }
      const remedy = 'if no peer has a state, restart this member, which then replays its log'
      throw new NitroError(
        'StateDamaged',
        `it ends at entry ${machine.appliedIndex}, and ${minIndex} is needed; ${remedy}`,
      )
    } catch (error) {
      await replacement.abort()
      throw error
    }
  }
}
