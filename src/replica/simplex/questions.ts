/** Fetches missing blocks and batches from BFT peers, round-robin, and serves their requests within a quota. */
import { latin1 } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import type { Block, FinalBlock, Simplex } from '../../../consensus/simplex/index.ts'
import { AnswerQuota } from './answer-quota.ts'
import { viewsAllowed } from './batches.ts'
import type { Batches } from './batches.ts'
import type { Electorate } from './electorate.ts'
import type { FinalLog } from './final-log.ts'
import { Past } from './past.ts'
import type { Post } from './post.ts'

const askAgainMs = 50
/** The wait before fetching a batch. A proposal often overtakes its batches, which come over another link. */
const underWayMs = 20
/** The bytes that are charged for a block with its certificate, and for the id of each of its batches. */
const priceOfBlock = 512
const priceOfId = 32
/** The hash in a request that names only an index. */
const noHash = latin1(new Uint8Array(32))

export interface QuestionsOptions {
  readonly clock: Clock
  readonly electorate: Electorate
  readonly post: Post
  readonly batches: Batches
  readonly finalLog: FinalLog
  readonly answerBytesPerSecond?: number | undefined
}

export class Questions {
  readonly past: Past
  private readonly options: QuestionsOptions
  private readonly quota: AnswerQuota
  private asked = 0
  private askedAtMs = -Infinity
  private missingSinceMs: number | undefined

  constructor(options: QuestionsOptions) {
    this.options = options
    this.past = new Past(options)
    this.quota = new AnswerQuota(options.clock, options.answerBytesPerSecond)
  }

  /**
   * Requests missing data, rate-limited: the batches of proposals, the batches of a final block (which peers read from
   * their logs), and the blocks after a transferred state.
   */
  ask(lacking: FinalBlock | undefined, landedAt: number | undefined): void {
    const { batches, clock, post } = this.options
    if (batches.missing.size === 0) this.missingSinceMs = undefined
    if (batches.missing.size === 0 && lacking === undefined && landedAt === undefined) return
    const nowMs = clock.monotonicMs()
    this.missingSinceMs ??= nowMs
    if (lacking === undefined && landedAt === undefined && nowMs - this.missingSinceMs < underWayMs) return
    const { others } = this.options.electorate
    const to = others[this.asked % others.length]
    if (to === undefined || nowMs - this.askedAtMs < askAgainMs) return
    this.asked++
    this.askedAtMs = nowMs
    if (batches.missing.size > 0) post.wanted(to, [...batches.missing.keys()])
    if (lacking !== undefined) post.add(to, { type: 'want', hash: lacking.hash, index: lacking.block.index })
    if (landedAt !== undefined) post.add(to, { type: 'want', hash: noHash, index: landedAt + 1 })
  }

  /** Serves a peer's request for a block, or for all blocks from an index on. */
  wanted(core: Simplex | undefined, from: number, hash: string, index: number): void {
    const { batches, finalLog, post } = this.options
    if (!this.quota.allows(from)) return
    // After its own state transfer this member lacks the recent history that the requester needs. Another peer will
    // answer.
    if (hash === noHash && (core?.view ?? 0) <= batches.blindUntil) return
    const history = finalLog.historyFrom(index, hash === noHash ? viewsAllowed : 0)
    const block = core?.chain.get(hash)
    // Reading the log is work even if nothing of it is sent.
    this.charge(from, history?.blocks ?? [], history?.batches)
    if (block !== undefined) this.charge(from, [block])
    if (history !== undefined && (hash === noHash || (history.blocks.at(-1)?.index ?? 0) >= index)) {
      const { blocks, certificate, tail } = history
      post.behind(from, { type: 'chain', blocks: [...blocks, ...tail], certificate })
      for (const bytes of history.batches) post.batch(from, bytes)
    } else if (block !== undefined) post.add(from, { type: 'chain', blocks: [block], certificate: undefined })
    else if (history === undefined) post.gone(from, finalLog.firstBlock)
  }

  /** Serves a peer's request for batches. */
  wantedBatches(from: number, ids: readonly string[]): void {
    const { batches, post } = this.options
    for (const id of ids) {
      const batch = batches.get(id)
      if (batch === undefined || !this.quota.allows(from)) continue
      this.charge(from, [], [batch.bytes])
      post.batch(from, batch.bytes)
    }
  }

  /** Serves a peer's request for the blocks before an index. */
  wantedPast(from: number, index: number): void {
    if (this.quota.allows(from)) this.charge(from, this.past.wanted(from, index))
  }

  private charge(peer: number, blocks: readonly Block[], batches: readonly Uint8Array[] = []): void {
    let bytes = 0
    for (const block of blocks) bytes += priceOfBlock + priceOfId * block.batches.length
    for (const batch of batches) bytes += batch.length
    this.quota.charge(peer, bytes)
  }
}
