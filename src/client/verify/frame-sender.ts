/**
 * Signs the commands of a turn as one frame, sends it to one member, and passes on only answers that have a valid receipt.
 *
 * Everything else that a member does is a reason to leave it, and never an answer: an error, a closed connection, a false
 * or outdated receipt, silence. All open commands then go to the next member, in their order. A receipt that the earlier
 * member sends later still counts.
 *
 * A true receipt for a refusal that may pass is a reason to leave, too. The member can cause such a refusal, by using up its
 * own fuel, and can show the same receipt again and again.
 */
import { Backoff, NitroError, asNitroError } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import {
  dateForNextOpen,
  encodeFrameBody,
  encodeFrameCommand,
  frameTextToSign,
  okStatus,
} from '../../../execution/codec.ts'
import { checkAnswer, decodeReceiptedAnswer } from '../../proofs/index.ts'
import type { Epochs, Outcome, ProofPorts, ProvenAnswer, SentFrame } from '../../proofs/index.ts'
import { errorOfResult, isRetryable } from '../../wire/index.ts'
import type { Connection } from '../connection.ts'
import { checkSignature } from '../login/signer.ts'
import type { Signer } from '../login/signer.ts'
import type { ClientSettings } from '../options.ts'
import type { LightClient } from './light-client.ts'
import { hasHonest } from './member-links.ts'
import type { MemberLink, MemberLinks } from './member-links.ts'
import { Patience } from './patience.ts'

/** How much a member is doubted for a failure that an honest one may have, and for a false receipt. */
const doubts = { failure: 1, lie: 16 } as const

const limits = {
  commands: 256,
  /** Of the commands of a frame. A larger command gets a frame of its own. */
  bytes: 256 * 1024,
  /** Frames without an answer. Further commands wait, and then share a frame. */
  inFlight: 8,
} as const

/** One attempt of a request, until it gets a receipt. */
export interface Submission {
  /** Whether it goes before the commands that wait. Members short of fuel prefer frames that hold nothing else. */
  readonly isUrgent: boolean
  readonly sizeBytes: number
  /** False once it has an answer, or the caller has given up. */
  isOpen(): boolean
  /** The command for the next frame. From this call on it may be executed. */
  encode(): Uint8Array
  /** `receipt` encodes the proof of the outcome. */
  answered(outcome: Outcome, receipt: () => Uint8Array): void
  /** No member will take it. An earlier frame may have been executed nevertheless. */
  failed(error: NitroError): void
}

export interface FrameSenderOptions {
  readonly settings: ClientSettings
  readonly clusterId: Uint8Array
  readonly signer: Signer
  readonly proofs: ProofPorts
  readonly links: MemberLinks
  readonly light: LightClient
  /** Called when a member is left. */
  readonly left: (address: string) => void
}

interface Frame extends SentFrame {
  readonly submissions: readonly Submission[]
  readonly link: MemberLink
  readonly sizeBytes: number
  readonly sentMs: number
  readonly timer: Timer
  /** An answer that waits for the proof of its epoch. */
  early?: Uint8Array | undefined
}

export class FrameSender {
  /** Why the last member was left; undefined if a receipt has come since. */
  lastFailure: NitroError | undefined
  private readonly options: FrameSenderOptions
  private readonly patience: Patience
  private readonly backoff: Backoff
  private queue: Submission[] = []
  private pruneAt = 0
  /** The frames at the member in use, oldest first. */
  private readonly frames = new Set<Frame>()
  private link: MemberLink | undefined
  /** The members that were left since the last receipt, in that order. */
  private readonly tried = new Set<MemberLink>()
  /** The refusals of frames that this command may have caused. */
  private readonly refusals = new WeakMap<Submission, Map<MemberLink, NitroError>>()
  /** Frames leave in their order, however long each takes to sign. */
  private signing: Promise<void> = Promise.resolve()
  private pause: Timer | undefined
  private isPlanned = false
  private isClosed = false
  private history: { readonly epochs: Epochs; readonly bytes: Uint8Array } | undefined

