/**
 * Lists the archive while this member ships a chain, and reports as a failed backup what would make a restore fail: a gap in that
 * chain, or the files of another history. It reads only names, and shipping never waits for it.
 */
import { messageOf } from '../../../../base/index.ts'
import type { ReplicaPorts } from '../../../replica/index.ts'
import { TaskLoop, onAbort, pause } from '../../../waiting/index.ts'
import type { BackupRecord } from '../record.ts'
import { checkAncestry } from './choice.ts'
import { Download } from './download.ts'
import type { FetchPlan } from './download.ts'
import type { Outline } from './outline.ts'

/** A chain, and the log index up to which all its files are shipped. */
export interface ShippedChain {
  readonly id: string
  readonly clusterId: string
  readonly index: number
}

export interface CheckParts {
  readonly plan: FetchPlan
  readonly ports: ReplicaPorts
  readonly member: string
  /** Ends the checks. */
  readonly signal: AbortSignal
  /** Undefined unless this member ships a chain. */
  readonly chain: () => ShippedChain | undefined
  readonly current: () => BackupRecord | undefined
  readonly record: (change: (before: BackupRecord) => BackupRecord) => Promise<void>
}

interface Flaw {
  /** Anybody may read it in the status. */
  readonly reason: string
  readonly detail: string
}

const gapReason = 'the archive lacks files of the current chain'
const historyReason = 'the archive has files of another history'
/** Checks are this many intervals apart. Large archives are checked less often, so that listing takes a hundredth of the time. */
const period = { intervals: 6, perListing: 100, maxMs: 1_800_000 }
/** One listing may be wrong, so a flaw counts only if another shows it this much later. */
const relistMs = 5_000

export class ArchiveCheck {
  /** The chain that a new one should replace before its time, since no restore gets past its gap. */
  brokenChain: string | undefined
  private readonly loop: TaskLoop
  private readonly parts: CheckParts
  /** What was shipped at the end of the previous check. Later files need not be listed yet. */
  private expected: ShippedChain | undefined
  /** A copy that fetches from another place than it ships to never sees its own files. */
  private hasSeenOwnFiles = false
  /** The first chain with a gap since the last good check. Only it is replaced early, because each new chain costs a full backup. */
  private firstGap: string | undefined
  private listingMs = 0

  constructor(parts: CheckParts) {
    this.parts = parts
    this.loop = new TaskLoop(parts.ports.scheduler, {
      firstWait: { ms: parts.plan.intervalMs },
      step: async () => {
        if (this.expected !== undefined && parts.chain() !== undefined) await this.check(this.expected)
        this.expected = parts.chain()
        return { ms: this.expected === undefined ? parts.plan.intervalMs : this.periodMs }
      },
      failed: (error) => {
        parts.ports.logger.warn({ reason: messageOf(error) }, 'the archive could not be checked')
        return { ms: this.periodMs }
      },
    })
    onAbort(parts.signal, () => this.loop.stop(parts.signal.reason))
    this.loop.start()
  }

  private get periodMs(): number {
    const { intervalMs } = this.parts.plan
    return Math.min(Math.max(period.intervals * intervalMs, period.perListing * this.listingMs), period.maxMs)
  }

  private async check(expected: ShippedChain): Promise<void> {
    const { current, member, ports, record } = this.parts
    let flaw = await this.findFlaw(expected)
    if (flaw !== undefined) {
      await pause(ports.scheduler, relistMs, this.loop.signal)
      flaw = await this.findFlaw(expected)
    }
    if (flaw === undefined) {
      if (this.parts.chain()?.id === expected.id) this.firstGap = undefined
      if (isOfCheck(current()))
        await record((before) => (isOfCheck(before) ? { ...before, failure: undefined } : before))
      return
    }
    const { reason, detail } = flaw
    // The new chain clears the failure, so it begins only when the status has shown that for a while.
    if (reason === gapReason && this.firstGap === expected.id) this.brokenChain = expected.id
    if (reason === gapReason) this.firstGap ??= expected.id
    ports.logger.error({ reason: `${reason}: ${detail}` }, 'a backup has failed')
    ports.metrics.add('nitrostate_backup_failures_total')
    const failure = { timeMs: Math.floor(ports.clock.wallMs()), member, reason }
    await record((before) => ({ ...before, failure }))
  }

  private async findFlaw({ id, clusterId, index }: ShippedChain): Promise<Flaw | undefined> {
    const { chain, plan, ports } = this.parts
    const download = new Download(plan, ports, { scratch: `${plan.dir}/.listing`, signal: this.loop.signal })
    /** The log index that each file of the chain reaches, by its number. */
    const reached = new Map<number | undefined, number | undefined>()
    const startedMs = ports.clock.monotonicMs()
    const { outlines } = await download.listOnly((file) => {
      if (file.chain === id) reached.set(file.number, file.index)
    })
    this.listingMs = ports.clock.monotonicMs() - startedMs
    const all = [...outlines.values()]
    this.hasSeenOwnFiles ||= all.some(({ cluster }) => clusterId.startsWith(cluster))
    if (!this.hasSeenOwnFiles) return undefined
    const missing = chain()?.id === id ? firstMissing(reached, index) : undefined
    if (missing !== undefined) return { reason: gapReason, detail: `${missing} of the chain ${id} is not listed` }
    const detail = otherHistory(all, clusterId)
    return detail === undefined ? undefined : { reason: historyReason, detail }
  }
}

function isOfCheck(record: BackupRecord | undefined): boolean {
  return [gapReason, historyReason].includes(record?.failure?.reason ?? '')
}

/** The base has no number. */
function firstMissing(reached: ReadonlyMap<number | undefined, number | undefined>, index: number): string | undefined {
  if (!reached.has(undefined)) return 'the full backup'
  for (let number = 0; ; number++) {
    const end = reached.get(number)
    if (end === undefined) return `file ${number}`
    if (end >= index) return undefined
  }
}

/** Says why a restore would not choose this cluster. Its rules pass over ancestors and abandoned chains. */
function otherHistory(all: readonly Outline[], clusterId: string): string | undefined {
  const chains = all.filter(({ isAbandoned }) => !isAbandoned)
  try {
    const superseded = checkAncestry(chains, all, [])
    const other = chains.find(({ cluster }) => !clusterId.startsWith(cluster) && !superseded.has(cluster))
    return other && `${other.name} is of a cluster that is no ancestor of this one. Move the files of that cluster away`
  } catch (error) {
    return messageOf(error)
  }
}
