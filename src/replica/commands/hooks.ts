/** The work that a member does for a program outside the machine, on the way of its commands and queries through the intake. */
import type { NitroError } from '../../../base/index.ts'
import type { Caller } from '../../../execution/index.ts'
import type { Consistency } from '../../api/index.ts'
import type { CommandOwner } from '../../wire/index.ts'

export interface Query {
  readonly method: string
  readonly args: Uint8Array
  readonly consistency: Consistency
  readonly timeoutMs: number
  readonly caller: Caller
}

/** The hooks of a built-in program. A hook that takes a request over tells its owner of the outcome. */
export interface BuiltinHooks {
  /** Throws unless a command may enter the log. It also sees the commands that other members pass on. */
  checkCommand?(method: number, args: Uint8Array): void
  /** Returns true if it takes a client's command over, and queues it later. */
  takeCommand?(method: number, command: Uint8Array, owner: CommandOwner, tag: number): boolean
  /** Returns the owner that gets the machine's answer to a query in place of `owner`. */
  interceptAnswer?(query: Query, owner: CommandOwner): CommandOwner
  /** Returns true if it answers a query in place of the machine. It must then check the caller's permission itself. */
  takeQuery?(method: string, args: Uint8Array, caller: Caller, owner: CommandOwner, tag: number): boolean
}

/** The hooks of all deployed programs, which share the member's time. */
export interface DeployedHooks {
  /** At the leader: whether a call has to wait for its program's share of time, and will be queued then. */
  holds(name: string, command: Uint8Array, owner: CommandOwner, tag: number): boolean
  /** Lets a query run when its module is ready, and its program has time. */
  query(name: string, waiter: { run(): void; fail(error: NitroError): void }): void
}