  constructor(options: FrameSenderOptions) {
    const { clock, random } = options.settings.ports
    this.options = options
    this.patience = new Patience(clock)
    this.backoff = new Backoff(10, 500, random)
  }

  submit(submission: Submission): void {
    if (submission.isUrgent) this.queue.unshift(submission)
    else this.queue.push(submission)
    this.flushLater()
  }

  /** Call when a link or the member history has changed. */
  wake(): void {
    for (const frame of [...this.frames]) if (frame.early !== undefined) this.receive(frame, frame.early)
    this.flushLater()
  }

  private flushLater(): void {
    if (this.isPlanned || this.queue.length === 0) return
    this.isPlanned = true
    this.options.settings.ports.scheduler.endOfTurn(() => {
      this.isPlanned = false
      if (!this.isClosed && this.pause === undefined) this.flush()
      this.prune()
    })
  }

  private flush(): void {
    const { light, links } = this.options
    const route = light.trusted && this.route(light.trusted)
    if (route === undefined) {
      const refusal = links.refusal(light.faulty)
      if (refusal !== undefined) for (const one of this.queue.splice(0)) one.failed(refusal)
      return
    }
    while (this.frames.size < limits.inFlight || this.queue[0]?.isUrgent === true) {
      const submissions = this.gather()
      if (submissions.length === 0) return
      this.send(submissions, route.link, route.connection)
    }
  }

  /** During an outage, the queue must not keep the requests that have timed out. */
  private prune(): void {
    if (this.queue.length <= this.pruneAt) return
    this.queue = this.queue.filter((one) => one.isOpen())
    this.pruneAt = 2 * this.queue.length
  }

  /** The member in use, or else the least doubted one. No member gets a second try before all others have had one. */
  private route(epochs: Epochs): { readonly link: MemberLink; readonly connection: Connection } | undefined {
    const { link: used, tried } = this
    const current = used?.connectionOfMember(epochs)
    if (used !== undefined && current !== undefined) return { link: used, connection: current }
    this.requeue()
    const { all } = this.options.links
    for (const link of [...all.filter((one) => !tried.has(one)), ...tried]) {
      const connection = link.connectionOfMember(epochs)
      if (connection === undefined) continue
      // Otherwise the frames that a member withholds would pile up.
      connection.abandonRequests()
      this.link = link
      return { link, connection }
    }
    return undefined
  }

  /** Takes the commands of the next frame from the queue. */
  private gather(): Submission[] {
    const gathered: Submission[] = []
    let sizeBytes = 0
    let taken = 0
    for (const submission of this.queue) {
      // Members refuse a frame as a whole, so a command that may be the cause must not hold up others.
      const isAlone = (this.refusals.get(submission)?.size ?? 0) > 1
      const isOpen = submission.isOpen()
      const fits = submission.isUrgent === gathered[0]?.isUrgent && sizeBytes + submission.sizeBytes <= limits.bytes
      if (isOpen && gathered.length > 0 && (isAlone || !fits)) break
      taken++
      if (!isOpen) continue
      gathered.push(submission)
      sizeBytes += submission.sizeBytes
      if (isAlone || gathered.length === limits.commands) break
    }
    this.queue.splice(0, taken)
    return gathered
  }

