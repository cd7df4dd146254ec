/**
 * The handle that `store.doc()` returns for a collaborative document. It connects the working copy that the application
 * reads and edits to the pipeline that commits local changes (`commit-pipeline.ts`), the watch for remote changes
 * (`watcher.ts`), local storage and presence.
 */
import { NitroError, asNitroError, isNitroError } from '../../base/index.ts'
import type { ValueMap } from '../../base/index.ts'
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
import { Pacer, Wakeup, pause } from '../waiting/index.ts'
import { CommitPipeline } from './commit-pipeline.ts'
import { checkCount } from './checks.ts'
import { Events } from './events.ts'
import { ExclusiveChanges } from './exclusive.ts'
import { HistoryTrimmer } from './history-trimmer.ts'
import { DocumentWatcher } from './watcher.ts'
import type { InitialContent } from './initial-content.ts'
import { lossByRestore } from './offline/kept-copies.ts'
import type { Loss } from './offline/kept-copies.ts'
import { DocumentPersistence } from './offline/persistence.ts'
import { warn } from './offline/warnings.ts'
import { openState } from './log.ts'
import type { StartState, DocumentLog } from './log.ts'
import { pendingBytesMax } from './pending-changes.ts'
import { areOtherClusters, clusterOf, mayHaveLost } from './restore-gap.ts'
import { retryUnlessOver, within } from './retry.ts'
import { DocumentPresence } from './presence.ts'
import { CommittedView } from './committed-view.ts'
import { ChangeReceipt, wasAwaited } from './receipt.ts'
import { changeCluster, checkForRestore, readAndRebuild, recover } from './recovery.ts'
import type { Rooms } from './rooms/rooms.ts'
import type { ChangeSharing } from './rooms/sharing.ts'
import type { DocumentPorts } from './sender.ts'
import type { StoredDocument } from './offline/stored-document.ts'
import { ProxiedValues } from './value-proxies.ts'

export interface DocumentHandleParts {
  readonly name: string
  readonly key: string
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  /** The lease to attach if the document has to be created; 0 for none. */
  readonly lease: number
  /** The document in local storage, if the client has any. */
  readonly stored: StoredDocument | undefined
  readonly trimsHistory: boolean
  /** Whether background sync opened the document, and not an application. */
  readonly isBackground: boolean
  readonly closed: () => void
  readonly rooms: () => Rooms
}

export class DocumentHandle extends ProxiedValues implements LiveDocument {
  readonly key: string
  readonly isBackground: boolean
  private readonly parts: DocumentHandleParts
  private readonly events: Events
  private readonly pipeline: CommitPipeline
  private readonly watcher: DocumentWatcher
  /** The revision up to which the working copy has all committed changes. */
  private reached: number
  private readonly readWakeup: Wakeup
  private catchingUp: Promise<void> | undefined
  private end: NitroError | undefined
  private closing: Promise<void> | undefined
  /** Undefined before the start and after closing. */
  private rooms: Rooms | undefined
  private sharing: ChangeSharing | undefined
  private ownPresence: DocumentPresence | undefined
  private exclusiveChanges: ExclusiveChanges | undefined
  private readonly persistence: DocumentPersistence | undefined
  private readonly trimmer: HistoryTrimmer | undefined

