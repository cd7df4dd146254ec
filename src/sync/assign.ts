/**
 * Implements `sync.assign`, which distributes items among the members of a group.
 *
 * Each member holds a shared grant on the group, so all members see the same membership and compute the same
 * assignment. Each item also has its own lock, so it has at most one owner even while members disagree. A member that
 * must give up an item aborts the work on it, waits until the work stops or the grace period expires, and unlocks. The
 * next owner waits in the lock's queue.
 */
import { NitroError, isNitroError, untraced } from '../../base/index.ts'
import type { AssignOptions, Assignment, OwnedItem } from '../api/index.ts'
import { Reporter, onAbort, pause } from '../waiting/index.ts'
import type { Acquirer } from './acquire.ts'
import { followEntries } from './entries.ts'
import type { Grant } from './grant.ts'
import { Scope } from './reentrancy.ts'
import { groupResource } from './names.ts'
import { sharesOf } from './shares.ts'

const retryMs = 1_000
const graceDefaultMs = 10_000

/** State shared by all items of a member. */
interface Job {
  readonly acquirer: Acquirer
  readonly options: AssignOptions
  readonly work: (item: OwnedItem) => unknown
  /** Marks the code of this member's work. */
  readonly scope: Scope
}

export class GroupMember implements Assignment {
  private readonly job: Job
  private readonly leaving = new AbortController()
  private readonly items = new Map<string, ItemWorker>()
  private readonly done: Promise<void>
  private readonly detach: () => void

  constructor(acquirer: Acquirer, options: AssignOptions, work: (item: OwnedItem) => unknown) {
    this.job = { acquirer, options, work, scope: new Scope(acquirer.ports.context) }
    const { signal } = options
    this.detach = onAbort(signal, () => void this.leave())
    if (signal?.aborted === true) this.leaving.abort(signal.reason)
    this.done = untraced(() => this.takePart()).finally(() => this.job.scope.end())
  }

  get owned(): readonly string[] {
    return [...this.items].flatMap(([item, worker]) => (worker.isOwned ? [item] : [])).sort()
  }

  leave(): Promise<void> {
    this.detach()
    this.leaving.abort()
    // Work that calls `leave` of its own member can't wait for its own end.
    return this.job.scope.isActive ? Promise.resolve() : this.done
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave()
  }

  private async takePart(): Promise<void> {
    const { acquirer, options } = this.job
    const { signal } = this.leaving
    const resource = groupResource(options.group, '', options.namespace)
    while (!signal.aborted) {
      let grant: Grant | undefined
      try {
        const { ttl, label, timeoutMs } = options
        grant = await acquirer.acquire({ resource, mode: 'shared', capacity: 0 }, { ttl, label, timeoutMs, signal })
        if (grant !== undefined) await this.followMembership(grant)
      } catch (error) {
        if (signal.aborted) break
        new Reporter(acquirer.ports.logger, {}, options.onError).error(error, 'an assignment has failed')
        if (isNitroError(error, 'Closed')) break
        await pause(acquirer.ports.scheduler, retryMs, signal)
      } finally {
        await this.giveUp(grant)
      }
    }
  }

  /** Gives up the membership before the items, so that other members can queue for the items while the work on them ends. */
  private async giveUp(grant: Grant | undefined): Promise<void> {
    const ends = [...this.items.keys()].map((item) => this.drop(item))
    await grant?.[Symbol.asyncDispose]()
    await Promise.all(ends)
  }

  /** Takes items and gives items up as members come and go. Rejects when the membership is lost, or when this member leaves. */
  private async followMembership(grant: Grant): Promise<void> {
    const { acquirer, options } = this.job
    const either = new AbortController()
    const abort = (): void => either.abort(new NitroError('LockLost', 'the membership is over'))
    for (const signal of [grant.signal, this.leaving.signal]) signal.addEventListener('abort', abort)
    if (grant.signal.aborted || this.leaving.signal.aborted) abort()
    try {
      await followEntries(acquirer.ports, grant.resource, either.signal, (entries) => {
        const members = [...entries].flatMap(([sequence, { token }]) => (token > 0 ? [sequence] : []))
        this.apply(sharesOf(members, options.items).get(grant.sequence) ?? new Set())
        return false
      })
    } finally {
      for (const signal of [grant.signal, this.leaving.signal]) signal.removeEventListener('abort', abort)
    }
  }

