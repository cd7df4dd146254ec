/**
 * Implements `sync.assign`, which distributes items among the members of a group.
 *
 * Each member holds a shared grant on the group, so all members see the same membership and compute the same
 * assignment. Each item also has its own lock, so it has at most one owner even while members disagree. A member that
 * must give up an item aborts the work on it, waits until the work stops or the grace period expires, and unlocks. The
 * next owner waits in the lock's queue.
 *
 * Members with different lists compute different assignments, which can leave an item to nobody. So each member puts a digest of its
 * list into its grant. The members with one digest also divide their whole list among themselves, and each is the standby for the
 * items that it gets only in that way.
 */
import { NitroError, equalBytes, hash128, hashText, isNitroError, untraced, utf8 } from '../../base/index.ts'
import type { AssignOptions, Assignment, OwnedItem } from '../api/index.ts'
import { Pacer, onAbort, pause } from '../waiting/index.ts'
import type { Acquirer } from './acquire.ts'
import { followEntries } from './entries.ts'
import type { Grant } from './grant.ts'
import { ItemWorker, report, retryMs } from './item-worker.ts'
import type { Job } from './item-worker.ts'
import { Scope } from './reentrancy.ts'
import { groupResource } from './names.ts'
import { sharesOf } from './shares.ts'

export class GroupMember implements Assignment {
  private readonly job: Job
  private readonly digest: Uint8Array
  private readonly leaving = new AbortController()
  private readonly items = new Map<string, ItemWorker>()
  private readonly done: Promise<void>
  private readonly detach: () => void

  constructor(acquirer: Acquirer, options: AssignOptions, work: (item: OwnedItem) => unknown) {
    this.job = { acquirer, options, work, scope: new Scope(acquirer.ports.context), pacer: new Pacer(acquirer.ports) }
    this.digest = utf8(hashText(hash128(utf8(JSON.stringify([...new Set(options.items)].sort())))))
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
        const { ttlMs, label, timeoutMs } = options
        const wanted = { resource, mode: 'shared', capacity: 0, value: this.digest } as const
        grant = await acquirer.acquire(wanted, { ttlMs, label, timeoutMs, signal })
        if (grant !== undefined) await this.followMembership(grant)
      } catch (error) {
        if (signal.aborted) break
        report(this.job, undefined, error, 'a member of a group has lost its membership, or cannot join')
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
        const members = [...entries].filter(([, { token }]) => token > 0)
        const alike = members.filter(([, { value }]) => equalBytes(value, this.digest))
        const shareAmong = (some: typeof members): ReadonlySet<string> => {
          const sequences = some.map(([sequence]) => sequence)
          return sharesOf(sequences, options.items).get(grant.sequence) ?? new Set()
        }
        const share = shareAmong(members)
        this.apply(share, alike.length === members.length ? share : shareAmong(alike))
        return false
      })
    } finally {
      for (const signal of [grant.signal, this.leaving.signal]) signal.removeEventListener('abort', abort)
    }
  }

  private apply(share: ReadonlySet<string>, amongAlike: ReadonlySet<string>): void {
    const wanted = new Set([...share, ...amongAlike])
    for (const item of this.items.keys()) if (!wanted.has(item)) void this.drop(item)
    for (const item of wanted) {
      const role = share.has(item) ? 'owner' : 'standby'
      if (this.items.get(item)?.continueAs(role) === true) continue
      const before = this.items.get(item)?.stop()
      this.items.set(item, new ItemWorker(this.job, item, role, before))
    }
  }

  private async drop(item: string): Promise<void> {
    const worker = this.items.get(item)
    await worker?.stop()
    if (this.items.get(item) === worker) this.items.delete(item)
  }
}
