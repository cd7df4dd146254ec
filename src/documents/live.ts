/**
 * The handle that `store.doc()` returns for a collaborative document. It connects the working copy that the application
 * reads and edits to the pipeline that commits local changes (`anchoring.ts`), the watch for remote changes
 * (`follower.ts`), local storage and presence.
 */
import { NitroError, isNitroError, timerMsMax } from '../../base/index.ts'
import type { Doc } from '../../crdt/index.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import { requestRules } from '../api/codec.ts'
import type {
  DocumentChange,
  DocumentChanges,
  DocumentEvents,
  DocumentReading,
  DocumentUndo,
  LiveDocument,
  Presence,
  ReadOptions,
  Receipt,
  RequestOptions,
} from '../api/index.ts'
import { pause } from '../waiting/index.ts'
import { Anchoring } from './anchoring.ts'
import { checkCount } from './checks.ts'
import { Events } from './events.ts'
import { Exclusive } from './exclusive.ts'
import { Follower } from './follower.ts'
import type { Initial } from './initial.ts'
import { Keeping } from './device/keeping.ts'
import { openState } from './log.ts'
import type { Beginning, DocumentLog } from './log.ts'
import { openBytesMax } from './open-changes.ts'
import { Persistence, within } from './patience.ts'
import { DocumentPresence } from './presence.ts'
import { Reading } from './reading.ts'
import { ChangeReceipt } from './receipt.ts'
import { readAnew, recover } from './renewal.ts'
import type { Rooms } from './rooms/rooms.ts'
import type { Sharing } from './rooms/sharing.ts'
import type { DocumentPorts } from './sender.ts'
import type { Shelf } from './device/shelf.ts'
import { FollowedValues } from './values.ts'

export interface OpeningParts {
  readonly name: string
  readonly key: string
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  /** The lease to attach if the document has to be created; 0 for none. */
  readonly lease: number
  /** The document in local storage, if the client has any. */
  readonly shelf: Shelf | undefined
  /** Whether background sync opened the document, and not an application. */
  readonly isQuiet: boolean
  readonly closed: () => void
  readonly rooms: () => Rooms
}

export class Opening extends FollowedValues implements LiveDocument {
  readonly key: string
  readonly isQuiet: boolean
  private readonly parts: OpeningParts
  private readonly events = new Events()
  private readonly anchoring: Anchoring
  private readonly follower: Follower
  /** The revision up to which the working copy has all committed changes. */
  private reached: number
  private readonly reading: Persistence
  private catchingUp: Promise<void> | undefined
  private end: NitroError | undefined
  private closing: Promise<void> | undefined
  /** Undefined before the start and after closing. */
  private rooms: Rooms | undefined
  private sharing: Sharing | undefined
  private shown: DocumentPresence | undefined
  private alone: Exclusive | undefined
  private readonly keeping: Keeping | undefined

  constructor(parts: OpeningParts, { created, revision, open }: Beginning) {
    super()
    const { name, key, log, ports, lease, shelf } = parts
    this.parts = parts
    this.key = key
    this.isQuiet = parts.isQuiet
    this.reached = revision
    this.reading = new Persistence(ports, () => this.isOver)
    this.anchoring = new Anchoring(
      {
        name,
        log,
        ports,
        lease,
        journal: shelf?.journal,
        owner: {
          isQuiet: parts.isQuiet,
          revision: () => this.reached,
          recover: (parcel, error) => recover(this.anchoring, parcel, error),
          refused: (refused) => this.events.emit('refused', refused),
          gone: () => this.gone(),
          advanced: () => this.keeping?.saveLater(),
          renewed: (at) => {
            // Changes after that revision were only in the discarded copy, so fetch them again.
            if (at < this.reached) this.follower.follow(at)
            this.reached = at
            this.keeping?.rewritten()
            this.reading.hurry()
          },
          change: (run) => this.change(run as (doc: DocumentChanges) => void),
        },
      },
      created,
      open,
    )
    const lost = (copy: Doc): void => this.tellGone(copy, goneError())
    this.keeping = shelf && new Keeping(this.anchoring, shelf, ports, parts.isQuiet, lost)
    this.follower = new Follower(log.engine, name, {
      merged: (updates, at) => this.merged(updates, at),
      created: (at) => this.anchoring.cameInto(at, () => undefined),
      deleted: () => this.gone(),
      released: () => this.anchoring.sender.hurry(),
      reached: (at) => this.hasReached(at),
      behind: () => this.catchUp(),
      ended: (error) => {
        if (isNitroError(error, 'Closed')) this.anchoring.end(error)
        else this.catchUp()
      },
    })
  }

