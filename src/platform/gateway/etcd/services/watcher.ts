/**
 * One watcher on an etcd watch stream. It first responds with `created` and then sends events. All events of a revision
 * are in one response, unless the client asked for fragments. If the watcher ends by itself, it responds with
 * `canceled`.
 *
 * The header of a response has the revision up to which the watcher has delivered. This revision never decreases, and a
 * client that resumes from the next revision misses nothing.
 */
import { compareBytes, isNitroError } from '../../../../../base/index.ts'
import type { DecodedEvent } from '../../../../../execution/codec.ts'
import type { Engine, WatchDelivery, WatchHandle, WatchRequest } from '../../../../api/index.ts'
import { RpcError, formatRpcError } from '../../../../../net/grpc/index.ts'
import type { SharingListener } from '../../../../store/index.ts'
import { isOutdatedLogin } from '../node/stream-login.ts'
import type { StreamCall } from '../rpc/call.ts'
import { rpcErrorOf } from '../rpc/errors.ts'
import { fragmentsOf } from './fragments.ts'
import type { OrderedSender } from './creation-order.ts'
import { keyValueOf } from './kv-requests.ts'
import { storeToEtcd } from '../schema/revision.ts'
import type { Decoded, Encodable, WatchId } from '../schema/index.ts'

/** How many bytes of events may wait to be sent for one watcher. */
const creditBytes = 256 << 10
/** The id in answers that concern no watcher, or all watchers. */
export const noWatcher = -1

const filters = { noPut: 0, noDelete: 1 } as const
const eventTypes = { put: 0, delete: 1 } as const

export interface WatcherOptions {
  /** Makes a header. A given store revision is the progress of the watcher, which is limited to the revision that the node has. */
  readonly header: (storeRevision?: number) => Encodable<'ResponseHeader'>
  readonly call: Pick<StreamCall<Encodable<'WatchResponse'>>, 'send'>
  /** All messages of the watch go through it, which keeps the first answers of the stream in order. */
  readonly sendInOrder: OrderedSender
  /** Called when everything up to a store revision was delivered. */
  readonly progress: (storeRevision: number) => void
  /** Called when the watcher has ended and the caller was told. */
  readonly over: () => void
  /** Resolves with whether the caller's credential is still valid, although the store has refused its login. */
  readonly renewLogin: () => Promise<boolean>
  /**
   * Called when this node cannot continue. The whole stream must end, because a client reopens a stream but abandons a
   * canceled watcher.
   */
  readonly unavailable: (error: RpcError) => void
}

/** Converts a request to the engine's form. Returns a text with the reason if the request is invalid. */
export function watchRequestOf(
  request: Decoded<'WatchCreateRequest'>,
  { progressMs }: { readonly progressMs: number },
): WatchRequest | string {
  const { range_end: end, start_revision } = request
  const key = request.key.length === 0 ? Uint8Array.of(0) : request.key
  const fromKey = end.length === 1 && end[0] === 0
  if (end.length > 0 && !fromKey && compareBytes(key, end) >= 0) return 'mvcc: watcher range is empty'
  return {
    range: fromKey ? { start: key, fromKey } : end.length > 0 ? { start: key, end } : { start: key },
    // etcd's revisions up to 1 have no writes.
    fromRevision: start_revision === 0 ? 0 : Math.max(1, start_revision - 1),
    puts: !request.filters.includes(filters.noPut),
    deletes: !request.filters.includes(filters.noDelete),
    emits: false,
    previous: request.prev_kv,
    creditBytes,
    progressMs: request.progress_notify ? progressMs : 0,
  }
}

export class Watcher {
  readonly id: WatchId
  readonly wantsProgress: boolean
  /** The store revision up to which the watcher has delivered; undefined before it was opened. */
  reached: number | undefined
  /** Resolves when the watcher has its revision or has ended, even if the caller does not read its answers. */
  readonly opening: Promise<void>
  private endOpening: () => void = () => undefined
  private readonly options: WatcherOptions
  private readonly wantsFragments: boolean
  private handle: WatchHandle | undefined
  /** The revision at which history begins, if the watcher is to begin before it; otherwise 0. */
  private compactRevision = 0
  /** Whether progress was requested. */
  private isAsked = false
  private isOver = false
  /** Whether the first response has been queued. */
  private isAnswered = false
  /** Whether the caller has canceled the watcher before it got the first answer. */
  private isCanceled = false

  constructor(id: WatchId, request: Decoded<'WatchCreateRequest'>, options: WatcherOptions) {
    this.id = id
    this.wantsProgress = request.progress_notify
    this.wantsFragments = request.fragment
    this.options = options
    this.opening = new Promise((resolve) => (this.endOpening = resolve))
  }

