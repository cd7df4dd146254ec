/**
 * Reads, updates and watches cells: small replicated values that belong to a sync resource and outlive all sessions.
 * Barriers, latches and scheduled jobs keep their state in them.
 */
import { NitroError, latin1 } from '../../base/index.ts'
import { decodeCellResult, decodeSetResult, encodeCellArgs, encodeSetArgs, syncCellKey } from '../../execution/codec.ts'
import type { SyncCell, SyncResource } from '../../execution/codec.ts'
import { readRules, waitRules } from '../api/codec.ts'
import type { ReadOptions, RequestOptions, WaitOptions } from '../api/index.ts'
import { timeLimitOf, withinLimits } from '../waiting/index.ts'
import { untilConfirmed } from './confirmed-wait.ts'
import type { KeyEntries } from './confirmed-wait.ts'
import { retryThroughOutages } from './entries.ts'
import { watchKeys } from './key-watch.ts'
import type { SyncPorts } from './ports.ts'

export class Cell {
  private readonly ports: SyncPorts
  private readonly resource: SyncResource
  /** The options of the barrier or latch: the deadline of its requests and the signal of its waits, unless a call has its own. */
  private readonly defaults: RequestOptions

  constructor(ports: SyncPorts, resource: SyncResource, defaults: RequestOptions = {}) {
    this.ports = ports
    this.resource = resource
    this.defaults = { signal: defaults.signal, timeoutMs: timeLimitOf(defaults.timeoutMs) }
  }

  /** Checks a caller's options, and returns those that a request takes. Throws `InvalidArgument`. */
  requestOptions(options: ReadOptions | undefined, by: string): ReadOptions {
    readRules.check(options, by)
    const { signal, consistency, timeoutMs = this.defaults.timeoutMs } = options ?? {}
    return { signal, consistency, timeoutMs }
  }

  async read(options?: ReadOptions): Promise<SyncCell | undefined> {
    return (await this.readAt(options)).cell
  }

  private async readAt(options?: ReadOptions): Promise<ReturnType<typeof decodeCellResult>> {
    return decodeCellResult(await this.ports.engine.query('sync', 'cell', encodeCellArgs(this.resource), options))
  }

  /** Sets the cell if it is still `was`, and if `token`, when given, is still held. Resolves with the current cell. Throws `NotHeld`. */
  async set(
    was: SyncCell | undefined,
    value: Uint8Array | undefined,
    { token = 0, ...options }: RequestOptions & { readonly token?: number } = {},
  ): Promise<{ readonly done: boolean; readonly cell: SyncCell | undefined }> {
    const args = encodeSetArgs({ ...this.resource, token, ifRevision: was?.revision ?? 0, value })
    return decodeSetResult(await this.ports.engine.command('sync', 'set', args, options))
  }

  /** Replaces the cell by the result of `change`; undefined keeps the cell. Tries again whenever somebody else has changed it meanwhile. */
  async change(
    change: (cell: SyncCell | undefined) => { readonly value: Uint8Array | undefined } | undefined,
    options?: RequestOptions,
  ): Promise<void> {
    let cell = await this.read(options)
    for (;;) {
      const next = change(cell)
      if (next === undefined) return
      const answer = await this.set(cell, next.value, options)
      if (answer.done) return
      cell = answer.cell
    }
  }

  /** Resolves when `enough` returns true for the value. Rejects with `signal.reason`, `Timeout`, `Closed`, or what `enough` throws. */
  async until(enough: (value: Uint8Array | undefined) => boolean, options: WaitOptions, by: string): Promise<void> {
    waitRules.check(options, by)
    const limits = { ...options, signal: options.signal ?? this.defaults.signal }
    await withinLimits(this.ports.scheduler, limits, (signal, mustWait) =>
      this.watchUntil((value) => {
        if (enough(value)) return true
        mustWait()
        return false
      }, signal),
    )
  }

  private async watchUntil(
    enough: (value: Uint8Array | undefined) => boolean,
    given: AbortSignal | undefined,
  ): Promise<void> {
    const signal = given ?? new AbortController().signal
    const range = { start: syncCellKey(this.resource) }
    if (this.ports.doubtWatches !== undefined) {
      const isOver = (entries: KeyEntries): boolean => enough(entries.get(latin1(range.start))?.value)
      await untilConfirmed(this.ports, { range, signal, isOver, everSince: 0 })
      return
    }
    await retryThroughOutages(this.ports.scheduler, signal, async () => {
      const { revision, cell } = await this.readAt({ signal })
      if (enough(cell?.value)) return
      await watchKeys(this.ports, range, revision + 1, signal, ({ entry }) => enough(entry?.value))
    })
  }
}

/** The error for a count that differs from the count of other callers. */
export function otherCount(theirs: number, ours: number): NitroError {
  return new NitroError('CapacityMismatch', `others use it with a count of ${theirs}, not ${ours}`, {
    details: { capacity: theirs },
  })
}
