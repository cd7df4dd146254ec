/**
 * Answers a progress request on an etcd watch stream. The reported revision must hold for every watcher, because
 * clients resume from it when they reconnect. If it were lower than the revision of events already sent, clients would
 * get those events twice, so in that case the watchers are asked again.
 */
import type { Watcher } from './watcher.ts'

export interface ProgressRoundOptions {
  readonly watchers: () => Iterable<Watcher>
  /** The newest store revision that was sent on the stream. */
  readonly sentRevision: () => number
  /** The newest revision that the node has applied. */
  readonly newest: () => number
  readonly answer: (revision: number) => void
}

/** A caller's request for progress, until it is answered. */
export class ProgressRound {
  private readonly options: ProgressRoundOptions
  /** The watchers that have not reported their progress in this round; undefined while there is no request. */
  private behind: Set<Watcher> | undefined
  /** The lowest revision that was reported in this round. */
  private reached = Infinity

  constructor(options: ProgressRoundOptions) {
    this.options = options
  }

  /** Asks all watchers for their progress. Requests that come before the answer share that answer. */
  ask(): void {
    if (this.behind === undefined) this.begin()
  }

  private begin(): void {
    const { watchers, newest } = this.options
    this.reached = Infinity
    // A watcher that begins at a future revision has missed nothing, so it is not asked.
    const asked = [...watchers()].filter(({ reached = 0 }) => reached <= newest())
    this.behind = new Set(asked)
    for (const watcher of asked) watcher.requestProgress()
    this.checkComplete()
  }

  /** Adds a new watcher to a pending round, because the answer must hold for this watcher, too. */
  joined(watcher: Watcher): void {
    if (this.behind === undefined) return
    this.behind.add(watcher)
    watcher.requestProgress()
  }

  /** Called when a watcher has delivered everything up to a revision. Returns false if the watcher was not asked. */
  reported(watcher: Watcher, revision: number): boolean {
    if (this.behind?.delete(watcher) !== true) return false
    this.reached = Math.min(this.reached, revision)
    this.checkComplete()
    return true
  }

  /** Called when a watcher has ended. */
  left(watcher: Watcher): void {
    if (this.behind?.delete(watcher) === true) this.checkComplete()
  }

  private checkComplete(): void {
    if (this.behind?.size !== 0) return
    const { newest, sentRevision, answer } = this.options
    // Some watchers reported before others sent newer events. A new round lets them report the newer revision, too.
    if (this.reached < sentRevision()) return this.begin()
    this.behind = undefined
    answer(Math.min(this.reached, newest()))
  }
}