  /** Begins to watch. With a `compactRevision` above 0, the watcher is to begin in compacted history, so it ends right after `created`. */
  start(engine: Engine, request: WatchRequest, compactRevision = 0): void {
    if (this.isOver || this.isCanceled) return
    this.compactRevision = compactRevision
    const listener: SharingListener = {
      sharesEvents: true,
      opened: (revision) => this.enqueue(() => this.opened(revision)),
      delivered: (delivery) => this.enqueue(() => this.delivered(delivery)),
      progress: (revision) => this.enqueue(() => this.progressed(revision)),
      ended: (error) => this.enqueueEnd(error),
    }
    this.handle = engine.watch(request, listener)
    if (this.isAsked) this.handle.requestProgress()
  }

  /** Requests a call of `progress`, which follows when all present events were delivered. */
  requestProgress(): void {
    this.isAsked = true
    this.handle?.requestProgress()
  }

  private enqueue(send: () => void): void {
    if (!this.isAnswered) this.endOpening()
    this.isAnswered = true
    this.options.sendInOrder(() => {
      if (this.isOver) return
      if (this.isCanceled) this.cancel()
      else send()
    })
  }

  /** A caller whose credential is still valid is made to open the stream again, and so resumes all its watchers. */
  private enqueueEnd(error: Error): void {
    const end = (reason: Error): void => this.enqueue(() => this.ended(reason))
    if (!isOutdatedLogin(error)) return end(error)
    this.options.renewLogin().then(
      (isValid) =>
        end(isValid ? new RpcError('unavailable', 'etcdserver: the login of this stream is outdated') : error),
      (reason: unknown) => end(rpcErrorOf(reason)),
    )
  }

  /** Ends the watcher at the caller's request. If it was not open yet, the caller still gets `created` first, in the stream's order. */
  cancel(): void {
    const { call, header } = this.options
    if (this.reached === undefined && !this.isCanceled) {
      this.isCanceled = true
      this.handle?.close()
      if (!this.isAnswered) this.enqueue(() => undefined)
      return
    }
    this.close()
    if (this.reached === undefined) call.send({ header: header(), watch_id: this.id, created: true })
    call.send({ header: header(this.reached), watch_id: this.id, canceled: true })
  }

  /** Ends the watcher without telling the caller. */
  close(): void {
    this.endOpening()
    this.isOver = true
    this.handle?.close()
  }

  private opened(revision: number): void {
    const { call, header } = this.options
    this.reached = revision
    call.send({ header: header(revision), watch_id: this.id, created: true })
    if (this.compactRevision > 0) this.compacted(this.compactRevision)
  }

  private delivered(delivery: WatchDelivery): void {
    const revisions = delivery.revisions()
    const last = revisions.at(-1)
    if (last !== undefined) {
      this.reached = last.revision
      const events = revisions.flatMap(({ revision, events: all }) => all.map((event) => eventOf(event, revision)))
      this.sendEvents(last.revision, events)
    }
    this.handle?.consumed(delivery.sizeBytes)
  }

  private sendEvents(revision: number, events: readonly Encodable<'Event'>[]): void {
    const { call, header } = this.options
    const parts = this.wantsFragments ? fragmentsOf(events) : [events]
    for (const [at, part] of parts.entries()) {
      const fragment = at < parts.length - 1 ? { fragment: true } : {}
      call.send({ header: header(revision), watch_id: this.id, events: part, ...fragment })
    }
  }

  private progressed(revision: number): void {
    this.reached = Math.max(this.reached ?? 0, revision)
    this.options.progress(revision)
  }

  /** Ends the watcher, because history begins only at this store revision, after the revision at which the watcher was to begin. */
  private compacted(revision: number): void {
    this.close()
    const { call, header } = this.options
    if (this.reached === undefined) call.send({ header: header(), watch_id: this.id, created: true })
    call.send({ header: header(), watch_id: this.id, canceled: true, compact_revision: storeToEtcd(revision) })
    this.options.over()
  }

  private ended(error: Error): void {
    const compacted = isNitroError(error, 'Compacted') ? error.details['compactRevision'] : undefined
    if (typeof compacted === 'number') return this.compacted(compacted)
    this.isOver = true
    const { call, header } = this.options
    const reason = rpcErrorOf(error)
    if (reason.code === 'unavailable') return this.options.unavailable(reason)
    const created = this.reached === undefined
    // A watcher that never opened is reported as created and canceled in one answer, without an id.
    const cancel_reason = formatRpcError(reason)
    const watch_id = created ? noWatcher : this.id
    call.send({ header: header(), watch_id, canceled: true, cancel_reason, ...(created ? { created } : {}) })
    this.options.over()
  }
}

function eventOf({ kind, key, entry, previous }: DecodedEvent, revision: number): Encodable<'Event'> {
  const prev = previous === undefined ? {} : { prev_kv: keyValueOf(previous) }
  if (kind === 'put' && entry !== undefined) return { kv: keyValueOf(entry), ...prev }
  return { type: eventTypes.delete, kv: { key, mod_revision: storeToEtcd(revision) }, ...prev }
}