  private send(submissions: readonly Submission[], link: MemberLink, connection: Connection): void {
    const { settings, signer } = this.options
    const { clock, scheduler } = settings.ports
    const commands = submissions.map((one) => one.encode())
    const sizeBytes = commands.reduce((sum, { length }) => sum + length, 0)
    const waitMs = this.patience.msFor([...this.frames].reduce((sum, one) => sum + one.sizeBytes, sizeBytes))
    const timer = scheduler.after(waitMs, () => {
      this.patience.ranOut()
      this.leave(new NitroError('Unavailable', `no receipt came within ${Math.round(waitMs)} ms`), doubts.failure)
    })
    const { user, publicKey } = signer
    const frame: Frame = { user, publicKey, commands, submissions, link, sizeBytes, timer, sentMs: clock.monotonicMs() }
    this.frames.add(frame)
    const owner = {
      completed: (_tag: number, result: Uint8Array): void => this.receive(frame, result),
      failed: (_tag: number, error: NitroError): void => this.failed(frame, error, doubts.failure),
    }
    this.signing = Promise.all([this.sign(frame), this.signing]).then(([command]) => {
      if (command !== undefined && this.frames.has(frame)) connection.submit(command, owner, 0)
    })
  }

  /** Never rejects: if the key fails, so do the frame's commands. */
  private async sign(frame: Frame): Promise<Uint8Array | undefined> {
    const { clusterId, signer } = this.options
    try {
      const body = encodeFrameBody(frame)
      return encodeFrameCommand(body, checkSignature(await signer.sign(frameTextToSign(clusterId, body))))
    } catch (cause) {
      const message = `the key of ${frame.user} did not sign: ${asNitroError(cause).message}`
      this.finish(frame)
      for (const one of frame.submissions) one.failed(new NitroError('AuthFailed', message, { cause }))
      return undefined
    }
  }

  private receive(frame: Frame, result: Uint8Array): void {
    const { light, proofs } = this.options
    const { trusted: epochs } = light
    if (this.isClosed || epochs === undefined) return
    if (!this.frames.has(frame) && !frame.submissions.some((one) => one.isOpen())) return
    if (result[0] !== okStatus) return this.refused(frame, errorOfResult(result))
    let proven: ProvenAnswer
    try {
      const answer = decodeReceiptedAnswer(result.subarray(1))
      const { epoch } = answer.head
      if (epoch < epochs.newest) return this.failed(frame, outdated(epoch, epochs.newest), doubts.failure)
      if (epoch > epochs.newest) {
        // If no node proves that epoch, the frame's timer ends the wait.
        if (frame.early === undefined) light.askAll()
        frame.early = result
        return
      }
      proven = checkAnswer(answer, frame, epochs, proofs.crypto.sha256)
    } catch (error) {
      return this.failed(frame, asNitroError(error), doubts.lie)
    }
    this.accept(frame, proven, epochs)
  }

  private accept(frame: Frame, proven: ProvenAnswer, epochs: Epochs): void {
    const isCurrent = this.frames.has(frame)
    const setback = setbackIn(proven.outcomes)
    this.finish(frame)
    for (const [at, submission] of frame.submissions.entries()) {
      const receipt = (): Uint8Array => proven.receiptOf(at, this.historyOf(epochs))
      if (submission.isOpen()) submission.answered(proven.outcomes[at] as Outcome, receipt)
    }
    if (!isCurrent) return
    if (setback !== undefined) return this.leave(setback, doubts.failure)
    this.patience.answeredAfter(this.options.settings.ports.clock.monotonicMs() - frame.sentMs)
    this.backoff.reset()
    this.tried.clear()
    this.lastFailure = undefined
  }

  private historyOf(epochs: Epochs): Uint8Array {
    if (this.history?.epochs !== epochs) this.history = { epochs, bytes: epochs.historyUpTo(epochs.newest) }
    return this.history.bytes
  }

  private finish(frame: Frame): void {
    frame.timer.cancel()
    this.frames.delete(frame)
    this.flushLater()
  }

  /** A member says that it has not taken a frame, and perhaps which command is the cause. */
  private refused(frame: Frame, error: NitroError): void {
    const { submissions, link } = frame
    const named = submissions[Number(error.details['command'])]
    const isLasting = !isRetryable(error)
    for (const submission of named === undefined ? submissions.filter(() => isLasting) : [named]) {
      const refusals = (this.refusals.get(submission) ?? new Map<MemberLink, NitroError>()).set(link, error)
      this.refusals.set(submission, refusals)
      const verdict = isLasting && submissions.length === 1 ? this.verdictOf(refusals, error) : undefined
      if (verdict !== undefined) submission.failed(verdict)
    }
    this.failed(frame, error, doubts.failure)
  }