  constructor(parts: DocumentHandleParts, { cluster, created, revision, open }: StartState) {
    super()
    const { name, key, log, ports, lease, stored } = parts
    this.parts = parts
    this.key = key
    this.events = new Events(ports.logger)
    this.isBackground = parts.isBackground
    this.reached = revision
    this.readWakeup = new Wakeup(ports.scheduler)
    this.pipeline = new CommitPipeline(
      {
        name,
        log,
        ports,
        lease,
        journal: stored?.journal,
        owner: {
          isBackground: parts.isBackground,
          revision: () => this.reached,
          recover: (request, error) => recover(this.pipeline, request, error),
          refused: (refused) => this.events.refused(refused),
          gone: (at) => this.gone(at),
          keep: (copy, loss) => this.keep(copy, loss, false),
          advanced: () => this.persistence?.saveLater(),
          rebuilt: (at) => {
            // Changes after that revision were only in the discarded copy, so fetch them again.
            if (at < this.reached) this.watcher.follow(at)
            this.reached = at
            this.persistence?.rewritten()
            this.readWakeup.notify()
          },
          checkOpen: () => this.checkOpen(),
          changed: () => this.persistence?.changed(),
        },
      },
      created,
      open,
    )
    this.pipeline.cluster = cluster ?? clusterOf(ports)
    const lost = (copy: Doc): void => this.reportLost(copy, goneError())
    this.persistence = stored && new DocumentPersistence(this.pipeline, stored, ports, parts.isBackground, lost)
    this.trimmer = parts.trimsHistory
      ? new HistoryTrimmer(this.pipeline, this.persistence, stored?.record?.document.length)
      : undefined
    this.watcher = new DocumentWatcher(log.engine, name, new Pacer(ports), {
      merged: (updates, at) => this.merged(updates, at),
      created: (at) => this.pipeline.committedInto(at, () => undefined),
      deleted: () => this.gone(),
      released: () => this.pipeline.sender.skipBackoff(),
      reached: (at) => this.hasReached(at),
      behind: () => this.catchUp(),
      ended: (error) => {
        if (isNitroError(error, 'Closed')) this.pipeline.end(error)
        else this.catchUp()
      },
    })
  }

  /** Starts watching and sending. Nothing is sent before this call. */
  start(initial: InitialContent | undefined): void {
    this.persistence?.start()
    if (initial !== undefined) this.pipeline.fill(initial)
    if (this.reached === 0 || this.pipeline.isOfOtherCluster) this.catchUp()
    else this.watcher.follow(this.reached)
    if (this.pipeline.ended !== undefined) return
    this.rooms = this.parts.rooms()
    this.sharing = this.rooms.share(this.pipeline)
    this.pipeline.sharing = this.sharing
    if (!this.parts.isBackground) this.pipeline.sender.reportRefusal()
  }

  /** The presence joins the document's room when it is first used. */
  get presence(): Presence {
    this.ownPresence ??= new DocumentPresence(this.parts.ports.random, this.parts.ports.logger)
    this.rooms?.seat(this.parts.name, this.ownPresence)
    return this.ownPresence
  }

  protected get present(): Doc {
    return this.pipeline.copy.doc
  }

  get createRevision(): number {
    return this.pipeline.created
  }

  get revision(): number {
    return this.reached
  }

  get open(): number {
    return this.pipeline.changes.size
  }

  // --- local changes ---

  change(run: (doc: DocumentChanges) => void): Receipt {
    const { copy, changes } = this.pipeline
    this.checkOpen()
    if (changes.bytes >= pendingBytesMax) {
      throw new NitroError(
        'Overloaded',
        'there are 64 MiB of changes that the log does not have yet; wait until it can be reached',
      )
    }
    const receipt = new ChangeReceipt(this.parts.ports.scheduler, this.pipeline.sender)
    this.pipeline.change(run, receipt)
    this.persistence?.changed()
    copy.notify()
    return receipt
  }

  private checkOpen(): void {
    if (this.end !== undefined) throw this.end
    if (this.closing !== undefined) throw new NitroError('Closed', 'the document was closed')
    const { ended } = this.pipeline
    if (ended !== undefined) throw ended
  }

  undoStack(stepsMax?: number): DocumentUndo {
    return this.pipeline.copy.undoStack(stepsMax, (run) => void this.change(run))
  }

  async exclusive(
    run: (doc: DocumentChanges) => void,
    options: RequestOptions = {},
  ): Promise<{ readonly revision: number }> {
    requestRules.check(options, 'exclusive')
    this.exclusiveChanges ??= new ExclusiveChanges(this.pipeline, {
      revision: () => this.reached,
      reached: (at) => this.hasReached(at),
      checkOpen: () => this.checkOpen(),
      readOn: (given) => this.readOn(given),
      inTime: (work, given) => this.inTime(work, given),
    })
    return this.exclusiveChanges.change(run, options)
  }

