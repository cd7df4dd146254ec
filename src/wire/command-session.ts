/**
 * Executes commands exactly once over a channel that may lose or delay them, by giving each a sequence number in a
 * client session.
 *
 * For each session, the state machine stores the results of the numbers above `answeredUpTo`. The rules are:
 * - A command keeps its number and its exact bytes for all attempts. The first attempt to arrive is executed, and the
 *   others get the stored result.
 * - `answeredUpTo` passes a number only when that command's promise is settled. An aborted or timed-out command counts
 *   as answered: an attempt that arrives afterwards is `Superseded` and has no effect.
 * - A number is at most `window` above the `answeredUpTo` sent with it. Further commands wait in a queue.
 * - Commands also wait there while {@link inFlightBytesMax} are in flight.
 *
 * For example, commands 1, 2 and 3 are executed, but the response to 2 is lost. `answeredUpTo` stays at 1, so the
 * machine keeps the results of 2 and 3. The retry of 2 gets its stored result, and command 4 then carries
 * `answeredUpTo` 3.
 *
 * A session can be evicted. `SessionEvicted` means that *this attempt* had no effect. If no earlier attempt has an
 * unknown outcome, the command was never executed and gets a number in a new session. Otherwise its outcome cannot be
 * determined, and the caller gets `SessionEvicted {executed: 'maybe'}`.
 *
 * Every attempt to open a session uses a new random id. A delayed duplicate of the open command can therefore never
 * revive a session whose results are gone, in which an old attempt would be executed again.
 */
import { ByteWriter, NitroError, emptyBytes, isNitroError } from '../../base/index.ts'
import type { Executed, Timer } from '../../base/index.ts'
import { encodeCommand, encodeSessionArgs, maxCommandBytes, sessionIdBytes } from '../../execution/codec.ts'
import type { Caller } from '../../execution/codec.ts'
import { LateCommands } from '../api/codec.ts'
import type { RequestOptions } from '../api/index.ts'
import type { CommandChannel } from './channel.ts'
import { MachineRequests, Request, isRetryable } from './requests.ts'
import type { PayloadReader, RequestsOptions } from './requests.ts'

/** How many numbers the machine keeps answers for. */
const windowDefault = 1024
/**
 * Every member copies a command in flight several times, and the renewals of leases wait behind it in links and logs. So a burst
 * waits here, where it takes the least memory and can be overtaken.
 */
const inFlightBytesMax = 2 * 1024 * 1024
/** How long commands that timed out still count as in flight. They are in links and logs, which their successors would flood. */
const timedOutMs = 1_000
/** Encoded commands of all sessions share buffers of this size. A buffer is freed when the last command in it is settled. */
const arenaBytes = 16 * 1024
let arena = new ByteWriter(arenaBytes)
/** An upper bound for everything in a command except its arguments: flags, session, numbers, a user, names. */
const headerBytesMax = 1024

export interface CommandSessionOptions extends RequestsOptions {
  readonly channel: CommandChannel
  /** The most numbers in use at a time; not above the machine's own limit. Default 1,024. */
  readonly window?: number | undefined
  /**
   * Gives the user for commands without a user of their own, and for the session's own commands. `needed` is true once the machine has
   * answered that it must know the user. Default: no user.
   */
  readonly caller?: ((needed: boolean) => Caller | undefined) | undefined
}

class Command extends Request<unknown> {
  /** The command's number in its session; 0 before it has one. */
  seq = 0
  /** Its place in the order of the calls. */
  ordinal = 0
  /** The `epoch` of the session that the number belongs to. */
  epoch = 0
  /** `bytes[start, end)` is the encoded command, the same for all attempts. If `isSplit`, the arguments are not in it. */
  bytes: Uint8Array | undefined = undefined
  start = 0
  end = 0
  /** Whether the arguments are submitted beside `bytes`. */
  isSplit = false
  /** The user for whom the command runs; undefined for the user of the session. */
  readonly caller: Caller | undefined
  /** Whether the command's bytes name the user. */
  isNamed = false
  /** Whether the machine has answered that the bytes must name the user. */
  needsName = false

  constructor(program: string, method: string, args: Uint8Array, caller?: Caller) {
    super(program, method, args)
    this.caller = caller
  }
}

