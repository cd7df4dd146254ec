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
interface AttachedCalls {
  one: Abortable | undefined
  others: Set<Abortable> | undefined
}

/**
 * Shares one listener among all calls of a signal. Adding a listener costs more than making a call, and signals are
 * long-lived.
 */
export class AbortListeners {
  private readonly callsOf = new WeakMap<AbortSignal, AttachedCalls>()

  /** Attaches a call to a signal that has not aborted yet. */
  join(signal: AbortSignal, call: Abortable): void {
    const attached = this.callsOf.get(signal) ?? this.listen(signal)
    if (attached.one === undefined) attached.one = call
    else if (attached.one !== call) {
      attached.others ??= new Set()
      attached.others.add(call)
    }
  }

  private listen(signal: AbortSignal): AttachedCalls {
    const attached: AttachedCalls = { one: undefined, others: undefined }
    this.callsOf.set(signal, attached)
    const end = (): void => {
      attached.one?.stopped(signal.reason)
      for (const other of attached.others ?? []) other.stopped(signal.reason)
    }
    signal.addEventListener('abort', end, { once: true })
    return attached
  }

  /** Detaches a finished call. */
  leave(signal: AbortSignal, call: Abortable): void {
    const attached = this.callsOf.get(signal)
    if (attached?.one === call) attached.one = undefined
    else attached?.others?.delete(call)
  }
}
