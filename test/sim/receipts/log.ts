/** What the honest members have applied, as far as signed commands go. Checkers compare with it, and liars read it. */
import type { Entry } from '../../../consensus/index.ts'
import type { Vote } from '../../../consensus/simplex/index.ts'
import { decodeFrameCommand, forEachCommandOf, isFrameCommand } from '../../../execution/index.ts'
import type { KvEntry, Machine, SignedFrame } from '../../../execution/index.ts'
import { changeIn } from '../../../src/proofs/block-proof.ts'
import { decodeChange } from '../../../src/proofs/signed-change.ts'
import type { SignedChange } from '../../../src/proofs/signed-change.ts'
import type { Picture } from '../../simulator/checkers/checker.ts'

export interface LoggedEntry {
  readonly epoch: number
  readonly logTime: number
  readonly wallTime: number
  readonly frames: readonly SignedFrame[]
}

export class SignedLog implements Picture {
  /** The highest index that a member has applied, and that member's machine. */
  index = 0
  machine: Machine | undefined
  /** The highest view in which a member has voted. */
  view = 0
  /** The entries with frames, by index. */
  readonly entries = new Map<number, LoggedEntry>()
  /** The true results that liars have got from their own members, by `index/position`. */
  readonly results = new Map<string, Uint8Array>()
  /** One for each epoch that has ended. */
  readonly changes: SignedChange[] = []
  /** The entries of locks and elections that exist, by their keys. */
  readonly syncEntries = new Map<string, Pick<KvEntry, 'createRevision' | 'version' | 'lease' | 'value'>>()
  /** Whether signatures have been required. */
  isRequired = false
  /** Called after each new index. */
  readonly listeners: ((index: number, machine: Machine) => void)[] = []
  private revision = 0

  get epoch(): number {
    return this.changes.length
  }

  voted(_node: string, { view }: Vote): void {
    this.view = Math.max(this.view, view)
  }

  applied(_node: string, { data, index, type }: Entry, machine: Machine): void {
    if (index <= this.index) return
    this.index = index
    this.machine = machine
    this.isRequired ||= machine.auth.unsignedRole !== undefined
    if (type === 'normal') this.readFrames(index, data, machine)
    const change = type === 'block' ? changeIn(data).change : undefined
    if (change !== undefined) this.changes.push(decodeChange(change))
    this.readSyncEntries(machine)
    for (const listener of this.listeners) listener(index, machine)
  }

  private readFrames(index: number, entry: Uint8Array, { logTime, wallTime }: Machine): void {
    const frames: SignedFrame[] = []
    forEachCommandOf(entry, (command) => {
      if (isFrameCommand(command)) frames.push(decodeFrameCommand(command.slice()))
    })
    if (frames.length > 0) this.entries.set(index, { epoch: this.epoch, logTime, wallTime, frames })
  }

  private readSyncEntries(machine: Machine): void {
    const from = this.revision + 1
    this.revision = machine.revision
    if (machine.revision < from || machine.compactRevision > from) return
    machine.visitEvents(from, (event) => {
      const { createRevision, key, kind, lease, version } = event
      if (kind === 'delete') this.syncEntries.delete(key)
      else if (key.startsWith('\0s'))
        this.syncEntries.set(key, { createRevision, version, lease, value: event.value().slice() })
      return true
    })
  }
}
