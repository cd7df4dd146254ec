/** Signals that end calls. */

/** What a signal ends. */
export interface Abortable {
  /** Nothing goes on. */
  stopped(reason: unknown): void
}

/** Most signals end one call at a time, which then needs no set: one that is filled and emptied makes a new table each time. */
interface Joined {
  one: Abortable | undefined
  others: Set<Abortable> | undefined
}

/** A signal has one listener, however many calls it can end: listeners cost more than calls, and signals live long. */
export class Aborts {
  private readonly callsOf = new WeakMap<AbortSignal, Joined>()

  /** Makes the signal, which has not aborted, end the call. */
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

  /** The call is over. */
  leave(signal: AbortSignal, call: Abortable): void {
    const joined = this.callsOf.get(signal)
    if (joined?.one === call) joined.one = undefined
    else joined?.others?.delete(call)
  }
}