  /** Starts watching and sending. Nothing is sent before this call. */
  start(initial: Initial | undefined): void {
    this.keeping?.start()
    if (initial !== undefined) this.anchoring.fill(initial)
    if (this.reached === 0) this.catchUp()
    else this.follower.follow(this.reached)
    if (this.anchoring.ended !== undefined) return
    this.rooms = this.parts.rooms()
    this.sharing = this.rooms.share(this.anchoring)
    this.anchoring.sharing = this.sharing
  }

  /** The presence joins the document's room when it is first used. */
  get presence(): Presence {
    this.shown ??= new DocumentPresence(this.parts.ports.random)
    this.rooms?.seat(this.parts.name, this.shown)
    return this.shown
  }

  protected get present(): Doc {
    return this.anchoring.copy.doc
  }

  get createRevision(): number {
    return this.anchoring.created
  }

  get revision(): number {
    return this.reached
  }

  get open(): number {
    return this.anchoring.changes.size
  }

  // --- local changes ---

  change(run: (doc: DocumentChanges) => void): Receipt {
    const { copy, changes } = this.anchoring
    this.checkOpen()
    if (changes.bytes >= openBytesMax) {
      throw new NitroError(
        'Overloaded',
        'there are 64 MiB of changes that the log does not have yet; wait until it can be reached',
      )
    }
    const receipt = new ChangeReceipt(this.parts.ports.scheduler, () => this.anchoring.sender.hasten())
    const made = copy.change(run)
    if (made === undefined) receipt.settle(this.reached)
    else this.anchoring.add(made, receipt)
    this.keeping?.changed()
    copy.tell()
    return receipt
  }

  private checkOpen(): void {
    if (this.end !== undefined) throw this.end
    if (this.closing !== undefined) throw new NitroError('Closed', 'the document was closed')
    const { ended } = this.anchoring
    if (ended !== undefined) throw ended
  }

  undoStack(stepsMax?: number): DocumentUndo {
    return this.anchoring.copy.undoStack(stepsMax, (run) => void this.change(run))
  }

  async exclusive(
    run: (doc: DocumentChanges) => void,
    options: RequestOptions = {},
  ): Promise<{ readonly revision: number }> {
    requestRules.check(options, 'exclusive')
    this.alone ??= new Exclusive(this.anchoring, {
      revision: () => this.reached,
      reached: (at) => this.hasReached(at),
      checkOpen: () => this.checkOpen(),
      readOn: (given) => this.readOn(given),
      inTime: (work, given) => this.inTime(work, given),
    })
    return this.alone.change(run, options)
  }

  // --- remote changes ---

  private merged(updates: readonly Uint8Array[], revision: number): void {
    if (this.sharing?.holdsBack(updates) === true) return this.catchUp()
    try {
      this.anchoring.hear(updates, revision)
    } catch {
      // The copy lacks their dependencies, because it came from an older state of the device.
      return this.catchUp()
    }
    this.hasReached(revision)
    this.keeping?.saveLater()
  }

  /** Records that the working copy is complete up to this revision. */
  hasReached(revision: number): void {
    this.reached = Math.max(this.reached, revision)
  }

  /** Reads the missing changes, then resumes the watch. */
  private catchUp(): void {
    this.follower.close()
    this.catchingUp ??= this.reading
      .run(() => this.readOn({}))
      .then(
        () => {
          this.catchingUp = undefined
          if (!this.isOver) this.follower.follow(this.reached)
        },
        (error: unknown) => this.anchoring.end(error as Error),
      )
  }

  private get isOver(): boolean {
    return this.end !== undefined || this.closing !== undefined
  }

  private async readOn(options: ReadOptions): Promise<void> {
    const created = this.createRevision
    const state = await this.parts.log.read(this.parts.name, this.reached, options)
    if ((await this.sharing?.clear(state.revision)) === false) return
    // Our first commit has overtaken this response, which may predate the document.
    if (created !== this.createRevision) return this.readOn(options)
    await this.absorb(state)
    this.hasReached(state.revision)
    this.keeping?.saveLater()
  }

