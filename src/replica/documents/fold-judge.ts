/**
 * Decides from a BFT member's own state which folds (compactions) and holds it signs. Comparing a new base with the
 * document is not enough here, because that accepts any loss of history. So every signer folds, and wants equal bytes.
 */
import { ByteReader, NitroError, latin1, messageOf } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { decodeFoldArgs, documentLimits, foldedBytesMax } from '../../../execution/index.ts'
import { equalInTurns } from '../../waiting/index.ts'
import type { Folded, Folding } from '../ports/folding.ts'
import { historyBytesMax } from './fold-schedule.ts'
import { readNewBase, readWholeDocument } from './read-document.ts'
import type { MachineDocuments, WholeDocument } from './read-document.ts'

export interface FoldJudgeOptions {
  readonly scheduler: Scheduler
  readonly folding: Folding
  readonly documents: () => MachineDocuments | undefined
  /** Called when a member asks for a signature of another base than this member's. */
  readonly differs: (name: string, asker: number) => void
}

/** The outcome of folding a document. `large`: it fits only without its history, which takes a hold. */
export type FoldAttempt =
  | ({ readonly outcome: 'folded' } & Folded)
  | { readonly outcome: 'large' }
  | { readonly outcome: 'failed' | 'differs'; readonly reason: string }

/**
 * Whether a document without a hold must get one. A failure counts too: forged updates can refer to the past in ways that
 * survive no cut within the history, and the document would then fill up and refuse all changes.
 */
export function needsHold(attempt: FoldAttempt): boolean {
  return attempt.outcome !== 'folded' || attempt.historyBytes >= historyBytesMax
}

export class FoldJudge {
  private readonly options: FoldJudgeOptions

  constructor(options: FoldJudgeOptions) {
    this.options = options
  }

  /** Folds a document, and compares the result with it. Throws `Conflict` if it is replaced meanwhile, and `StateDamaged`. */
  async attempt(name: string, upTo: number, isHeld: boolean, daysAgo = 0): Promise<FoldAttempt> {
    const { folding } = this.options
    // Folding and comparing each consume what they are given.
    const [toFold, toCompare] = [await this.read(name, upTo), await this.read(name, upTo)]
    if (toFold.created !== toCompare.created || toFold.after !== toCompare.after) throw replaced()
    const { wholeMax, foldedMax } = this.limitsFor(toFold)
    try {
      const retention = toFold.retention && { ...toFold.retention, day: Math.max(0, toFold.retention.day - daysAgo) }
      const folded = await folding.fold({ ...toFold, retention }, isHeld)
      const bytes = folded.document.length
      if (!isHeld && bytes > wholeMax) return { outcome: 'large' }
      if (bytes > foldedMax) return { outcome: 'failed', reason: `its new base has ${bytes} bytes` }
      const difference = await folding.compare(toCompare, folded.document)
      return difference === undefined ? { outcome: 'folded', ...folded } : { outcome: 'differs', reason: difference }
    } catch (error) {
      return { outcome: 'failed', reason: messageOf(error) }
    }
  }

  /** The largest base that may keep history, and the largest one that the machine takes. */
  private limitsFor({ base, updates }: WholeDocument): { readonly wholeMax: number; readonly foldedMax: number } {
    const documentBytes = this.options.documents()?.documentBytes
    if (documentBytes === undefined)
      return { wholeMax: documentLimits.baseBytes, foldedMax: documentLimits.foldedBytes }
    const sizeBytes = updates.reduce((sum, { length }) => sum + length, base.length)
    return { wholeMax: documentBytes, foldedMax: foldedBytesMax(sizeBytes) }
  }

  private async read(name: string, upTo: number): Promise<WholeDocument> {
    const whole = await readWholeDocument(this.options.documents, this.options.scheduler, name, upTo)
    if (whole === undefined) throw replaced()
    return whole
  }

  /** Resolves with the reason not to sign a `fold`, if there is one. */
  async checkFold(args: Uint8Array, asker: number): Promise<string | undefined> {
    const documents = this.options.documents()
    const fold = decodeFoldArgs(new ByteReader(args), documents?.documentBytes !== undefined)
    const { key, created, upTo } = fold
    const name = latin1(key)
    const found = documents?.find(name)
    if (documents === undefined || found?.created !== created) return 'there is nothing to fold'
    if (upTo === 0) {
      if (!found.isHeld || fold.document.length > 0) return 'there is no hold to end'
      const { outcome } = await this.attempt(name, documents.revision, true)
      return outcome === 'folded' ? 'the document can be folded, so its hold must end with a new base' : undefined
    }
    // A future revision would discard the updates that arrive until then. Folds of old ones could keep useful folds out.
    if (upTo > documents.revision) return `there is no revision ${upTo} yet`
    if (upTo < documents.versionOf(name)) return 'the fold ends before the latest fold or hold'
    const document = await readNewBase(this.options.documents, this.options.scheduler, fold, asker)
    if (document === undefined) return 'the new base has not been uploaded'
    const own = await this.attempt(name, upTo, found.isHeld)
    if (own.outcome !== 'folded') return own.outcome === 'large' ? 'the document needs a hold' : own.reason
    if (await equalInTurns(this.options.scheduler, own.document, document)) return undefined
    // The asker may have begun before midnight.
    const earlier = documents.retention && (await this.attempt(name, upTo, found.isHeld, 1))
    if (earlier?.outcome === 'folded' && (await equalInTurns(this.options.scheduler, earlier.document, document)))
      return undefined
    return this.refuseOtherBytes(name, asker, found.upTo)
  }

  private refuseOtherBytes(name: string, asker: number, after: number): string {
    // If another fold came in between, the asker is not to blame.
    if (this.options.documents()?.find(name)?.upTo === after) this.options.differs(name, asker)
    return 'its own fold has other bytes'
  }

  /** Resolves with the reason not to sign a `hold`, if there is one. */
  async checkHold(args: Uint8Array): Promise<string | undefined> {
    const name = new ByteReader(args).latin1()
    const own = await this.attempt(name, this.options.documents()?.revision ?? 0, false)
    return needsHold(own) ? undefined : 'the document can keep its history'
  }
}

function replaced(): NitroError {
  return new NitroError('Conflict', 'the document was deleted or folded meanwhile')
}
