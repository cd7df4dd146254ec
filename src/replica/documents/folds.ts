/**
 * Connects folding (document compaction) to a member. It folds while the member leads, verifies the leader's folds
 * otherwise, and updates the document metrics.
 */
import type { MemberSender } from '../members/peers.ts'
import type { Standing } from '../members/standing.ts'
import type { Folding } from '../ports/folding.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { Comparer } from './comparer.ts'
import type { FoldTiming } from './due.ts'
import { decodeFoldFrame, encodeFoldAnswer, encodeFoldAsk } from './fold-frames.ts'
import { Folder } from './folder.ts'
import type { FolderOptions } from './folder.ts'
import type { MachineDocuments } from './reading.ts'

export interface FoldsOptions {
  readonly standing: Standing
  readonly ports: Pick<ReplicaPorts, 'clock' | 'scheduler' | 'logger' | 'metrics'>
  readonly folding: Folding
  readonly documents: () => MachineDocuments | undefined
  readonly voters: () => readonly number[]
  readonly send: (to: number, channel: Parameters<MemberSender>[1], payload: Uint8Array) => boolean
  readonly propose: FolderOptions['propose']
  readonly damaged: FolderOptions['damaged']
  readonly timing?: FoldTiming | undefined
}

const measureEveryMs = 1_000

export class Folds {
  private readonly options: FoldsOptions
  private readonly folder: Folder
  private readonly comparer: Comparer
  private measureAtMs = 0

  constructor(options: FoldsOptions) {
    this.options = options
    const { ports, folding, documents, damaged, send } = options
    const { clock, scheduler } = ports
    this.folder = new Folder({ ...options, ask: (to, ask) => send(to, 'bulk', encodeFoldAsk(ask)) })
    this.comparer = new Comparer({ clock, scheduler, folding, documents, damaged })
  }

  /** Called periodically. */
  tick(): void {
    this.folder.tick()
    const { documents, ports } = this.options
    const nowMs = ports.clock.monotonicMs()
    const known = documents()
    if (nowMs < this.measureAtMs || known === undefined) return
    this.measureAtMs = nowMs + measureEveryMs
    let updates = 0
    let bytes = 0
    for (const document of known.unfolded()) {
      updates += document.updates
      bytes += document.updateBytes
    }
    ports.metrics.set('nitrostate_store_documents', known.count)
    ports.metrics.set('nitrostate_documents_updates', updates)
    ports.metrics.set('nitrostate_documents_updates_bytes', bytes)
  }

  applied(index: number): void {
    this.folder.applied(index)
  }

  /** Handles a peer's verification request or response. Throws `MalformedFrame`. */
  message(from: number, payload: Uint8Array): void {
    const frame = decodeFoldFrame(payload)
    if ('answer' in frame) return this.folder.answered(from, frame.answer)
    void this.comparer.judge(frame.ask).then((answer) => this.options.send(from, 'control', encodeFoldAnswer(answer)))
  }

  stop(): void {
    this.options.folding.close()
  }
}
