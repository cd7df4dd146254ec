/** Dispatches incoming BFT frames to the components that handle them, and bans peers that send invalid signatures. */
import { NitroError } from '../../../base/index.ts'
import { epochOf } from '../../../consensus/simplex/index.ts'
import type { Message, Simplex } from '../../../consensus/simplex/index.ts'
import { isBadBytes } from './batches.ts'
import type { Batches } from './batches.ts'
import type { EpochInstance } from './epoch-instance.ts'
import type { VoterSet } from './voter-set.ts'
import type { Evidence } from './evidence.ts'
import type { StateTransfer } from './state-transfer.ts'
import { isStateFrame, readBftFrame } from './outbox.ts'
import type { BlockSync } from './block-sync.ts'
import type { QuorumReads } from './reads.ts'
import type { Signatures } from './signatures.ts'
import type { BftStateChecks } from './bft-state-checks.ts'

export interface InboxOptions {
  readonly delayMs: number
  readonly nowMs: () => number
  readonly instance: EpochInstance
  readonly voterSet: VoterSet
  readonly signatures: Signatures
  readonly batches: Batches
  readonly blockSync: BlockSync
  readonly reads: QuorumReads
  readonly stateTransfer: StateTransfer
  readonly evidenceStore: Evidence
  readonly states: BftStateChecks
  readonly cutOff: (member: number) => void
}

export class Inbox {
  private readonly options: InboxOptions

  constructor(options: InboxOptions) {
    this.options = options
  }

  /** Takes a frame. Throws `MalformedFrame`. */
  take(from: number, payload: Uint8Array): void {
    const { batches, instance, voterSet, stateTransfer, evidenceStore } = this.options
    const { nowMs, blockSync, reads, states } = this.options
    const { core } = instance
    // A new member that has no state yet handles only state digest frames.
    if (core === undefined && stateTransfer.installedAt === undefined && !isStateFrame(payload)) return
    try {
      readBftFrame(payload, {
        message: (message) => this.handleMessage(instance.core, from, message),
        batch: (bytes) => {
          if (batches.receive(bytes, from)) core?.contentChanged(nowMs())
        },
        wanted: (ids) => blockSync.serveBatches(from, ids),
        gone: (index) => stateTransfer.peerCompacted(from, index),
        past: (index) => blockSync.serveBackfill(from, index),
        state: (frame) => states.receive(from, frame),
        read: (frame) => reads.receive(from, frame, nowMs()),
        evidence: (proof) => evidenceStore.receive(from, proof),
        ...voterSet.reader(from),
      })
    } catch (error) {
      if (!isBadBytes(error)) throw error
      throw new NitroError('MalformedFrame', (error as NitroError).message)
    }
  }

  private handleMessage(core: Simplex | undefined, from: number, message: Message): void {
    const { instance, cutOff, delayMs, voterSet, stateTransfer, nowMs, blockSync, signatures } = this.options
    if ((epochOf(message) ?? 0) > voterSet.epochs.newest) voterSet.requestProof(from, nowMs(), delayMs)
    if (message.type === 'chain' && message.certificate === undefined && blockSync.backfill.receive(message.blocks))
      core?.contentChanged(nowMs())
    else if (message.type === 'want') blockSync.serveBlocks(core, from, message.hash, message.index)
    else if (message.type === 'chain' && stateTransfer.installedAt !== undefined)
      instance.resumeAfterTransfer(from, message)
    else if (core !== undefined && signatures.isForged(from, message, () => core.step(from, message, nowMs())))
      cutOff(from)
  }
}