  // --- remote changes ---

  private merged(updates: readonly Uint8Array[], revision: number): void {
    if (this.sharing?.holdsBack(updates) === true) return this.catchUp()
    try {
      this.pipeline.applyCommitted(updates, revision)
    } catch {
      // The copy lacks their dependencies, because it came from an older state of the device.
      return this.catchUp()
    }
    this.hasReached(revision)
    this.persistence?.saveLater()
  }

  /** Records that the working copy is complete up to this revision. */
  hasReached(revision: number): void {
    this.reached = Math.max(this.reached, revision)
    if (this.reached === revision) this.pipeline.cluster ||= clusterOf(this.parts.ports)
    void this.trimmer?.check()
  }

  /** Reads the missing changes, then resumes the watch. */
  private catchUp(): void {
    this.watcher.close()
    const read = (): Promise<void> => this.readOn({})
    this.catchingUp ??= retryUnlessOver(this.parts.ports, read, () => this.isOver, this.readWakeup).then(
      () => {
        this.catchingUp = undefined
        if (!this.isOver && !this.pipeline.isOfOtherCluster) this.watcher.follow(this.reached)
      },
      (error: unknown) => {
        if (isNitroError(error, 'UnsupportedFormat')) warn(this.parts, 'unsent', error)
        this.pipeline.end(error as Error)
      },
    )
  }

  private get isOver(): boolean {
    return this.end !== undefined || this.closing !== undefined
  }

  private async readOn(options: ReadOptions): Promise<void> {
    const { pipeline } = this
    if (pipeline.isOfOtherCluster) {
      await pipeline.sender.whilePaused(() => changeCluster(pipeline, options))
      if (pipeline.ended !== undefined) return
    }
    const { created, cluster } = pipeline
    const state = await this.parts.log.read(this.parts.name, this.reached, options)
    // The read has waited for the first connection, and asked for a revision of another cluster.
    if (areOtherClusters(cluster, clusterOf(this.parts.ports))) return this.readOn(options)
    await checkForRestore(this.pipeline, state.revision, options)
    if (this.end !== undefined) return
    const isSame = created === 0 || state.created === created
    if (isSame && (await this.sharing?.clear(state.revision, options)) === false) {
      // Usually the log's refusal of the next request rebuilds the copy.
      if (this.pipeline.isBehind) await this.pipeline.sender.whilePaused(() => readAndRebuild(this.pipeline, options))
      return
    }
    // Our first commit has overtaken this response, which may predate the document.
    if (created !== this.createRevision) return this.readOn(options)
    await this.absorb(state, options)
    this.hasReached(state.revision)
    this.persistence?.saveLater()
  }

  private async absorb(state: DocumentState, options: ReadOptions): Promise<void> {
    const { pipeline } = this
    const { copy } = pipeline
    if (pipeline.created !== 0 && state.created !== pipeline.created) return this.gone(state.revision)
    pipeline.created = state.created
    try {
      const log = state.base && openState(state, { replica: 0 })
      if (log !== undefined) this.sharing?.read(log.version(), state.revision)
      const updates = log === undefined ? state.updates.map(({ update }) => update) : [log.since(copy.doc.version())]
      if (updates.length > 0) pipeline.applyCommitted(updates, state.revision)
    } catch (error) {
      if (!isNitroError(error, 'HistoryCompacted')) throw error
      // The log has compacted the events between our version and its own, or has pending changes in rebased form.
      const { writer } = pipeline
      await pipeline.sender.whilePaused(async () => {
        // The refusal of the request in flight may have rebuilt the copy.
        if (pipeline.writer === writer || this.reached < state.revision) await readAndRebuild(pipeline, options)
      })
    }
    this.persistence?.adoptOrphans()
  }