  private apply(share: ReadonlySet<string>): void {
    for (const item of this.items.keys()) if (!share.has(item)) void this.drop(item)
    for (const item of share) {
      if (this.items.get(item)?.isEnding === false) continue
      const before = this.items.get(item)?.stop()
      this.items.set(item, new ItemWorker(this.job, item, before))
    }
  }

  private async drop(item: string): Promise<void> {
    const worker = this.items.get(item)
    await worker?.stop()
    if (this.items.get(item) === worker) this.items.delete(item)
  }
}

/** Holds one item, from the moment this member is to own it until it is given up. */
class ItemWorker {
  private readonly job: Job
  private readonly item: string
  private readonly stopping = new AbortController()
  private readonly done: Promise<void>
  private grant: Grant | undefined

  constructor(job: Job, item: string, before: Promise<void> | undefined) {
    this.job = job
    this.item = item
    this.done = this.keep(before)
  }

  get isOwned(): boolean {
    const state = this.grant?.state
    return state === 'held' || state === 'uncertain'
  }

  get isEnding(): boolean {
    return this.stopping.signal.aborted
  }

  stop(): Promise<void> {
    this.stopping.abort(new NitroError('NotHeld', `${this.item} goes to another member`))
    return this.done
  }

  private async keep(before: Promise<void> | undefined): Promise<void> {
    await before
    const { acquirer, options } = this.job
    const { signal } = this.stopping
    const resource = groupResource(options.group, this.item, options.namespace)
    while (!signal.aborted) {
      try {
        const { ttl, label, timeoutMs } = options
        this.grant = await acquirer.acquire(
          { resource, mode: 'exclusive', capacity: 1 },
          { ttl, label, timeoutMs, signal },
        )
        if (this.grant !== undefined) await this.workUnder(this.grant)
      } catch (error) {
        if (signal.aborted) break
        new Reporter(acquirer.ports.logger, {}, options.onError).error(error, 'an assignment has failed')
        if (isNitroError(error, 'Closed')) break
        await pause(acquirer.ports.scheduler, retryMs, signal)
      } finally {
        await this.grant?.[Symbol.asyncDispose]()
        this.grant = undefined
      }
    }
  }

  /** Runs the work. After the item is lost or revoked, resolves when the work stops or the grace period expires. */
  private async workUnder(grant: Grant): Promise<void> {
    const { acquirer, options, work, scope } = this.job
    const { scheduler } = acquirer.ports
    const either = new AbortController()
    const lost = (): void => either.abort(grant.signal.reason)
    const stopped = (): void => either.abort(this.stopping.signal.reason)
    grant.signal.addEventListener('abort', lost)
    this.stopping.signal.addEventListener('abort', stopped)
    if (this.stopping.signal.aborted) stopped()
    const over = new Promise<void>((resolve) => either.signal.addEventListener('abort', () => resolve()))
    const owned: OwnedItem = {
      item: this.item,
      token: grant.token,
      signal: either.signal,
      throwIfLost: () => grant.throwIfLost(),
      guard: () => grant.guard(),
    }
    // Work that fails is started again. Work that ends normally is not, but the item is kept.
    const working = (async () => {
      while (!either.signal.aborted) {
        try {
          await scope.run(async () => work(owned))
          return
        } catch (error) {
          if (either.signal.aborted) return
          new Reporter(acquirer.ports.logger, {}, options.onError).error(error, 'an assignment has failed')
        }
        await pause(scheduler, retryMs, either.signal)
      }
    })()
    if (!either.signal.aborted) await over
    const grace = new AbortController()
    await Promise.race([working, pause(scheduler, options.grace ?? graceDefaultMs, grace.signal)])
    grace.abort()
    grant.signal.removeEventListener('abort', lost)
    this.stopping.signal.removeEventListener('abort', stopped)
  }
}
