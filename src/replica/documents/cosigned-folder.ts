/**
 * Folds (compacts) documents on BFT, one at a time. The steps are those of `fold-leader.ts`, but every member takes them
 * for its share of the documents (`fold-turns.ts`), and each `fold` and `hold` is co-signed (`fold-judge.ts`).
 */
import { emptyBytes, fromLatin1, isNitroError, messageOf, text } from '../../../base/index.ts'
import { encodeDocumentKey, encodeFoldArgs } from '../../../execution/index.ts'
import type { UnfoldedDocument } from '../../../execution/index.ts'
import { retry } from '../../waiting/index.ts'
import type { Cosigning } from '../cosigning/cosigning.ts'
import type { Peers } from '../members/peers.ts'
import { FoldJudge, needsHold } from './fold-judge.ts'
import type { FoldAttempt } from './fold-judge.ts'
import type { FoldLeaderOptions } from './fold-leader.ts'
import { uploadIfLong } from './fold-parts.ts'
import { FoldSchedule, defaultTiming, scanEveryMs } from './fold-schedule.ts'
import { FoldTurns } from './fold-turns.ts'

export interface CosignedFolderOptions extends Omit<FoldLeaderOptions, 'ask' | 'propose'> {
  readonly cosigning: Pick<Cosigning, 'run' | 'runAlone' | 'serve'>
  readonly peers: Pick<Peers, 'connected' | 'nameOf'>
}

/** Signers repeat this member's work, perhaps after a long document of each other member. */
const signing = { fixedMs: 30_000, timesOwn: 4 }
/** Fewer failures are normal, when members lag or fold the same document. */
const failuresBeforeWarning = 4
const warnEveryMs = 10_000
/** A part waits for this member's fuel. */
const partRetry = { times: 50, pauseMs: 200 }

export class CosignedFolder {
  private readonly options: CosignedFolderOptions
  private readonly judge: FoldJudge
  private readonly schedule: FoldSchedule
  private readonly turns: FoldTurns
  private readonly warnedAtMs = new Map<number, number>()
  private queue: UnfoldedDocument[] = []
  private scanAtMs = 0
  private current: UnfoldedDocument | undefined

  constructor(options: CosignedFolderOptions) {
    this.options = options
    const { cosigning, documents, folding, ports, timing = defaultTiming } = options
    const { clock, scheduler } = ports
    this.judge = new FoldJudge({ scheduler, folding, documents, differs: (name, asker) => this.refused(name, asker) })
    this.schedule = new FoldSchedule(clock, timing)
    this.turns = new FoldTurns(clock)
    cosigning.serve('fold', (args, asker) => this.judge.checkFold(args, asker))
    cosigning.serve('hold', (args) => this.judge.checkHold(args))
  }

  /** Called periodically. Starts folding the next document for which it is this member's turn. */
  tick(): void {
    const { documents, memberStatus, peers, ports, voters } = this.options
    const nowMs = ports.clock.monotonicMs()
    if (nowMs < this.scanAtMs) return
    this.scanAtMs = nowMs + scanEveryMs
    const { isLeader: hasQuorum, selfId } = memberStatus
    const due = this.schedule.selectDue(documents()?.unfolded() ?? [], documents()?.documentBytes)
    const reachable = voters().filter((id) => id === selfId || peers.connected(id))
    this.queue = this.turns.select(hasQuorum ? due : [], reachable, selfId).filter((one) => one !== this.current)
    this.next()
  }

  get nextScanMs(): number {
    return this.scanAtMs
  }

  private next(): void {
    if (this.current !== undefined || this.options.memberStatus.halted) return
    const document = this.queue.shift()
    if (document === undefined) return
    this.current = document
    void this.visit(document)
      .catch((error: unknown) => this.failed(document, error))
      .finally(() => {
        this.current = undefined
        this.next()
      })
  }

  /** Folds a document, unless another member has done so since it was queued. */
  private async visit({ name, created, upTo: after, isHeld }: UnfoldedDocument): Promise<void> {
    const { cosigning, documents, folding, memberStatus, ports } = this.options
    const { clock, metrics } = ports
    const known = documents()
    const found = known?.find(name)
    if (known === undefined || found?.created !== created || found.upTo !== after || found.isHeld !== isHeld) return
    const key = fromLatin1(name)
    const upTo = known.revision
    const version = known.versionOf(name)
    const startedMs = clock.monotonicMs()
    const attempt = await this.judge.attempt(name, upTo, isHeld)
    if (documents()?.versionOf(name) !== version || memberStatus.halted) return
    const timeoutMs = signing.fixedMs + signing.timesOwn * (clock.monotonicMs() - startedMs)
    if ('reason' in attempt) {
      this.report(name, attempt)
      if (isHeld) {
        this.schedule.postpone(found)
        return cosigning.run('fold', encodeFoldArgs({ key, created, upTo: 0, document: emptyBytes }), timeoutMs)
      }
    }
    if (attempt.outcome === 'folded') {
      const sending = {
        folding,
        documents,
        maker: memberStatus.selfId,
        send: (part: Uint8Array) => this.sendPart(part),
      }
      const args = await uploadIfLong(sending, { key, created, upTo, document: attempt.document })
      if (documents()?.versionOf(name) !== version) return
      await cosigning.run('fold', encodeFoldArgs(args), timeoutMs)
      metrics.add('nitrostate_documents_folds_total')
      metrics.observe('nitrostate_documents_fold_duration_seconds', (clock.monotonicMs() - startedMs) / 1000)
    }
    if (isHeld || !needsHold(attempt) || documents()?.base(name)?.created !== created) return
    await cosigning.run('hold', encodeDocumentKey(key), timeoutMs)
    const held = documents()?.find(name)
    if (held?.isHeld === true) await this.visit(held)
  }

  private sendPart(args: Uint8Array): Promise<void> {
    const { cosigning, ports } = this.options
    const send = (): Promise<void> => cosigning.runAlone({ program: 'nitro documents', method: 'foldPart', args })
    return retry(ports.scheduler, send, (error, retries) => {
      const mayPass = isNitroError(error, 'Overloaded') && error.details['reason'] === undefined
      if (!mayPass || retries + 1 === partRetry.times) throw error
      return partRetry.pauseMs
    })
  }

  private report(name: string, { outcome, reason }: Extract<FoldAttempt, { reason: string }>): void {
    const { logger, metrics } = this.options.ports
    const document = text(fromLatin1(name))
    if (outcome === 'failed') return logger.warn({ document, reason }, 'a document could not be folded')
    metrics.add('nitrostate_documents_folds_refused_total')
    logger.error({ document, difference: reason }, 'a folded document differs; it stays as it was')
  }

  private failed({ name, created }: UnfoldedDocument, error: unknown): void {
    if (isNitroError(error, 'StateDamaged')) this.options.damaged(error)
    const level = this.turns.failed(created) < failuresBeforeWarning ? 'debug' : 'warn'
    const fields = { document: text(fromLatin1(name)), reason: messageOf(error) }
    this.options.ports.logger[level](fields, 'a document could not be folded')
  }

  private refused(name: string, asker: number): void {
    const { peers, ports } = this.options
    const nowMs = ports.clock.monotonicMs()
    ports.metrics.add('nitrostate_documents_folds_refused_total')
    if (nowMs - (this.warnedAtMs.get(asker) ?? -Infinity) < warnEveryMs) return
    this.warnedAtMs.set(asker, nowMs)
    const fields = { member: peers.nameOf(asker), document: text(fromLatin1(name)) }
    ports.logger.warn(fields, "a member's fold differs from this member's, and was not signed")
  }
}