  private keep(copy: Doc, loss: Loss, isMissing: boolean): void {
    const { stored } = this.parts
    if (stored === undefined) return warn(this.parts, loss.reason, loss.error, copy)
    const { cluster, created } = this.pipeline
    stored.keep({ cluster, created, revision: this.reached, isMissing, document: copy.encode() }, loss)
  }

  /** Whether the document may be missing for another reason than a deletion. */
  private mayBeLost(revision: number | 'unreadable'): boolean {
    const { cluster, created, isOfOtherCluster } = this.pipeline
    if (created === 0) return false
    if (isOfOtherCluster) return true
    if (revision === 'unreadable') return cluster === 0 && this.persistence !== undefined
    return mayHaveLost(Math.max(this.reached, created), revision)
  }

  /** The document was deleted, or a read at `revision` has not found it. */
  private gone(revision?: number | 'unreadable'): void {
    if (this.end !== undefined) return
    const error = goneError()
    this.end = error
    const { changes, copy } = this.pipeline
    const lost = changes.all.flatMap(({ receipts }) => receipts)
    const copies = [...(changes.hasOwn ? [copy.doc] : []), ...(this.persistence?.untaken() ?? [])]
    const isLost = revision !== undefined && this.mayBeLost(revision)
    if (isLost) for (const one of new Set([...copies, copy.doc])) this.keep(one, lossByRestore(), true)
    else if (copies.length > 0 && this.parts.isBackground) {
      // Leave the changes on the device, so that the next application to open the document gets them.
      this.pipeline.end(error)
      return this.watcher.close()
    }
    changes.clear()
    for (const receipt of lost) receipt.fail(error)
    this.pipeline.end(error)
    this.watcher.close()
    const forgotten = this.persistence?.forget(isLost)
    for (const one of copies) this.reportLost(one, error)
    // Clean the device first. A page may reload on this event, and anything still stored would then be reported as
    // refused.
    const emitDeleted = (): void => this.events.emit('deleted')
    if (forgotten === undefined) emitDeleted()
    else void forgotten.then(emitDeleted)
  }

  /** Reports changes that were lost because their document was deleted, or closed while there was no room. */
  private reportLost(copy: Doc, error: NitroError): void {
    const retry = (): never => {
      throw error
    }
    this.events.emit('refused', { error, copy, retry })
  }

  // --- reading ---

  readonly snapshot = (): ValueMap => this.pipeline.copy.snapshot()

  readonly subscribe = (listener: () => void): (() => void) => this.pipeline.copy.subscribers.subscribe(listener)

  private readonly emitChange = (change: DocumentChange): void => this.events.emit('change', change)

  on<Name extends keyof DocumentEvents>(name: Name, listener: DocumentEvents[Name]): () => void {
    // Patches are computed only once there is a listener.
    if (name === 'change') this.pipeline.copy.onChange = this.emitChange
    return this.events.on(name, listener)
  }

  async reach(revision: number, options: RequestOptions = {}): Promise<void> {
    checkCount(revision, 'a revision')
    requestRules.check(options, 'reach')
    if (this.isBehind(revision)) await this.inTime(this.readUpTo(revision, options), options)
  }

  private isBehind(revision: number): boolean {
    return this.reached < revision || this.pipeline.isOfOtherCluster
  }

  /** The options limit each read, and not their number. */
  private async readUpTo(revision: number, options: RequestOptions): Promise<void> {
    while (this.isBehind(revision)) {
      this.checkOpen()
      await this.readOn(options)
      if (this.reached < revision) await pause(this.parts.ports.scheduler, 50)
    }
  }

  async read(options: ReadOptions = {}): Promise<DocumentReading> {
    const { log, name } = this.parts
    const state = await log.read(name, 0, options)
    return new CommittedView(this.key, state.created, state.revision, openState(state, { replica: 0 }))
  }