function nobody(): undefined {}

/** Whether the machine rejected a command because the session's stored results exceed their size limit. */
function lacksRoom({ code, details }: NitroError): boolean {
  return code === 'LimitExceeded' && details['name'] === 'sessionAnswerBytes'
}

/** The commands of one process. Each is executed at most once, however often it is sent. */
export class CommandSession extends MachineRequests<Command> {
  private readonly channel: CommandChannel
  private readonly window: number
  private readonly caller: (needed: boolean) => Caller | undefined
  /** `refused`: the last attempt to open a session failed, and the next attempt comes with the next retry. */
  private state: 'none' | 'opening' | 'refused' | 'open' = 'none'
  private opening: Command | undefined
  private sessionId: Uint8Array = new Uint8Array(sessionIdBytes)
  /** Number of sessions that this object has opened. */
  private epoch = 0
  private entered = 0
  private nextSeq = 1
  private answeredUpTo = 0
  /** Marks the numbers that are settled but still above `answeredUpTo`, at number modulo `window`. */
  private readonly answered: Uint8Array
  /** The size of the arguments of all unsettled commands that have a number. */
  private inFlightBytes = 0
  private readonly late = new LateCommands()
  private timedOutBytes = 0
  private timedOutTimer: Timer | undefined
  /** Commands without a number, from `queueAt` on; settled commands in it are skipped. */
  private queue: (Command | undefined)[] = []
  private queueAt = 0
  private pumping = false
  private readonly options: CommandSessionOptions
  /** A second session, for keep-alives that would otherwise wait behind a full window until their leases end. */
  private forKeepAlives: CommandSession | undefined

  constructor(options: CommandSessionOptions) {
    super(options)
    this.options = options
    this.channel = options.channel
    this.window = options.window ?? windowDefault
    this.caller = options.caller ?? nobody
    this.answered = new Uint8Array(this.window)
  }

  /**
   * Runs `method` of `program` through the log and resolves with the payload of its result. `args` must not change
   * before the promise is settled. With `caller`, the command runs for that user instead of the session's user.
   * Throws what the program answers, `Timeout`, `SessionEvicted`, `Overloaded`, `RequestTooLarge`, `InvalidArgument`,
   * `Closed`, or `signal.reason`.
   */
  command(
    program: string,
    method: string,
    args: Uint8Array,
    options?: RequestOptions,
    caller?: Caller,
  ): Promise<Uint8Array> {
    const command = new Command(program, method, args, caller)
    const mustOvertake = command.isRenewal && !this.hasRoom() && !this.closed
    const session = mustOvertake ? (this.forKeepAlives ??= new CommandSession(this.options)) : this
    return session.begin(command, options) as Promise<Uint8Array>
  }

  /**
   * As {@link command}, but resolves with the value that `read` makes of the payload, and rejects with an error that `read` throws. `args`
   * must never change, because they may be sent without a copy.
   */
  commandAs<T>(
    program: string,
    method: string,
    args: Uint8Array,
    options: RequestOptions | undefined,
    read: PayloadReader<T>,
  ): Promise<T> {
    const command = new Command(program, method, args)
    command.reader = read
    command.isSplit = this.channel.submitParts !== undefined
    return this.begin(command, options) as Promise<T>
  }

  /** Ends the session: rejects every unsettled command with `Closed`, and tells the machine that it may forget the answers. */
  override close(cause?: NitroError): void {
    if (this.closed) return
    const wasOpen = this.state === 'open'
    this.state = 'none'
    super.close(cause)
    this.timedOutTimer?.cancel()
    this.forKeepAlives?.close(cause)
    this.queue = []
    this.queueAt = 0
    if (wasOpen) this.send(new Command('session', 'close', encodeSessionArgs(this.sessionId)), undefined)
  }

  override retryNow(): void {
    this.forKeepAlives?.retryNow()
    super.retryNow()
  }

  protected override enter(command: Command): void {
    command.ordinal ||= ++this.entered
    const sizeBytes = command.args.length + headerBytesMax
    if (sizeBytes > maxCommandBytes) {
      const message = `arguments of ${command.args.length} bytes do not fit a command of ${maxCommandBytes}`
      this.fail(command, new NitroError('RequestTooLarge', message, { details: { limit: maxCommandBytes } }))
      return
    }
    if (this.state === 'open' && this.queueAt === this.queue.length && this.hasRoom()) this.number(command)
    else this.enqueue(command)
  }