  private async absorb(state: DocumentState): Promise<void> {
    const { anchoring } = this
    const { copy } = anchoring
    if (anchoring.created !== 0 && state.created !== anchoring.created) return this.gone()
    anchoring.created = state.created
    if (state.base === undefined) {
      if (state.updates.length > 0)
        anchoring.hear(
          state.updates.map(({ update }) => update),
          state.revision,
        )
    } else {
      try {
        const log = openState(state, { replica: 0 })
        this.sharing?.read(log.version(), state.revision)
        anchoring.hear([log.since(copy.doc.version())], state.revision)
      } catch (error) {
        if (!isNitroError(error, 'HistoryCompacted')) throw error
        // The log has compacted the events between our version and its own.
        await anchoring.sender.alone(() => readAnew(anchoring))
      }
    }
    this.keeping?.takeLeft()
  }

  /** The document was deleted. */
  private gone(): void {
    if (this.end !== undefined) return
    const error = goneError()
    this.end = error
    const { changes, copy } = this.anchoring
    const lost = changes.all.flatMap(({ receipts }) => receipts)
    const copies = [...(changes.hasOwn ? [copy.doc] : []), ...(this.keeping?.untaken() ?? [])]
    if (copies.length > 0 && this.parts.isQuiet) {
      // Leave the changes on the device, so that the next application to open the document gets them.
      this.anchoring.end(error)
      return this.follower.close()
    }
    changes.clear()
    for (const receipt of lost) receipt.fail(error)
    this.anchoring.end(error)
    this.follower.close()
    const forgotten = this.keeping?.forget()
    for (const one of copies) this.tellGone(one, error)
    // Clean the device first. A page may reload on this event, and anything still stored would then be reported as
    // refused.
    const tell = (): void => this.events.emit('deleted')
    if (forgotten === undefined) tell()
    else void forgotten.then(tell)
  }

  /** Reports changes that were lost because their document was deleted. */
  private tellGone(copy: Doc, error: NitroError): void {
    const retry = (): never => {
      throw error
    }
    this.events.emit('refused', { error, copy, retry })
  }

  // --- reading ---

  private readonly tellChange = (change: DocumentChange): void => this.events.emit('change', change)

  on<Name extends keyof DocumentEvents>(name: Name, listener: DocumentEvents[Name]): () => void {
    // Patches are computed only once there is a listener.
    if (name === 'change') this.anchoring.copy.onChange = this.tellChange
    return this.events.on(name, listener)
  }

  async reach(revision: number, options: RequestOptions = {}): Promise<void> {
    checkCount(revision, 'a revision')
    requestRules.check(options, 'reach')
    const read = async (): Promise<void> => {
      while (this.reached < revision) {
        this.checkOpen()
        await this.readOn({ signal: options.signal })
        if (this.reached < revision) await pause(this.parts.ports.scheduler, 50)
      }
    }
    if (this.reached < revision) await this.inTime(read(), options)
  }

  async read(options: ReadOptions = {}): Promise<DocumentReading> {
    const { log, name } = this.parts
    const state = await log.read(name, 0, options)
    return new Reading(this.key, state.created, state.revision, openState(state, { replica: 0 }))
  }

  private inTime<T>(work: Promise<T>, { timeoutMs, signal }: RequestOptions): Promise<T> {
    const { ports } = this.parts
    return within(ports, timeoutMs ?? ports.defaultTimeoutMs ?? 10_000, signal, work)
  }

  // --- background sync and closing ---

  /** Resolves when the copy has reached `revision`, all pending changes are committed, and the record is saved. */
  async refresh(revision: number): Promise<void> {
    await this.reach(revision, { timeoutMs: timerMsMax })
    await this.anchoring.drained()
    await this.keeping?.save()
  }

  /** Retries at once, because the log is reachable again. */
  retryNow(): void {
    this.reading.hurry()
    this.anchoring.sender.hurry()
    this.anchoring.sender.wake()
  }

  /** Adopts the changes that another handle on this device left behind when it ended. */
  async takeMore(): Promise<void> {
    if (this.end === undefined && this.closing === undefined) await this.keeping?.takeMore()
  }

  /** Stops sending. Pending changes stay on the device. */
  stop(): void {
    this.anchoring.end(new NitroError('Closed', 'the document was closed'))
  }

  close(): Promise<void> {
    this.closing ??= this.shutDown()
    return this.closing
  }

  private async shutDown(): Promise<void> {
    const { anchoring } = this
    const { ports, closed } = this.parts
    if (anchoring.changes.hasOwn && (ports.network?.isUp() ?? true))
      await this.inTime(anchoring.drained(), {}).catch(() => undefined)
    this.follower.close()
    this.stop()
    this.rooms = undefined
    this.shown?.close()
    this.reading.hurry()
    await this.keeping?.close()
    closed()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

function goneError(): NitroError {
  return new NitroError('DocumentGone', 'the document was deleted; open it again to begin another one of this name')
}
