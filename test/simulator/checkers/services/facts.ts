/**
 * The events that simulated apps report to the checkers of service calls. Each call carries a unique id in a header, so
 * its handler can report it.
 */

/** An app begins a call. */
export interface CallBegan {
  readonly kind: 'call began'
  readonly call: string
  /** What it calls, as text for messages. */
  readonly what: string
  /** Whether the call is idempotent, or has a key. */
  readonly mayRunTwice: boolean
  /** The idempotency key, under which the handler writes its answer by `txn()`. */
  readonly key: string | undefined
}

/** A handler has got a call. */
export interface CallSeen {
  readonly kind: 'call seen'
  readonly call: string
  /** The process in which the handler runs. */
  readonly instance: string
}

/** The caller knows the outcome of its call. */
export interface CallEnded {
  readonly kind: 'call ended'
  readonly call: string
  readonly outcome:
    | { readonly how: 'answered'; readonly answer: string }
    | { readonly how: 'failed'; readonly code: string; readonly executed: string; readonly message: string }
}

/** An app has read which instances of a service there are. */
export interface InstancesListed {
  readonly kind: 'instances listed'
  readonly app: string
  readonly service: string
  readonly revision: number
  readonly isLive: boolean
  readonly instances: readonly { readonly id: string; readonly address: string }[]
}

/** Begins or ends a period in which rolling restarts are the only disturbance of apps. */
export interface OnlyRestarts {
  readonly kind: 'only restarts'
  readonly begins: boolean
}

/** A fact about calls between apps. */
export type ServiceFact = CallBegan | CallSeen | CallEnded | InstancesListed | OnlyRestarts
