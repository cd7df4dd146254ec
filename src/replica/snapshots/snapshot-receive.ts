/**
 * Receiving a snapshot: chunks are verified and written into a second database as they arrive, and a machine is loaded from
 * the same records. The node switches to them only when count, hash and digest are right. Until then the node's own state is
 * untouched, and a crash leaves only a directory that the next start removes.
 */
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { KvChange, KvView, Logger } from '../../../base/index.ts'
import type { Message } from '../../../consensus/index.ts'
import type { BlockReader, Machine } from '../../../execution/index.ts'
import { SnapshotReceiver } from '../../disk/index.ts'
import type { Replacement, StateDirectory } from '../../disk/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { encodeControl } from './snapshot-frames.ts'
import { blockReader } from '../data/state-reader.ts'

/** A state that is complete and verified, but not yet in use. */
export interface ReceivedState {
  readonly machine: Machine
  readonly replacement: Replacement
  /** The raft message to step; undefined for a repair. */
  readonly message: Message | undefined
  /** The sender, if an operator has chosen its state. */
  readonly chosenFrom?: number
  /** The sender, if the member can do without this state. */
  readonly spareFrom?: number
}

export interface IncomingSnapshotOptions {
  readonly id: number
  readonly from: number
  readonly message: Message | undefined
  readonly ports: ReplicaPorts
  readonly logger: Logger
  readonly state: StateDirectory
  readonly newMachine: (readBlock: BlockReader) => Machine
  /** Records are gathered up to this size, since each write takes two syncs. */
  readonly batchBytes: number
  /** Settles when nothing of an earlier snapshot is left on disk. */
  readonly cleared: Promise<void>
  readonly send: (payload: Uint8Array) => void
  readonly completed: (received: ReceivedState) => void
  /** The state needs programs that this node does not have. */
  readonly unable: (error: unknown) => void
  /** The snapshot was not taken; `cleared` settles when nothing of it is left on disk. */
  readonly failed: (cleared: Promise<void>, error: unknown) => void
  /** With BFT: the maximum size of the state in bytes, and a check that throws unless it has the expected digest. */
  readonly check?: { readonly bytes: number; readonly run: (state: KvView) => Promise<void> } | undefined
}

interface Target {
  readonly replacement: Replacement
  readonly machine: Machine
  readonly reader: SnapshotReceiver
}

export class IncomingSnapshot {
  readonly options: IncomingSnapshotOptions
  private readonly queue: { readonly number: number; readonly chunk: Uint8Array }[] = []
  private readonly unwritten: KvChange[] = []
  /** How much of the snapshot had arrived at the last write. */
  private writtenBytes = 0
  private next = 0
  private working = false
  private over = false
  private target: Promise<Target> | undefined

  constructor(options: IncomingSnapshotOptions) {
    this.options = options
  }

  /** Whether all chunks that arrived were handled, so that the next step is the sender's. */
  get idle(): boolean {
    return !this.working
  }

  /** Takes a chunk. A chunk that is not the next one is ignored; `resume` asks for the next one again. */
  chunk(number: number, chunk: Uint8Array): void {
    if (this.over || number !== this.next + this.queue.length) return
    this.queue.push({ number, chunk })
    if (this.working) return
    this.working = true
    this.work().then(
      () => (this.working = false),
      (error: unknown) => {
        if (this.over) return
        this.options.logger.error({ reason: messageOf(error), from: this.options.from }, 'snapshot not taken')
        this.fail(error)
        // This node can't go on with any other snapshot either.
        if (isNitroError(error, 'UnsupportedVersion')) this.options.unable(error)
      },
    )
  }

  private async work(): Promise<void> {
    this.target ??= this.open()
    const { replacement, machine, reader } = await this.target
    while (this.queue.length > 0 && !this.over) {
      const { chunk } = this.queue[0] as { readonly chunk: Uint8Array }
      const complete = await reader.accept(chunk)
      const { check } = this.options
      if (check !== undefined && reader.bytes > check.bytes)
        throw new NitroError('SnapshotInvalid', 'the snapshot is longer than its sender announced')
      if (complete === 'done' || reader.bytes - this.writtenBytes >= this.options.batchBytes) {
        this.writtenBytes = reader.bytes
        await replacement.write(this.unwritten.splice(0))
      }
      // Verify the state before acting on its content.
      if (complete === 'done') await check?.run(replacement.kv)
      this.queue.shift()
      this.next++
      if (this.over) return
      if (complete === 'done') {
        machine.finishLoad()
        this.over = true
        this.options.send(encodeControl({ type: 'done', id: this.options.id, ok: true }))
        this.options.completed({ machine, replacement, message: this.options.message })
        return
      }
      this.options.send(encodeControl({ type: 'want', id: this.options.id, next: this.next, resume: false }))
    }
  }

  private async open(): Promise<Target> {
    const { state, newMachine, ports, cleared, from, logger } = this.options
    logger.info({ from }, 'receiving a snapshot')
    await cleared
    const replacement = await state.beginReplacement()
    const machine = newMachine(blockReader(() => replacement.kv))
    const reader = new SnapshotReceiver(ports.crypto, {
      records: (batch) => {
        for (const { key, value } of batch) if (value !== undefined) machine.load(key, value)
        for (const record of batch) this.unwritten.push(record)
      },
    })
    return { replacement, machine, reader }
  }

  /** The sender began again after a broken link: tells it where to go on. False if the sender does not keep that chunk any more. */
  resume(first: number): boolean {
    if (this.over) return true
    const next = this.next + this.queue.length
    if (first > next) return false
    this.options.send(encodeControl({ type: 'want', id: this.options.id, next, resume: true }))
    return true
  }

  /** Gives the snapshot up; resolves when everything written for it is removed. */
  async abort(): Promise<void> {
    if (this.over) return
    this.over = true
    this.queue.length = 0
    try {
      await (await this.target)?.replacement.abort()
    } catch (error) {
      this.options.logger.warn({ reason: messageOf(error) }, 'half a snapshot was left behind')
    }
  }

  private fail(error: unknown): void {
    this.options.send(encodeControl({ type: 'done', id: this.options.id, ok: false }))
    this.options.failed(this.abort(), error)
  }
}
