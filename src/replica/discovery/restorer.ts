/**
 * Makes the replica that would propose an empty cluster fetch the archive first, and found the cluster from that.
 *
 * It announces a seed before it fetches, so the others wait for it as for a directory that was restored by hand. Surveys go on
 * meanwhile. A fetched seed can become outdated, so it is given up when other data appears, and does not outlast the process.
 */
import { asNitroError, backoffMs, hex, messageOf } from '../../../base/index.ts'
import { pause } from '../../waiting/index.ts'
import { discardFetchedSeed, fetchedName } from '../data/seed.ts'
import { membersIn, revisionEntry } from '../members/configuration.ts'
import type { ArchiveOutcome, FoundingArchive } from '../ports/discovery-options.ts'
import type { DiscoveryContext } from './context.ts'
import { fetchedSeedPrefix, wait } from './decisions.ts'
import type { EntryStep } from './decisions.ts'
import { replicasOf } from './survey.ts'
import type { Survey } from './survey.ts'

const retryMs = { first: 2_000, max: 300_000 }

export class Restorer {
  private readonly context: DiscoveryContext
  private readonly archive: FoundingArchive
  private stage: 'idle' | 'announced' | 'working' | 'restored' | 'empty' = 'idle'
  private progress = ''
  /** The revision that the archive has on record for this founding. */
  private firstRevision = 0
  /** The confirmed result of the last restore, until a founding has reported it. */
  private outcome: ArchiveOutcome | undefined
  /** The other replicas at the announcement. While one of them is still empty, no cluster has come and gone. */
  private companions: readonly string[] = []
  /** Why no cluster may be founded if the archive is empty, as of the last survey. */
  private refusal: string | undefined
  /** Whether the last restore has found the archive empty, and was refused. */
  private isRefused = false
  private stopping = new AbortController()
  private work: Promise<void> = Promise.resolve()

  constructor(context: DiscoveryContext, archive: FoundingArchive) {
    this.context = context
    this.archive = archive
  }

  /** The seed in this replica's greetings. No two replicas have the same, so they never found together. */
  get seed(): string {
    if (this.stage === 'idle' || this.stage === 'empty') return ''
    return `${fetchedSeedPrefix}${hex(this.context.dataDirectory.identity.incarnation)}`
  }

  /** Returns the step to take in place of the one that follows from the survey. With a `refusal`, an empty archive is fetched again and again. */
  async review(survey: Survey, step: EntryStep, refusal: string | undefined): Promise<EntryStep> {
    this.refusal = refusal
    const others = replicasOf(survey).filter((one) => one !== survey.self)
    const names = others.map(({ name }) => name)
    const hasOtherData = others.some(({ clusterId, seed }) => clusterId !== '' || seed !== '')
    if (this.stage === 'idle') {
      if (hasOtherData || survey.self.seed !== '' || !proposes(survey, step)) return step
      this.stage = 'announced'
      this.companions = names
      return wait('telling the other replicas that this one fetches the archive')
    }
    if (hasOtherData) return this.giveUp('another replica has data, or fetches the archive')
    if (this.isRefused && refusal === undefined) return this.giveUp('foundUntil now permits an empty cluster')
    if (this.stage === 'empty' && refusal !== undefined) return this.giveUp('an empty cluster is not permitted')
    if (this.isRefused && refusal !== undefined) this.progress = refusal
    if (survey.self.seed !== this.seed) return wait(this.progress)
    if (step.kind === 'wait') {
      if (this.stage === 'empty') this.stage = 'idle'
      return this.stage === 'working' ? wait(this.progress) : step
    }
    if (this.companions.length > 0 && !this.companions.some((name) => names.includes(name)))
      return this.giveUp('all other replicas were replaced')
    if (this.stage === 'announced') {
      this.stage = 'working'
      this.stopping = new AbortController()
      this.work = this.context.onDisk(() => this.restoreRepeatedly(this.stopping.signal))
    }
    if (this.stage === 'working') return wait(this.progress)
    if (step.kind === 'join' || !proposes(survey, step)) return step
    return { ...step, founders: [...membersIn(step.founders), revisionEntry(this.firstRevision)] }
  }

