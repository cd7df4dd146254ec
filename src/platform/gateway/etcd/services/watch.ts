/** etcd's Watch service. One stream can carry many watchers. */
import { TurnBudget } from '../../../../../base/index.ts'
import type { Backend } from '../node/backend.ts'
import { StreamLogin } from '../node/stream-login.ts'
import type { DuplexCall } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { duplex, service } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import { CreationOrder } from './creation-order.ts'
import type { OpeningWatches } from './opening-watches.ts'
import { SendQueue } from './send-queue.ts'
import { ProgressRound } from './progress-round.ts'
import type { Decoded, Encodable, WatchId } from '../schema/index.ts'
import { Watcher, noWatcher, watchRequestOf } from './watcher.ts'

export type WatchCall = DuplexCall<Decoded<'WatchRequest'>, Encodable<'WatchResponse'>>

export interface WatchOptions {
  /** The idle time in milliseconds after which a watcher that asked for it gets a progress notification. */
  readonly progressMs: number
  readonly opening: OpeningWatches
}

export function watchService(backend: Backend, { progressMs, opening }: WatchOptions): readonly Method[] {
  const options = { progressMs, opening, turns: new TurnBudget(backend) }
  return service('etcdserverpb.Watch', [
    duplex('Watch', ['WatchRequest', 'WatchResponse'], ['/v3/watch'], async (call) => {
      const started = StreamLogin.of(backend, call).then((login) => {
        const stream = new WatchStream(backend, login, call, options)
        return { ended: stream.run(), opened: stream.opened() }
      })
      // Requests for watches may arrive while the login is checked.
      opening.add(
        call,
        started.then(({ opened }) => opened),
      )
      const { ended } = await started
      await ended
    }),
  ])
}

interface StreamOptions extends WatchOptions {
  readonly turns: TurnBudget
}

class WatchStream {
  private readonly backend: Backend
  private readonly login: StreamLogin
  private readonly call: WatchCall
  private readonly options: StreamOptions
  private readonly watchers = new Map<WatchId, Watcher>()
  private readonly creationOrder: CreationOrder
  private readonly progress: ProgressRound
  /** Ends the stream with an error. */
  private fail: (error: unknown) => void = () => undefined
  private nextId = 0
  /** The newest store revision that was sent to any watcher of the stream. */
  private sentRevision = 0

  constructor(backend: Backend, login: StreamLogin, call: WatchCall, options: StreamOptions) {
    this.backend = backend
    this.login = login
    this.call = call
    this.options = options
    const sendQueue = new SendQueue(call, options.turns)
    this.creationOrder = new CreationOrder((tell) => sendQueue.push(tell))
    this.progress = new ProgressRound({
      watchers: () => this.watchers.values(),
      sentRevision: () => this.sentRevision,
      newest: () => backend.position().revision,
      answer: (revision) => call.send({ header: this.header(revision), watch_id: noWatcher }),
    })
  }

  /** Serves the stream until the caller ends it. */
  run(): Promise<void> {
    return new Promise((resolve, reject) => {
      const { call } = this
      this.fail = (error) => {
        this.closeAll()
        reject(error)
      }
      call.signal.addEventListener('abort', () => {
        this.closeAll()
        resolve()
      })
      call.receive({
        message: (message) => {
          try {
            this.message(message)
          } catch (error) {
            this.fail(error)
          }
        },
        // The caller sends no more requests, but it still reads the answers.
        end: () => {
          if (this.watchers.size === 0) resolve()
        },
      })
    })
  }

  /** Resolves when the watchers that were requested so far have their revisions. */
  opened(): Promise<unknown> {
    return Promise.all(Array.from(this.watchers.values(), ({ opening }) => opening))
  }

  private message({ create_request, cancel_request, progress_request }: Decoded<'WatchRequest'>): void {
    if (create_request !== null) this.create(create_request)
    else if (cancel_request !== null) this.cancel(cancel_request.watch_id)
    else if (progress_request !== null) this.progress.ask()
  }

  private header(storeRevision?: number): Encodable<'ResponseHeader'> {
    if (storeRevision === undefined) return this.backend.header()
    const revision = Math.min(storeRevision, this.backend.position().revision)
    this.sentRevision = Math.max(this.sentRevision, revision)
    return this.backend.header(revision)
  }

  private create(request: Decoded<'WatchCreateRequest'>): void {
    const { backend, call } = this
    const requested = request.start_revision < 0 ? refuse('compacted').message : watchRequestOf(request, this.options)
    const id = typeof requested === 'string' ? undefined : this.idFor(request.watch_id)
    if (id === undefined || typeof requested === 'string') {
      const cancel_reason = typeof requested === 'string' ? requested : duplicateId
      const answer = { watch_id: noWatcher, created: true, canceled: true, cancel_reason }
      return this.creationOrder.next()(() => call.send({ header: backend.header(), ...answer }))
    }
    const { node } = this.login
    const watcher = new Watcher(id, request, {
      header: (storeRevision) => this.header(storeRevision),
      call,
      sendInOrder: this.creationOrder.next(),
      progress: (revision) => this.progressed(watcher, revision),
      over: () => this.over(watcher),
      renewLogin: () => this.login.renew(node),
      unavailable: (error) => this.fail(error),
    })
    this.watchers.set(id, watcher)
    this.progress.joined(watcher)
    if (requested.fromRevision === 0) this.options.opening.add(call, watcher.opening)
    backend.prolongToken(call)
    // etcd's revision 1 is before the store's first revision, so the store can't report that it was compacted.
    const start = (): void =>
      watcher.start(node.engine, requested, request.start_revision === 1 ? backend.position().compactRevision : 0)
    if (backend.isBehind) void backend.caughtUp().then(start)
    else start()
  }

  /** The id of a new watcher: the requested id, or undefined if that is taken. If none was requested, the next free id. */
  private idFor(requested: WatchId): WatchId | undefined {
    if (requested !== 0) return this.watchers.has(requested) ? undefined : requested
    while (this.watchers.has(this.nextId)) this.nextId++
    return this.nextId++
  }

  private cancel(id: WatchId): void {
    const watcher = this.watchers.get(id)
    if (watcher === undefined) return
    watcher.cancel()
    this.over(watcher)
  }

  private progressed(watcher: Watcher, revision: number): void {
    if (this.progress.reported(watcher, revision) || !watcher.wantsProgress) return
    this.call.send({ header: this.header(revision), watch_id: watcher.id })
  }

  private over(watcher: Watcher): void {
    this.watchers.delete(watcher.id)
    this.progress.left(watcher)
  }

  private closeAll(): void {
    for (const watcher of this.watchers.values()) watcher.close()
    this.watchers.clear()
  }
}

const duplicateId = 'mvcc: duplicate watch ID provided on the WatchStream'
