/** The columns of the table of control calls. The key of a row is the name of its call on the wire. */
import type { RequestOptions } from '../../api/index.ts'
import type { CallParams, CallValue } from '../envelopes.ts'

/** Who must be logged in while authentication is enabled: nobody, any user, or root. */
type Privilege = 'nobody' | 'user' | 'root'

/** What a member needs to know about a call before it runs the handler. */
export interface CallRow {
  /** A `read` may be repeated when its outcome is unknown, and a `change` may not. A `stream` answers in chunks. */
  readonly kind: 'read' | 'change' | 'stream'
  /** With `delegated`, the handler acts as the caller, and the permissions in the state machine decide. */
  readonly privilege: Privilege | 'delegated'
  /**
   * Whose state decides on the caller. With `cluster` it is at least as new as the call, which takes a majority. With
   * `member` the call works without one. With `handler` there is no login yet, or none is needed.
   */
  readonly checkedBy: 'cluster' | 'member' | 'handler'
  /** The web pages behind a gateway that may make the call: all, those of a dashboard that is not read-only, or none. */
  readonly pages: 'all' | 'writable' | 'none'
  /** The parameters that the audit event names, or false for no event. Never list one that may hold a secret. */
  readonly audit: readonly string[] | false
  /** Whether other members forward the call to the leader. */
  readonly onLeader: boolean
  /** Set if clients make the call in the background to stay connected, so that it may outlast an expiry. */
  readonly keepsConnected?: true
  /** Set if the leader waits for no read barrier while authentication is disabled. */
  readonly isUrgent?: true
}

/** Checks the arguments of a public method, and returns the parameters and the options of its call. */
type RequestOf<Args extends unknown[]> = (...args: Args) => readonly [CallParams, RequestOptions | undefined]

/** The row of a public method that gets one reply. */
export interface ReplyRow<Args extends unknown[] = never, Result = unknown> extends CallRow {
  readonly kind: 'read' | 'change'
  readonly request: RequestOf<Args>
  /** Checks the reply, which may come from an older or a newer release. Throws `MalformedFrame`. */
  readonly result: (value: CallValue, params: CallParams) => Result
}

/** The row of a public method that yields bytes. */
export interface StreamRow<Args extends unknown[] = never> extends CallRow {
  readonly kind: 'stream'
  readonly audit: false
  readonly onLeader: false
  readonly request: RequestOf<Args>
}

type RowOf<Method> = Method extends (...args: infer Args) => infer Returned
  ? Returned extends Promise<infer Result>
    ? ReplyRow<Args, Result>
    : StreamRow<Args>
  : never

/** One row for each method of a public interface. The name of a call is `Prefix` and the name of its method. */
export type MethodRows<Methods, Prefix extends string = ''> = {
  readonly [Name in keyof Methods & string as `${Prefix}${Name}`]: RowOf<Methods[Name]>
}

/** The `request` of a method that takes only options. */
export const noParams: RequestOf<[options?: RequestOptions | undefined]> = (options) => [{}, options]

/** The `request` of a method that takes a name and options. */
export const byName: RequestOf<[name: string, options?: RequestOptions | undefined]> = (name, options) => [
  { name },
  options,
]
