/**
 * Hooks that let a program check, delay or answer its commands and queries on a member, outside the state machine.
 * `Intake` calls them.
 */
import type { NitroError } from '../../../base/index.ts'
import type { Caller, SignedFrame } from '../../../execution/index.ts'
import type { Consistency } from '../../api/index.ts'
import type { CommandOwner } from '../../wire/index.ts'

export interface Query {
  readonly method: string
  readonly args: Uint8Array
  readonly consistency: Consistency
  readonly timeoutMs: number
  readonly caller: Caller
}

/** The hooks of a built-in program. A hook that takes over a request must report the outcome to the request's owner. */
export interface BuiltinHooks {
  /** Throws unless a command may enter the log. Also called for commands that other members forward. */
  checkCommand?(method: number, args: Uint8Array): void
  /**
   * A slow check of a command in a client's signed frame, which only the member that takes the frame makes. The frame is
   * queued once the promise has resolved.
   */
  examineSigned?(method: number, args: Uint8Array, frame: SignedFrame): Promise<void> | undefined
  /** Returns true if it takes a client's command over, and queues it later. Not called for commands in signed frames. */
  takeCommand?(method: number, command: Uint8Array, owner: CommandOwner, tag: number): boolean
  /** Returns the owner that gets the machine's answer to a query in place of `owner`. */
  interceptAnswer?(query: Query, owner: CommandOwner): CommandOwner
  /** Returns true if it answers a query in place of the machine. It must then check the caller's permission itself. */
  takeQuery?(method: string, args: Uint8Array, caller: Caller, owner: CommandOwner, tag: number): boolean
}

/** The hooks of all deployed programs, which enforce their time budgets. */
export interface DeployedHooks {
  /**
   * Called on the leader. Returns true if the call is throttled; the hook then queues it once its program has time
   * budget again.
   */
  holds(name: string, command: Uint8Array, owner: CommandOwner, tag: number): boolean
  /** Runs a query once its module is ready and its program has time budget. */
  query(name: string, waiter: { run(): void; fail(error: NitroError): void }): void
}
