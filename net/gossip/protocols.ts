/** Protocols that programs write: they talk to those neighbours that run the same one, and take time and chance from the mesh. */
import { NitroError, OptionRules, checkObject, fraction, timerMsMax } from '../../base/index.ts'
import type { Clock, Random, Scheduler, Timer, Value } from '../../base/index.ts'
import type { Neighbours } from './neighbours.ts'
import { checkHandler, checkName, encodeWithin } from './values.ts'

const tellRules = new OptionRules<{ except: string }>({ except: 'string' })

const protocolRules = new OptionRules<GossipProtocol>(
  { name: 'any', version: 'any', start: 'any', message: 'any', opened: 'any', joined: 'any', left: 'any' },
  { strict: true },
)

/** A protocol that runs in one process. Messages are values of at most 1 MiB; beyond, sending throws `LimitExceeded`. */
export interface GossipContext<State = unknown, Message = Value> {
  /** The id of this process. */
  readonly id: string
  /** What `start` has returned, until it is set. */
  state: State
  /** The members that have joined and not left. */
  readonly neighbours: readonly string[]
  /** Sends to a neighbour. Messages arrive once and in order until it has left; those for anybody else are dropped. */
  send(member: string, message: Message): void
  /** Sends to all neighbours, or to all but one. */
  tell(message: Message, options?: { readonly except?: string | undefined }): void
  /** Milliseconds on a clock of this process that never goes back. */
  nowMs(): number
  /** A number from 0 up to, but without, 1. */
  random(): number
  /** Calls `run` once after so many milliseconds, unless the mesh is closed by then. */
  after(delayMs: number, run: () => void): { cancel(): void }
}

/** What {@link defineGossip} takes. What a handler throws goes to the mesh's logger. */
export interface GossipProtocol<State = unknown, Message = Value> {
  readonly name: string
  /** Processes with another version neither join nor hear anything. */
  readonly version: number
  /** Gives the first state. */
  start(): State
  /** The mesh is open: the place for the first timer. */
  opened?(mesh: GossipContext<State, Message>): void
  /** There is a link to a member that runs this protocol. It may have missed anything. */
  joined?(mesh: GossipContext<State, Message>, member: string): void
  /** That link has ended; the member may well live. */
  left?(mesh: GossipContext<State, Message>, member: string): void
  message(mesh: GossipContext<State, Message>, from: string, message: Message): void
}

/** Checks a protocol for `openMesh`. It runs in Node, in web pages and under virtual time as it is. Throws `InvalidArgument`. */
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

/** The name under which a protocol meets its like. */
export function keyOf({ name, version }: Pick<GossipProtocol, 'name' | 'version'>): string {
  return `${name}@${version}`
}

export interface RunningParts {
  readonly id: string
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly neighbours: Neighbours
  /** Runs code of the program. */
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

  hear(from: string, message: Value): void {
    if (this.met.has(from)) this.parts.guard(() => this.protocol.message(this, from, message))
  }

  close(): void {
    this.isClosed = true
    this.met.clear()
    for (const timer of this.timers) timer.cancel()
  }
}
