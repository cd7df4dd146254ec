/** Cancels outgoing service calls when their abort signals fire, using one listener per signal. */

/** A call that a signal can cancel. */
export interface Abortable {
  /** Cancels the call. */
  stopped(reason: unknown): void
}

/**
 * The calls attached to one signal. Usually there is only one, so it is kept outside the set: a Set reallocates its
 * table each time it is filled and emptied.
 */
interface Joined {
  one: Abortable | undefined
  others: Set<Abortable> | undefined
}

/**
 * Shares one listener among all calls of a signal. Adding a listener costs more than making a call, and signals are
 * long-lived.
 */
export class Aborts {
  private readonly callsOf = new WeakMap<AbortSignal, Joined>()

  /** Attaches a call to a signal that has not aborted yet. */
  join(signal: AbortSignal, call: Abortable): void {
    const joined = this.callsOf.get(signal) ?? this.listen(signal)
    if (joined.one === undefined) joined.one = call
    else if (joined.one !== call) {
      joined.others ??= new Set()
      joined.others.add(call)
    }
  }

  private listen(signal: AbortSignal): Joined {
    const joined: Joined = { one: undefined, others: undefined }
    this.callsOf.set(signal, joined)
    const end = (): void => {
      joined.one?.stopped(signal.reason)
      for (const other of joined.others ?? []) other.stopped(signal.reason)
    }
    signal.addEventListener('abort', end, { once: true })
    return joined
  }

  /** Detaches a finished call. */
  leave(signal: AbortSignal, call: Abortable): void {
    const joined = this.callsOf.get(signal)
    if (joined?.one === call) joined.one = undefined
    else joined?.others?.delete(call)
  }
}
