/**
 * Runs the watches that keep the planner's {@link ClusterView} up to date: one for the `nitro` namespace, and three for
 * each other namespace (desired states, progress and reports).
 */
import { NitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { followMap } from '../../../store/index.ts'
import { ownNamespace, progressPrefix, reportsPrefix, wantedPrefix } from '../state/keys.ts'
import type { ClusterView } from './cluster-view.ts'

/** A single range, so that hosts, placements and namespaces are always at the same revision. */
export const ownPrefix = `\0n${ownNamespace}/`

interface WatchedRange {
  readonly stop: AbortController
  readonly keys: Set<string>
  /** The revision up to which the view has this range; -1 while its state is being read. */
  revision: number
  /** The revision of the planner's last write to this range. */
  written: number
}

export interface ViewWatcherPorts {
  readonly store: Pick<Store, 'follow'>
  readonly clock: Clock
  readonly onChange: () => void
  /** Called when a watch fails. The view is unusable from then on. */
  readonly onError: (error: unknown) => void
}

export class ViewWatcher {
  private readonly view: ClusterView
  private readonly ports: ViewWatcherPorts
  private readonly ranges = new Map<string, WatchedRange>()

  constructor(view: ClusterView, ports: ViewWatcherPorts) {
    this.view = view
    this.ports = ports
    this.begin(ownPrefix)
  }

  /**
   * Starts and stops watches to match the current namespaces. Returns whether the view is complete and includes all the
   * planner's writes.
   */
  catchUp(): boolean {
    const prefixes = new Set([ownPrefix])
    for (const namespace of this.view.namespaces) {
      for (const prefixOf of [wantedPrefix, progressPrefix, reportsPrefix]) prefixes.add(prefixOf(namespace))
    }
    for (const prefix of prefixes) if (!this.ranges.has(prefix)) this.begin(prefix)
    for (const [prefix, range] of this.ranges) {
      if (prefixes.has(prefix)) continue
      range.stop.abort()
      this.ranges.delete(prefix)
      for (const key of range.keys) this.set(range, key, undefined)
    }
    return [...this.ranges.values()].every(({ revision, written }) => revision >= written)
  }

  /** Records a write of the planner to this range. Planning before the view includes it would repeat the same step. */
  wrote(prefix: string, revision: number): void {
    const range = this.ranges.get(prefix)
    if (range !== undefined) range.written = revision
  }

  close(): void {
    for (const { stop } of this.ranges.values()) stop.abort()
  }

  private begin(prefix: string): void {
    const range = { stop: new AbortController(), keys: new Set<string>(), revision: -1, written: 0 }
    this.ranges.set(prefix, range)
    this.follow(prefix, range).catch((error: unknown) => {
      if (!range.stop.signal.aborted) this.ports.onError(error)
    })
  }

  private async follow(prefix: string, range: WatchedRange): Promise<never> {
    const { signal } = range.stop
    const onReset = (): void => {
      signal.throwIfAborted()
      range.revision = -1
      this.ports.onChange()
    }
    for await (const { changes, isAll, revision } of followMap(this.ports.store, { prefix }, { signal, onReset })) {
      signal.throwIfAborted()
      if (isAll) {
        const entries = new Map(changes)
        for (const key of range.keys) if (!entries.has(key)) this.set(range, key, undefined)
      }
      for (const [key, entry] of changes) this.set(range, key, entry)
      range.revision = revision
      this.ports.onChange()
    }
    throw new NitroError('Closed', 'the client was closed')
  }

  private set(range: WatchedRange, key: string, entry: Entry | undefined): void {
    if (entry === undefined) range.keys.delete(key)
    else range.keys.add(key)
    this.view.set(key, entry, this.ports.clock.monotonicMs())
  }
}