  private inTime<T>(work: Promise<T>, { timeoutMs, signal }: RequestOptions): Promise<T> {
    const { ports } = this.parts
    return within(ports, timeoutMs ?? ports.defaultTimeoutMs ?? 10_000, signal, work)
  }

  // --- background sync and closing ---

  /** Resolves when the copy has reached `revision`, all pending changes are committed, and the record is saved. */
  async refresh(revision: number): Promise<void> {
    await this.readUpTo(revision, {})
    await this.pipeline.drained()
    await this.trimmer?.check()
    await this.persistence?.save()
  }

  /** Retries at once, because the log is reachable again. */
  retryNow(): void {
    if (this.pipeline.isOfOtherCluster) this.catchUp()
    this.readWakeup.notify()
    this.pipeline.sender.skipBackoff()
    this.pipeline.sender.wake()
    if (!this.parts.isBackground) this.pipeline.sender.reportRefusal()
  }

  /** Adopts the changes that another handle on this device left behind when it ended. */
  async adoptNewOrphans(): Promise<void> {
    if (this.end === undefined && this.closing === undefined) await this.persistence?.adoptNewOrphans()
  }

  /** Stops sending. Pending changes stay on the device. */
  stop(): void {
    this.pipeline.end(new NitroError('Closed', 'the document was closed'))
  }

  close(): Promise<void> {
    this.closing ??= this.shutDown()
    return this.closing
  }

  /** If the handle is closing, resolves when its journals are free. It may go on sending within the limits of `options`. */
  async finishClosing(options: RequestOptions): Promise<void> {
    if (this.closing === undefined || this.persistence === undefined) return
    // The caller of `close` learns of a failure.
    const closed = this.closing.catch(() => undefined)
    await this.inTime(closed, options).catch(() => this.stop())
    await closed
  }

  private async shutDown(): Promise<void> {
    const { pipeline, persistence } = this
    const { ports, closed } = this.parts
    // Without storage it is worth waiting for a client that may only be moving to another member.
    const isWorthWaiting = ports.network?.isUp() !== false || (!persistence && ports.network.refusal === undefined)
    if (pipeline.changes.hasOwn && isWorthWaiting) await this.inTime(pipeline.drained(), {}).catch(() => undefined)
    const isUnsent = pipeline.changes.hasOwn
    const cause = pipeline.ended ?? pipeline.sender.obstacle
    this.watcher.close()
    this.stop()
    this.rooms = undefined
    this.ownPresence?.close()
    this.readWakeup.notify()
    await persistence?.close()
    closed()
    if (this.isBackground) return
    if (isUnsent && this.parts.stored?.journal.isBehind !== false) throw this.reportUnsaved(cause)
    const refusal = this.events.unheardRefusals.find(
      (error) => !wasAwaited(error) && !isNitroError(error, 'DocumentGone'),
    )
    if (refusal !== undefined) throw unsavedError(this.key, refusal, "handle the event 'refused'")
  }

  /** Gives the application a copy with the changes that neither the cluster nor the device has, and returns the error. */
  private reportUnsaved(cause: Error = new NitroError('Unavailable', 'the cluster has not answered')): NitroError {
    const advice = this.persistence
      ? "the device's storage has failed too"
      : 'await anchored() first, or keep such changes with the option storage of connect'
    const error = unsavedError(this.key, cause, advice)
    if (error.code === 'NoSpace') this.reportLost(this.pipeline.copy.doc, error)
    else warn(this.parts, 'unsent', error, this.pipeline.copy.doc)
    return error
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** The outcome is unknown, because other clients that have received the changes may still submit them. */
function unsavedError(key: string, cause: Error, advice: string): NitroError {
  const { code, details } = asNitroError(cause)
  const message = `the document ${key} was closed with changes that are not saved: ${cause.message}; ${advice}`
  return new NitroError(code, message, { details, executed: 'maybe', retryable: false, cause })
}

function goneError(): NitroError {
  return new NitroError('DocumentGone', 'the document was deleted; open it again to begin another one of this name')
}
