/** The interface through which a node observes the calls of programs in code. Observers are local, and change no result. */
import type { Thrown } from './thrown.ts'

/** One call of a method, and its place in the log. */
export interface MethodCall {
  readonly program: string
  readonly version: number
  readonly method: string
  /** The index of the log entry. */
  readonly index: number
  /** The position of the command in that entry, where each command of a signed frame counts. */
  readonly position: number
}

/** How a method or a query ended. */
export interface RunOutcome {
  readonly result: Uint8Array
  /** What it threw, unless that was a `ProgramError`. */
  readonly thrown?: Thrown | undefined
}

/** How a call ended. */
export interface CallOutcome extends RunOutcome {
  /** 32 bits over the result and the changes. It is equal on all nodes that have applied the log alike up to this call. */
  readonly digest: number
  /** 32 bits over the history before the call. If only `digest` differs between two nodes, this call is the cause. */
  readonly digestBefore: number
}

/** Its functions run outside the guard. */
export interface CallObserver {
  began?(call: MethodCall): void
  /** The call's changes are in the state, and its result has not been sent yet. */
  ended?(call: MethodCall, outcome: CallOutcome): void
  queryBegan?(): void
  queryEnded?(query: Pick<MethodCall, 'program' | 'version' | 'method'>, outcome: RunOutcome): void
}
