/**
 * Defines and runs application-defined gossip protocols on a mesh. A protocol exchanges messages with the neighbours
 * that run the same protocol, and gets its clock, timers and randomness from the mesh.
 */
import { NitroError, OptionRules, checkObject, fraction, timerMsMax } from '../../base/index.ts'
import type { Clock, Random, Scheduler, Timer, Value } from '../../base/index.ts'
import type { Neighbours } from './neighbours.ts'
import { checkHandler, checkName, encodeWithin } from './values.ts'

const tellRules = new OptionRules<{ except: string }>({ except: 'string' })

const protocolRules = new OptionRules<GossipProtocol>(
  { name: 'any', version: 'any', start: 'any', message: 'any', opened: 'any', joined: 'any', left: 'any' },
  { strict: true },
)

/**
 * A protocol as it runs in one process. Messages are values of at most 1 MiB; sending a larger one throws
 * `LimitExceeded`.
 */
export interface GossipContext<State = unknown, Message = Value> {
  /** The id of this process. */
  readonly id: string
  /** The protocol's state. Initially the value that `start` returned. */
  state: State
  /** The members for which `joined` has been called and `left` has not. */
  readonly neighbours: readonly string[]
  /**
   * Sends to a neighbour. Messages arrive once and in order until that neighbour leaves. Messages to other members are
   * dropped.
   */
  send(member: string, message: Message): void
  /** Sends to all neighbours, or to all but one. */
  tell(message: Message, options?: { readonly except?: string | undefined }): void
  /** Milliseconds on this process's monotonic clock. */
  nowMs(): number
  /** Returns a random number in [0, 1). */
  random(): number
  /** Calls `run` once after `delayMs` milliseconds, unless the mesh is closed by then. */
  after(delayMs: number, run: () => void): { cancel(): void }
}

/** The argument of {@link defineGossip}. Errors thrown by handlers go to the mesh's logger. */
export interface GossipProtocol<State = unknown, Message = Value> {
  readonly name: string
  /** Processes that run another version do not join this one and receive none of its messages. */
  readonly version: number
  /** Returns the initial state. */
  start(): State
  /** Called when the mesh has opened. Start the first timer here. */
  opened?(mesh: GossipContext<State, Message>): void
  /** Called when a link opens to a member that runs this protocol. That member may have missed any earlier message. */
  joined?(mesh: GossipContext<State, Message>, member: string): void
  /** Called when the link to a member has closed. The member may still be alive. */
  left?(mesh: GossipContext<State, Message>, member: string): void
  message(mesh: GossipContext<State, Message>, from: string, message: Message): void
}

/**
 * Validates a protocol for `openMesh`. The protocol runs unchanged in Node, in web pages and under virtual time. Throws
 * `InvalidArgument`.
 *
 * Take time and randomness from the handlers' context. Validate each message, because its type is not checked at run
 * time. Links come and go, so `joined` should send all that the neighbour may have missed.
 */
export function defineGossip<State, Message = Value>(
  protocol: GossipProtocol<State, Message>,
): GossipProtocol<State, Message> {
  checkObject(protocol, 'a protocol', "{ name: 'loudest', version: 1, start, message }")
  const [needed, optional] = [
    ['start', 'message'],
    ['opened', 'joined', 'left'],
  ] as const
  protocolRules.check(protocol, 'a protocol')
  checkName(protocol.name, 'the name of a protocol')
  const { version } = protocol
  if (!Number.isInteger(version) || version < 1 || version >= 2 ** 32)
    throw new NitroError('InvalidArgument', 'the version of a protocol must be a whole number from 1 on, below 2^32')
  for (const name of [...needed, ...optional.filter((one) => protocol[one] !== undefined)])
    checkHandler(protocol[name], `${name} of a protocol`)
  return protocol
}

/** Returns the key by which members recognize that they run the same protocol. */
export function keyOf({ name, version }: Pick<GossipProtocol, 'name' | 'version'>): string {
  return `${name}@${version}`
}

export interface RunningParts {
  readonly id: string
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly neighbours: Neighbours
  /** Runs application code, which may throw. */
  readonly guard: (run: () => unknown) => void
}

export class RunningProtocol implements GossipContext<unknown, unknown> {
  readonly id: string
  state: unknown
  private readonly protocol: GossipProtocol<unknown, unknown>
  private readonly parts: RunningParts
  private readonly met = new Set<string>()
  private readonly timers = new Set<Timer>()
  private isClosed = false

  constructor(protocol: GossipProtocol<unknown, unknown>, parts: RunningParts) {
    this.id = parts.id
    this.protocol = protocol
    this.parts = parts
    this.state = protocol.start()
  }

  get neighbours(): readonly string[] {
    return [...this.met]
  }

  send(member: string, message: unknown): void {
    this.sendTo((id) => id === member, message)
  }

  tell(message: unknown, options: { readonly except?: string | undefined } = {}): void {
    tellRules.check(options, 'tell')
    this.sendTo((id) => id !== options.except, message)
  }

  private sendTo(isFor: (id: string) => boolean, message: unknown): void {
    const custom = {
      type: 'custom',
      protocol: keyOf(this.protocol),
      payload: encodeWithin(message, 'messageBytes'),
    } as const
    this.parts.neighbours.flood(custom, (id) => !this.met.has(id) || !isFor(id))
  }

  nowMs(): number {
    return this.parts.clock.monotonicMs()
  }

  random(): number {
    return fraction(this.parts.random)
  }

  after(delayMs: number, run: () => void): Timer {
    checkHandler(run, 'what is to run later')
    if (!(typeof delayMs === 'number' && delayMs >= 0 && delayMs <= timerMsMax))
      throw new NitroError('InvalidArgument', `a delay must be 0 to ${timerMsMax} ms`)
    const cancel = (): void => {
      timer.cancel()
      this.timers.delete(timer)
    }
    const timer = this.parts.scheduler.after(delayMs, () => {
      cancel()
      this.parts.guard(run)
    })
    this.timers.add(timer)
    if (this.isClosed) cancel()
    return { cancel }
  }

  open(): void {
    this.parts.guard(() => this.protocol.opened?.(this))
  }

  meet(id: string): void {
    if (this.met.has(id)) return
    this.met.add(id)
    this.parts.guard(() => this.protocol.joined?.(this, id))
  }

  part(id: string): void {
    if (this.met.delete(id)) this.parts.guard(() => this.protocol.left?.(this, id))
  }

  receive(from: string, message: Value): void {
    if (this.met.has(from)) this.parts.guard(() => this.protocol.message(this, from, message))
  }

  close(): void {
    this.isClosed = true
    this.met.clear()
    for (const timer of this.timers) timer.cancel()
  }
}
