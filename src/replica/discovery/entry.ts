/** Makes an empty replica a member: it surveys the others until it can join their cluster, or found one with them. */
import { Backoff, NitroError, hex, isNitroError, messageOf } from '../../../base/index.ts'
import type { MemberData } from '../data/member-data.ts'
import { unusedDataOfReplica } from '../data/unused-data.ts'
import { membersIn } from '../members/configuration.ts'
import type { Founder } from '../members/configuration.ts'
import type { Admission } from '../members/formation.ts'
import { isOnOneMachine } from '../ports/discovery-options.ts'
import { localSurveyMs, resetAfterMs } from './context.ts'
import type { DiscoveryContext } from './context.ts'
import { areEmpty, entryStep, fetchedSeedPrefix, isComplete, settleMs } from './decisions.ts'
import { emptyFoundingRefusal } from './permission.ts'
import type { Restorer } from './restorer.ts'
import { Streak } from './streak.ts'
import { replicasOf } from './survey.ts'
import type { Survey } from './survey.ts'
import type { Takeover } from './takeover.ts'

const pauseMsMin = 125
const pauseMsMax = 1_000
/** The refusals of a leader that asking again cannot change. */
const finalRefusals: ReadonlySet<string> = new Set(['Removed', 'IdentityLost', 'UnsupportedVersion'])

export class Entry {
  private readonly context: DiscoveryContext
  private readonly askToJoin: (address: string) => Promise<Admission>
  private readonly restorer: Restorer | undefined
  private readonly takeover: Takeover | undefined
  private readonly sameReplicas: Streak
  private readonly leaderless: Streak
  private readonly startedMs: number
  /** Why the replicas of the last survey may not found an empty cluster. */
  private refusal: string | undefined
  /** Whether this worker may still find data in a single node, and so goes on beside an empty archive. */
  private mayTakeOver: boolean

  constructor(
    context: DiscoveryContext,
    restorer: Restorer | undefined,
    takeover: Takeover | undefined,
    askToJoin: (address: string) => Promise<Admission>,
  ) {
    this.context = context
    this.restorer = restorer
    this.takeover = takeover
    this.mayTakeOver = takeover !== undefined
    this.askToJoin = askToJoin
    this.sameReplicas = new Streak(context.ports.clock)
    this.leaderless = new Streak(context.ports.clock)
    this.startedMs = context.ports.clock.monotonicMs()
  }

  async run(): Promise<MemberData> {
    const backoff = new Backoff(pauseMsMin, isOnOneMachine(this.context.options) ? localSurveyMs : pauseMsMax)
    let lastReason = ''
    for (;;) {
      const outcome = await this.attempt()
      if (typeof outcome !== 'string') return outcome
      this.context.waitsFor(outcome, outcome === this.refusal)
      if (outcome !== lastReason) backoff.reset()
      lastReason = outcome
      await this.context.pause(backoff.nextMs())
    }
  }

  /** Returns the parts of the new member, or what it still waits for. */
  private async attempt(): Promise<MemberData | string> {
    const { dataDirectory, onDisk, options, ports, surveyor } = this.context
    const listenedMs = ports.clock.monotonicMs() - this.startedMs
    const survey = await surveyor.survey()
    await this.reviewOldFiles(survey)
    const replicas = replicasOf(survey)
    const seen = replicas.map(({ incarnation }) => hex(incarnation))
    const seenMs = this.sameReplicas.observe(survey.failures.length === 0 && seen.join())
    const wallMs = ports.clock.wallMs()
    this.refusal = emptyFoundingRefusal(replicas, options, wallMs)
    let step = entryStep(survey, options, this.isSettled(seenMs, listenedMs), wallMs)
    // No replica forms before all have stored the list, so this never finds the data of a fellow founder.
    const unused = step.kind === 'intend' ? await this.unusedData(survey) : undefined
    if (unused !== undefined) throw new NitroError('InvalidArgument', unused)
    if (this.restorer !== undefined)
      step = await this.restorer.review(survey, step, this.mayTakeOver ? undefined : this.refusal)
    if (step.kind === 'wait') return this.withUnusedData(survey, step.why)
    if (step.kind === 'join') return this.join(step.address)
    const outcome = await this.takeover?.attempt(survey, this.restorer?.point)
    if (outcome?.kind === 'taken') return outcome.data
    if (outcome?.kind === 'waiting') return outcome.why
    this.mayTakeOver = false
    // A stored list is no permission, since it may be of any age. Once a founder has formed the cluster, the others follow it.
    const isEmpty = replicas.every(({ clusterId, seed }) => clusterId === '' && seed === '')
    if (isEmpty && this.refusal !== undefined) return this.refusal
    this.restorer?.report()
    await onDisk(() => dataDirectory.saveIntent(step.founders))
    return step.kind === 'form' ? this.form(step.founders) : 'agreeing on the founding list'
  }

