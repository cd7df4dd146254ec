/**
 * The interfaces of the watch hub: the state machine's event log that it reads, the connections (outlets) that it
 * writes to, and its API.
 */
import type { NitroError } from '../../../base/index.ts'
import type { Caller, EventView } from '../../../execution/index.ts'

/** The source of events: a machine between two commands. */
export interface EventSource {
  readonly revision: number
  /** Events before this revision are gone. */
  readonly compactRevision: number
  /** The reason why the machine can't go on. The events of its last revision may then be incomplete. */
  readonly damage: NitroError | undefined
  /**
   * Visits the events from a revision on, in order, until the visitor says false.
   * Throws `Compacted` below `compactRevision`, `StateDamaged`. Events that the short history has dropped are left out.
   */
  visitEvents(fromRevision: number, visit: (event: EventView) => boolean, what: 'retained'): void
  /** Below this revision, the events of some keys are gone. */
  readonly shortCompactRevision?: number
  /** The error `Compacted`, if an event for a spec is gone from this revision on. */
  compactionOf?(revision: number, spec: WatchSpec): NitroError | undefined
  /** The error that ends the watches of this spec at an event that they would misread. */
  refusalOf?(event: EventView, spec: WatchSpec): NitroError | undefined
}

/** Decides who may watch, and tells when that may have changed. */
export interface WatchGate {
  /** A number that changes whenever the permissions change, and whenever they are put in or out of force. */
  readonly version: number
  /** The reason why a watch may not be open; undefined when it may. */
  watch(caller: Caller, start: string, end: string | undefined): NitroError | undefined
}

/** The events that a watcher wants to see. Watchers with equal specs share their work. */
export interface WatchSpec {
  /** The first key, as latin1. */
  readonly start: string
  /** The first key past the range; undefined for none. */
  readonly end: string | undefined
  readonly puts: boolean
  readonly deletes: boolean
  readonly emits: boolean
  /** Whether each event comes with the record that it replaced. */
  readonly previous: boolean
}

/** Encoded events, shared by the watchers that get them. */
export interface EventBuffer {
  readonly bytes: Uint8Array
  readonly count: number
  /** Whether the last revision goes on in the watcher's next buffer. That buffer may be empty and only tell that the revision is over. */
  readonly more: boolean
  /** With this buffer, every event up to this revision has been handed over. Has no meaning if `more` is true. */
  readonly through: number
}

/** Delivers events to the watchers of one connection. All calls refer to watches that are open on that connection. */
export interface WatchOutlet {
  /** The client at the other end, shown to operators; undefined in the node's own process. */
  readonly client?: { readonly name: string; readonly address: string } | undefined
  /** Whether more events can be taken; if not, {@link Watching.roomAgain} tells when they can. */
  readonly hasRoom: boolean
  /** The watch is open: it gets the events after `revision`, and no others. */
  opened(id: number, revision: number): void
  events(buffer: EventBuffer, id: number): void
  /** Everything up to `revision` has been handed over. */
  progress(id: number, revision: number): void
  /** As `progress`, for every open watch except these. */
  progressAll(revision: number, except: readonly number[]): void
  ended(id: number, error: NitroError): void
  /** A turn of the hub is over: the events handed over may be sent. */
  flush(): void
}

/** An open watch, for operators. */
export interface OpenWatch {
  readonly outlet: WatchOutlet
  readonly caller: Caller
  readonly spec: WatchSpec
  /** The number of revisions that are not fully delivered to it. */
  readonly behind: number
  /** It was left behind, and waits until its reader can take more. */
  readonly isSlow: boolean
}

/** The watch API of a node. */
export interface Watching {
  /**
   * Opens a watch from a revision on; with 0, the watch starts after everything that was acknowledged before the call. The caller
   * chooses the id, which must be unique in its outlet. The outlet hears `opened` and then events, or `ended`. The watch ends when
   * `caller` may not read the keys, or loses that permission later.
   */
  open(
    outlet: WatchOutlet,
    id: number,
    spec: WatchSpec,
    fromRevision: number,
    creditBytes: number,
    caller?: Caller,
  ): void
  has(outlet: WatchOutlet, id: number): boolean
  /** Ends a watch that its owner gave up; the outlet hears nothing more of this watch. */
  close(outlet: WatchOutlet, id: number): void
  /** The reader has taken this many bytes, so as many more may be sent. */
  credit(outlet: WatchOutlet, id: number, bytes: number): void
  /** The outlet can take more. */
  roomAgain(outlet: WatchOutlet): void
  /** Requests a progress notification as soon as the watch has caught up. */
  askProgress(outlet: WatchOutlet, id: number): void
  /** The outlet is gone, with all its watches. With an error, it is first told that each of them has ended. */
  drop(outlet: WatchOutlet, error?: NitroError): void
}
