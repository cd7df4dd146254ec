/**
 * Sends one client request to several members of a BFT cluster, asking further members until enough of them have
 * returned the same answer.
 */
import { NitroError } from '../../../base/index.ts'
import type { Scheduler, Timer } from '../../../base/index.ts'
import { decodeResult } from '../../../execution/codec.ts'
import type { CommandOwner } from '../../wire/index.ts'
import { agreedError } from './comparisons.ts'
import type { Comparison } from './comparisons.ts'
import type { Connection } from '../connection.ts'
import type { Connector } from '../connector.ts'

/** A member of the cluster, connected or not. */
export type Member = Pick<Connector, 'current' | 'unavailable'>

export interface PollRequest {
  readonly ask: (member: Connection, owner: CommandOwner, tag: number) => void
  /** Whether two answers match. Must not throw, since a Byzantine member may return anything. */
  readonly isSame: Comparison
  /** The number of matching answers required. */
  readonly needed: number
  /** The members to ask, in this order. */
  readonly members: readonly Member[]
  readonly scheduler: Scheduler
  /** Called for a member that was silent or disagreed with the others, so that it is asked last in future. */
  readonly doubt: (member: Member) => void
  readonly done: CommandOwner
  readonly tag: number
}

interface Answer {
  readonly bytes: Uint8Array
  readonly from: Member[]
}

/** After this time without enough answers one more member is asked, and the next one after twice the time. */
const silentMs = 1_000

export class Poll implements CommandOwner {
  /**
   * Cleared when the poll ends. A silent member's connection may retain the poll for a long time, and should not retain
   * the command too.
   */
  private request: PollRequest | undefined
  private readonly left: Member[]
  private asked = 0
  /** Members that were asked and have not answered, by their tags. */
  private readonly waiting = new Map<number, Member>()
  private answers: Answer[] = []
  private lastError: NitroError | undefined
  private timer: Timer | undefined

  constructor(request: PollRequest) {
    this.request = request
    this.left = [...request.members]
  }

  begin(): void {
    this.askEnough()
    this.watchTime(silentMs)
  }

  /** Asks further members until the pending answers could complete a quorum. */
  private askEnough(): void {
    for (let { request } = this; request !== undefined; { request } = this) {
      const most = Math.max(0, ...this.answers.map(({ from }) => from.length))
      if (most + this.waiting.size >= request.needed) return
      if (!this.askNext(request)) this.giveUp(request)
    }
  }

  private askNext({ ask }: PollRequest): boolean {
    for (let member = this.left.shift(); member !== undefined; member = this.left.shift()) {
      const { current } = member
      if (current === undefined) {
        this.lastError = member.unavailable()
        continue
      }
      const tag = ++this.asked
      this.waiting.set(tag, member)
      ask(current, this, tag)
      return true
    }
    return false
  }

  private watchTime(ms: number): void {
    const { request } = this
    this.timer = request?.scheduler.after(ms, () => {
      for (const member of this.waiting.values()) request.doubt(member)
      if (this.askNext(request)) this.watchTime(2 * ms)
      else this.giveUp(request)
    })
  }

  completed(tag: number, bytes: Uint8Array): void {
    const { request } = this
    const member = this.waiting.get(tag)
    if (member === undefined || request === undefined) return
    this.waiting.delete(tag)
    let answer = this.answers.find((one) => request.isSame(one.bytes, bytes))
    if (answer === undefined) {
      answer = { bytes, from: [] }
      this.answers.push(answer)
    }
    answer.from.push(member)
    if (answer.from.length === request.needed) this.agree(request, answer)
    else this.askEnough()
  }

  failed(tag: number, error: NitroError): void {
    if (!this.waiting.delete(tag)) return
    this.lastError = error
    this.askEnough()
  }

  private agree({ done, doubt, needed, tag }: PollRequest, { bytes }: Answer): void {
    const others = this.answers.filter((one) => one.bytes !== bytes)
    const isUnanimous = this.asked === needed
    this.end()
    for (const { from } of others) from.forEach(doubt)
    const result = decodeResult(bytes)
    if (result.ok || isUnanimous || !leavesOpen(result.error)) return done.completed(tag, bytes)
    const { error: cause } = result
    const code = cause.code === 'InvalidAuthToken' ? cause.code : 'Unavailable'
    done.failed(tag, new NitroError(code, cause.message, { executed: 'maybe', cause }))
  }

  private giveUp({ done, members, needed, tag }: PollRequest): void {
    const { asked, lastError: cause } = this
    this.end()
    const executed = asked === 0 ? 'no' : 'maybe'
    // A revoked certificate, for instance.
    const lasting = members.flatMap((one) => (one.current ? [] : one.unavailable())).filter((one) => !one.retryable)
    const refusal = agreedError(lasting, needed)
    if (refusal !== undefined) return done.failed(tag, new NitroError(refusal.code, refusal.message, { executed }))
    const message = `fewer than ${needed} members have given the same answer`
    const text = cause === undefined ? message : `${message}; ${cause.message}`
    done.failed(tag, new NitroError('Unavailable', text, { executed, cause }))
  }

  private end(): void {
    this.request = undefined
    this.answers = []
    this.timer?.cancel()
  }
}

/** Whether the error means only that this copy of a command had no effect, while another copy may still execute. */
function leavesOpen({ code, retryable }: NitroError): boolean {
  return retryable || code === 'SessionEvicted' || code === 'LimitExceeded' || code === 'InvalidAuthToken'
}