  private hasRoom(): boolean {
    return this.nextSeq <= this.answeredUpTo + this.window && this.inFlightBytes + this.timedOutBytes < inFlightBytesMax
  }

  private enqueue(command: Command): void {
    this.queue.push(command)
    if (this.state === 'none') this.open()
    // A command that has given up its number may have been the last one in flight.
    else this.pump()
  }

  /** Gives numbers to queued commands as far as the window allows. */
  private pump(): void {
    if (this.pumping) return
    this.pumping = true
    while (this.queueAt < this.queue.length && this.state === 'open' && this.hasRoom()) {
      const command = this.queue[this.queueAt] as Command
      this.queue[this.queueAt++] = undefined
      if (!command.settled) this.number(command)
    }
    this.pumping = false
    if (this.queueAt === this.queue.length) {
      this.queue.length = 0
      this.queueAt = 0
    } else if (this.queue.length > 2 * this.pending + 1024) {
      this.queue = this.queue.slice(this.queueAt).filter((command) => command?.settled === false)
      this.queueAt = 0
    }
  }

  private number(command: Command): void {
    command.seq = this.nextSeq++
    command.epoch = this.epoch
    this.inFlightBytes += command.args.length
    try {
      this.send(command, this.sessionId)
    } catch (error) {
      this.fail(command, error)
    }
  }

  /** Encodes a command and makes its first attempt. */
  private send(command: Command, session: Uint8Array | undefined): void {
    const { seq, program, method, isSplit } = command
    const args = isSplit ? emptyBytes : command.args
    if (arena.length + args.length + headerBytesMax > arenaBytes) {
      arena = new ByteWriter(Math.max(arenaBytes, args.length + headerBytesMax))
    }
    const out = arena
    command.start = out.length
    const caller = command.caller ?? this.caller(command.needsName)
    command.isNamed = caller !== undefined
    if (session === undefined) encodeCommand(out, { caller, program, method, args })
    else encodeCommand(out, { session, seq, answeredUpTo: this.answeredUpTo, caller, program, method, args })
    command.bytes = out.bytes
    command.end = out.length
    this.attempt(command, command.bytes)
  }

  private attempt(command: Command, bytes: Uint8Array): void {
    const { start, end, args } = command
    const tag = this.inFlight.add(command)
    command.tag = tag
    if (command.isSplit) this.channel.submitParts?.(bytes, start, end, args, this, tag)
    else this.channel.submit(bytes.subarray(start, end), this, tag)
  }

  protected override again(command: Command): void {
    if (command.seq === 0) this.enter(command)
    else if (command.epoch !== this.epoch) this.evicted(command)
    else if (command.bytes !== undefined) this.attempt(command, command.bytes)
  }

  protected override retry(): void {
    // A lost connection fails its commands in no particular order.
    this.waiting.sort((a, b) => a.seq - b.seq)
    super.retry()
    if (this.state !== 'refused') return
    if (this.queueAt < this.queue.length) this.open()
    else this.state = 'none'
  }

  protected override fail(command: Command, reason: unknown): void {
    if (command.tag >= 0 && this.queueAt < this.queue.length && isNitroError(reason, 'Timeout')) {
      this.timedOutBytes += command.args.length
      this.timedOutTimer ??= this.scheduler.after(timedOutMs, () => {
        this.timedOutTimer = undefined
        this.timedOutBytes = 0
        this.pump()
      })
    }
    const { seq } = command
    const mayBeUnderWay = command.epoch === this.epoch && this.executed(command) === 'maybe'
    super.fail(command, reason)
    if (mayBeUnderWay && this.state === 'open' && seq > this.answeredUpTo) this.late.add(reason, seq)
  }

  protected override ended(command: Command): void {
    if (command.seq > 0 && command.epoch === this.epoch) this.markAnswered(command.seq)
    this.dropNumber(command)
    if (this.queueAt < this.queue.length) this.pump()
  }

  private dropNumber(command: Command): void {
    if (command.seq > 0) this.inFlightBytes -= command.args.length
    command.seq = 0
    command.bytes = undefined
  }