  /** Says which data keeps this replica from founding a cluster. To restore a backup or to set `reset` is to ask for a new one. */
  private async unusedData(survey: Survey): Promise<string | undefined> {
    const { dataDirectory, options, ports } = this.context
    const { seed } = survey.self
    const isRestored = seed !== '' && !seed.startsWith(fetchedSeedPrefix)
    if (isRestored || options.onQuorumLoss === 'reset' || !areEmpty(survey)) return undefined
    return unusedDataOfReplica(ports, dataDirectory.options)
  }

  /** The first replica that refuses to found stops, and the others then wait for it. */
  private async withUnusedData(survey: Survey, why: string): Promise<string> {
    const unused = survey.failures.length > 0 ? await this.unusedData(survey) : undefined
    return unused === undefined ? why : `${why}. ${unused}`
  }

  /**
   * With a list, the wait is only for unlisted replicas that have data. On one machine they call often, and no silent address delays
   * them. Before an archive is restored, they get the full time, since they may have writes that it lacks.
   */
  private isSettled(seenMs: number, listenedMs: number): boolean {
    const { options } = this.context
    return isOnOneMachine(options) && options.archive === undefined
      ? listenedMs >= 2 * localSurveyMs
      : seenMs >= settleMs
  }

  private async form(founders: readonly Founder[]): Promise<MemberData> {
    const { dataDirectory, onDisk, ports } = this.context
    const data = await onDisk(() => dataDirectory.form(founders))
    ports.logger.info({ members: membersIn(founders).map(({ name }) => name) }, 'cluster formed')
    // The other founders may have formed long ago, so this one has to catch up like any member.
    return { ...data, isFounded: false, hasJustFormed: true }
  }

  private async join(address: string): Promise<MemberData | string> {
    const { dataDirectory, onDisk, ports } = this.context
    await this.takeover?.decline({ why: 'the replicas have a cluster already' })
    let admission: Admission
    try {
      admission = await this.askToJoin(address)
    } catch (error) {
      if (isNitroError(error) && finalRefusals.has(error.code)) throw error
      return `waiting to be admitted by the leader at ${address} (${messageOf(error)})`
    }
    await onDisk(() => dataDirectory.saveJoining())
    const data = await onDisk(() => dataDirectory.admit(admission.configuration, admission.id))
    ports.logger.info({ id: admission.id }, 'admitted to the cluster')
    return data
  }

  /** Old files prevent founding until an operator deletes them, or `reset` does. */
  private async reviewOldFiles(survey: Survey): Promise<void> {
    const { dataDirectory, onDisk, options } = this.context
    const { oldFiles } = dataDirectory
    if (!oldFiles.exist) return
    const replicas = replicasOf(survey)
    const goneMs = this.leaderless.observe(isComplete(survey, options) && !replicas.some(({ isLeader }) => isLeader))
    const isGone = goneMs >= resetAfterMs && replicas.every(({ clusterId }) => clusterId === '')
    await onDisk(() => (isGone && options.onQuorumLoss === 'reset' ? oldFiles.discard() : oldFiles.refresh()))
  }
}