  /** The point of the archive that this replica's seed holds. */
  get point(): ArchiveOutcome['point'] {
    return this.stage === 'restored' ? this.outcome?.point : undefined
  }

  /** Call when this replica goes on to found a cluster with what it has found in the archive. */
  report(): void {
    this.outcome?.report()
    this.outcome = undefined
  }

  /** Resolves when nothing is written any more. */
  stop(): Promise<void> {
    this.stopping.abort()
    return this.work
  }

  /** Discards the seed, so that a later founding fetches the archive again. */
  private async giveUp(why: string): Promise<EntryStep> {
    await this.stop()
    await this.context.onDisk(() => this.discard())
    this.stage = 'idle'
    this.isRefused = false
    this.outcome = undefined
    return wait(`gave up the restore, because ${why}`)
  }

  private async restoreRepeatedly(signal: AbortSignal): Promise<void> {
    const { logger, scheduler } = this.context.ports
    for (let retries = 0; !signal.aborted; retries++) {
      const waitMs = backoffMs(retryMs.first, retryMs.max, retries)
      try {
        this.stage = await this.restore(signal)
        if (!this.isRefused) return
      } catch (error) {
        if (signal.aborted) return
        this.isRefused = false
        const failure = 'the archive could not be restored, so no cluster is founded'
        // Anybody may read the status, and the reason can hold the output of a command.
        this.progress = `${failure} (${asNitroError(error).code}); this replica logs the reason, and tries again`
        logger.error({ reason: messageOf(error), retryInMs: waitMs }, failure)
      }
      await pause(scheduler, waitMs, signal)
    }
  }

  /** Returns the next stage. */
  private async restore(signal: AbortSignal): Promise<'working' | 'restored' | 'empty'> {
    const { dataDirectory, ports } = this.context
    const { dataDir } = dataDirectory.options
    this.progress = 'fetching the archive'
    await this.discard()
    await ports.files.makeDirectory(`${dataDir}/${fetchedName}`)
    await ports.files.syncDirectory(dataDir)
    // An earlier command may still be writing to its own folder.
    const scratch = `${dataDir}/${fetchedName}/${hex(ports.random.bytes(4))}`
    const onProgress = (share: number): void => {
      signal.throwIfAborted()
      this.isRefused = false
      this.progress = `restoring the archive: ${Math.floor(share * 100)} %`
    }
    const outcome = await this.archive.restore({ dataDir, scratch, signal, onProgress })
    const { kind, firstRevision, confirm } = outcome
    this.isRefused = kind === 'empty' && this.refusal !== undefined
    if (this.isRefused) return 'working'
    if (kind === 'restored') await dataDirectory.prepareSeed(true)
    this.progress = 'shipping the record of this founding to the archive'
    await this.archive.recordFounding(firstRevision, signal)
    if (!(await confirm({ scratch, signal, waitsFor: (why) => (this.progress = why) }))) return this.restore(signal)
    if (kind === 'empty') await this.discard()
    this.firstRevision = firstRevision
    this.outcome = outcome
    return kind
  }

  private discard(): Promise<void> {
    return discardFetchedSeed(this.context.ports.files, this.context.dataDirectory.options.dataDir)
  }
}

/**
 * Whether this replica begins a founding. A stored list of several founders shows that the archive was empty, but a list of one
 * may be left from an interrupted restore.
 */
function proposes({ self }: Survey, step: EntryStep): boolean {
  if (step.kind === 'wait' || step.kind === 'join') return false
  const founders = membersIn(step.founders)
  if (step.kind === 'form') return founders.length === 1
  return founders.every(({ incarnation }) => hex(incarnation) >= hex(self.incarnation))
}