  private markAnswered(seq: number): void {
    const { answered, window } = this
    answered[seq % window] = 1
    let next = this.answeredUpTo + 1
    while (answered[next % window] === 1) answered[next++ % window] = 0
    this.answeredUpTo = next - 1
    this.late.pass(this.answeredUpTo)
  }

  protected override executed(command: Command): Executed {
    return command.uncertain || command.tag >= 0 ? 'maybe' : 'no'
  }

  private open(needsName = false): void {
    this.state = 'opening'
    this.sessionId = this.random.bytes(sessionIdBytes)
    this.opening = new Command('session', 'open', encodeSessionArgs(this.sessionId))
    this.opening.needsName = needsName
    this.send(this.opening, undefined)
  }

  protected override succeeded(command: Command, value: unknown): void {
    if (command !== this.opening) {
      super.succeeded(command, value)
      return
    }
    this.opening = undefined
    this.state = 'open'
    this.epoch++
    this.nextSeq = 1
    this.answeredUpTo = 0
    this.answered.fill(0)
    // The commands of an evicted session have joined the queue behind later ones.
    this.queue = this.queue.filter((one) => one !== undefined).sort((a, b) => a.ordinal - b.ordinal)
    this.queueAt = 0
    this.pump()
  }

  protected override refused(command: Command, error: NitroError): void {
    if (command === this.opening) this.openRefused(error)
    else if (error.code === 'SessionEvicted' && !this.closed) this.evicted(command)
    else if (error.code === 'UserEmpty' && this.canBeNamed(command)) this.name(command)
    else if (lacksRoom(error) && !command.uncertain) this.makeRoom(command, error)
    // Only the machine gives these errors, and its answer to a number is final: nothing else ever happened under that number.
    else if ((error.code === 'AuthOldRevision' || error.code === 'NoSpace') && command.seq > 0)
      this.fail(command, error)
    // Likewise, only the machine reads the arguments of a write. The store relies on that when it falls back to older commands.
    else if (error.code === 'MalformedFrame' && command.program === 'kv') this.fail(command, error)
    else super.refused(command, error)
  }

  /** Whether the command's bytes name no user, but the user is known at this moment. */
  private canBeNamed({ isNamed }: Command): boolean {
    return !isNamed && !this.closed && this.caller(true) !== undefined
  }

  /** Resends a command that the machine rejected for lack of a user, with the user and under a new number. */
  private name(command: Command): void {
    command.needsName = true
    if (command.epoch === this.epoch) this.markAnswered(command.seq)
    this.dropNumber(command)
    this.enter(command)
  }

  /**
   * Retries a command that was rejected because the session's stored results are too large. Later commands acknowledge
   * results, which frees space. The retry needs a new number: while the old one is unanswered, the machine keeps the
   * results of all later numbers.
   */
  private makeRoom(command: Command, error: NitroError): void {
    if (command.epoch === this.epoch) this.markAnswered(command.seq)
    this.dropNumber(command)
    const { message, details } = error
    super.refused(command, new NitroError('LimitExceeded', message, { details, executed: 'no', retryable: true }))
  }

  private openRefused(error: NitroError): void {
    const { opening } = this
    this.opening = undefined
    this.state = 'none'
    if (this.closed) return
    if (error.code === 'UserEmpty' && opening !== undefined && this.canBeNamed(opening)) return this.open(true)
    if (isRetryable(error)) {
      this.state = 'refused'
      for (let at = this.queueAt; at < this.queue.length; at++) (this.queue[at] as Command).lastError = error
      this.retryLater()
      return
    }
    const queue = this.queue.slice(this.queueAt)
    this.queue = []
    this.queueAt = 0
    for (const command of queue) if (command?.settled === false) this.fail(command, error)
  }

  /** The machine does not know the session of this command, so the command's last attempt did nothing. */
  private evicted(command: Command): void {
    if (command.epoch === this.epoch && this.state === 'open') {
      this.state = 'none'
      this.late.pass(Infinity)
    }
    if (command.uncertain) {
      const message = 'the session was evicted while the outcome of an attempt was unknown'
      this.fail(command, new NitroError('SessionEvicted', message, { executed: 'maybe' }))
      return
    }
    this.dropNumber(command)
    this.enter(command)
  }
}