  /** The error that ends a request, if enough members have refused it alike. Its code is theirs only if one of them must be honest. */
  private verdictOf(refusals: ReadonlyMap<MemberLink, NitroError>, cause: NitroError): NitroError | undefined {
    const { light, links } = this.options
    const { code, message } = cause
    const alike = new Set([...refusals].flatMap(([link, error]) => (error.code === code ? [link] : [])))
    if (!links.areEnough(alike, light.faulty)) return undefined
    if (hasHonest(alike, light.faulty)) return new NitroError(code, message, { retryable: false, cause })
    return new NitroError('Unavailable', `every member refuses the request: ${message}`, { retryable: false, cause })
  }

  private failed(frame: Frame, error: NitroError, weight: number): void {
    if (this.frames.has(frame)) this.leave(error, weight)
  }

  /** Leaves the member in use, and sends all open commands to another one. */
  leave(cause: NitroError, weight: number = doubts.failure): void {
    const { links, left, settings } = this.options
    const { link } = this
    if (link === undefined || this.isClosed) return
    const { address } = link
    const level = weight === doubts.lie ? 'warn' : 'debug'
    settings.logger[level]({ address, code: cause.code, reason: cause.message }, 'left a member that gave no receipt')
    this.lastFailure = new NitroError(cause.code, `${address}: ${cause.message}`, { executed: 'maybe', cause })
    this.tried.delete(link)
    this.tried.add(link)
    this.requeue()
    links.doubt(address, weight)
    if (cause.code !== 'Overloaded') left(address)
    this.pause?.cancel()
    this.pause = settings.ports.scheduler.after(this.backoff.nextMs(), () => {
      this.pause = undefined
      this.flushLater()
    })
  }

  private requeue(): void {
    const frames = [...this.frames]
    this.link = undefined
    this.frames.clear()
    for (const { timer } of frames) timer.cancel()
    const all = [...frames.flatMap(({ submissions }) => submissions), ...this.queue]
    this.queue = [...all.filter(({ isUrgent }) => isUrgent), ...all.filter(({ isUrgent }) => !isUrgent)]
  }

  /** Sends the commands that are still open, without waiting for answers. Resolves when they are signed. */
  async close(): Promise<void> {
    this.isClosed = true
    this.pause?.cancel()
    this.flush()
    for (const { timer } of this.frames) timer.cancel()
    await this.signing
  }
}

/** The refusal for which the frame's member is left, if there is one. */
function setbackIn(outcomes: readonly Outcome[]): NitroError | undefined {
  const errors = outcomes.flatMap(({ isStored, result }) =>
    isStored || result[0] === okStatus ? [] : errorOfResult(result),
  )
  const passing = errors.filter((error) => mayPass(error) && dateForNextOpen(error) === undefined)
  // An honest member runs out of room for answers, too, but never for the whole frame again and again.
  return passing.length === outcomes.length ? passing[0] : passing.find((error) => !lacksRoom(error))
}

/** Whether another attempt of a command with this refusal, which its session has not stored, may succeed. */
export function mayPass(error: NitroError): boolean {
  return isRetryable(error) || lacksRoom(error)
}

/** Whether the answers of the frame or of the session were too large to add this command's. */
function lacksRoom({ code, details }: NitroError): boolean {
  if (code === 'Overloaded') return details['resource'] === 'answer'
  return code === 'LimitExceeded' && details['name'] === 'sessionAnswerBytes'
}

function outdated(epoch: number, newest: number): NitroError {
  return new NitroError('ReceiptInvalid', `the receipt is of epoch ${epoch}, and the members are in epoch ${newest}`)
}
