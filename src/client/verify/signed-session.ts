/**
 * Executes signed commands exactly once, by giving each a number in a session, as `CommandSession` does for unsigned ones.
 *
 * That class gives a command a new number when an error says that the attempt had no effect. Here any member may hold a copy
 * of the command, which it has submitted before or submits later. So a command keeps its session and its number for good.
 * Only `answeredUpTo` is brought up to date for each frame, which lets the machine free the room that a command waits for.
 */
import { NitroError, isNitroError } from '../../../base/index.ts'
import { dateForNextOpen, encodeSessionArgs, encodeSignedOpenArgs, sessionIdBytes } from '../../../execution/codec.ts'
import type { Command } from '../../../execution/codec.ts'
import { LateCommands } from '../../api/codec.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { PayloadReader } from '../../wire/index.ts'
import { FramedRequests, SessionlessRequests, SignedRequest, encoded } from './signed-requests.ts'
import type { SignedRequestsOptions } from './signed-requests.ts'

/** How many numbers the machine keeps answers for. */
const windowDefault = 1024

export interface SignedSessionOptions extends SignedRequestsOptions {
  /** The most numbers in use at a time. */
  readonly window?: number | undefined
}

/** One session of the machine. */
interface Numbers {
  readonly id: Uint8Array
  next: number
  answeredUpTo: number
  /** The numbers above `answeredUpTo` whose promises are settled. */
  readonly settled: Set<number>
  readonly late: LateCommands
}

class NumberedCommand extends SignedRequest {
  numbers: Numbers | undefined
  seq = 0
}

export class SignedSession extends FramedRequests<NumberedCommand> {
  private readonly window: number
  private readonly opens: SessionlessRequests
  private numbers: Numbers | undefined
  private isOpening = false
  /** The date that the machine has last asked for. */
  private date = 0
  /** Commands without a number, in their order. */
  private readonly queue = new Set<NumberedCommand>()
  /** A second session, for keep-alives that would otherwise wait behind a full window until their leases end. */
  private forKeepAlives: SignedSession | undefined

  constructor(options: SignedSessionOptions) {
    super(options)
    this.window = options.window ?? windowDefault
    this.opens = new SessionlessRequests(options)
  }

  /** Runs a command. Resolves with the payload of its result, or with what `read` makes of that. */
  command<T = Uint8Array>(
    program: string,
    method: string,
    args: Uint8Array,
    options?: RequestOptions,
    read?: PayloadReader<T>,
  ): Promise<T> {
    const command = new NumberedCommand('write', program, method, args)
    command.reader = read
    const mustOvertake = command.isRenewal && this.isFull && !this.closed
    const session = mustOvertake ? (this.forKeepAlives ??= new SignedSession(this.options)) : this
    return session.begin(command, options) as Promise<T>
  }

  private get isFull(): boolean {
    return this.numbers !== undefined && this.numbers.next > this.numbers.answeredUpTo + this.window
  }

  protected override enter(command: NumberedCommand): void {
    if (!this.check(command)) return
    this.queue.add(command)
    this.pump()
  }

  /** Gives numbers to queued commands as far as the window allows. */
  private pump(): void {
    const { numbers } = this
    if (this.closed || this.queue.size === 0) return
    if (numbers === undefined) return void this.open()
    for (const command of this.queue) {
      if (this.isFull) return
      this.queue.delete(command)
      command.numbers = numbers
      command.seq = numbers.next++
      this.again(command)
    }
  }

  private async open(): Promise<void> {
    if (this.isOpening) return
    this.isOpening = true
    for (let refusals = 0; this.numbers === undefined && this.queue.size > 0;) {
      // A new id for each date: then no replay can open a session again whose answers are gone.
      const id = this.random.bytes(sessionIdBytes)
      try {
        await this.opens.command('session', 'open', encodeSignedOpenArgs(id, this.date))
        this.numbers = { id, next: 1, answeredUpTo: 0, settled: new Set(), late: new LateCommands() }
      } catch (error) {
        if (isNitroError(error)) this.openRefused(error, ++refusals)
        else for (const command of [...this.queue]) this.fail(command, error)
      }
    }
    this.isOpening = false
    this.pump()
  }

  private openRefused(error: NitroError, refusals: number): void {
    const date = dateForNextOpen(error)
    if (date !== undefined) {
      this.date = date
      // The member may be holding each attempt back until its date is too old.
      if (refusals > 1) this.options.sender.leave(error)
    } else if (error.code !== 'Timeout') {
      const { code, message, details } = error
      const unsent = new NitroError(code, message, { details, executed: 'no', cause: error })
      for (const command of [...this.queue]) this.fail(command, unsent)
    }
  }

  protected override commandOf({ numbers, seq, program, method, args }: NumberedCommand): Command {
    const { id: session, answeredUpTo } = numbers as Numbers
    return { session, seq, answeredUpTo, program, method, args }
  }

  protected override refused(command: NumberedCommand, error: NitroError): void {
    if (error.code !== 'SessionEvicted' || command.isStored) return super.refused(command, error)
    if (command.numbers === this.numbers) this.numbers = undefined
    const message = 'the session was evicted, and a member may have submitted the command before that'
    this.fail(command, new NitroError('SessionEvicted', message, { executed: 'maybe' }))
  }

  protected override retry(): void {
    this.waiting.sort((a, b) => a.seq - b.seq)
    super.retry()
  }

  protected override fail(command: NumberedCommand, reason: unknown): void {
    const { numbers, seq } = command
    const mayBeUnderWay = this.executed(command) === 'maybe'
    super.fail(command, reason)
    if (mayBeUnderWay && numbers !== undefined && seq > numbers.answeredUpTo) numbers.late.add(reason, seq)
  }

  protected override ended(command: NumberedCommand): void {
    const { numbers, seq } = command
    this.queue.delete(command)
    if (numbers === undefined) return
    numbers.settled.add(seq)
    while (numbers.settled.delete(numbers.answeredUpTo + 1)) numbers.answeredUpTo++
    numbers.late.pass(numbers.answeredUpTo)
    this.pump()
  }

  /** Rejects every unsettled command with `Closed`, and tells the machine that it may forget the answers. */
  override close(): void {
    if (this.closed) return
    super.close()
    this.opens.close()
    this.forKeepAlives?.close()
    if (this.numbers === undefined) return
    const command = encoded({ program: 'session', method: 'close', args: encodeSessionArgs(this.numbers.id) })
    this.options.sender.submit({
      isUrgent: false,
      sizeBytes: command.length,
      isOpen: () => true,
      encode: () => command,
      answered: () => undefined,
      failed: () => undefined,
    })
  }
}
