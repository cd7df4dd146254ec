/** Acquires one item of `sync.assign` for a member, runs the work on it, and gives it up. */
import { NitroError, isError, isNitroError } from '../../base/index.ts'
import type { SyncResource } from '../../execution/codec.ts'
import type { AssignOptions, OwnedItem } from '../api/index.ts'
import { Reporter, onAbort, pause, whenAborted } from '../waiting/index.ts'
import type { Pacer } from '../waiting/index.ts'
import type { Acquirer } from './acquire.ts'
import { followEntries } from './entries.ts'
import type { Grant } from './grant.ts'
import { groupResource, nameBytes, text } from './names.ts'
import type { Scope } from './reentrancy.ts'

export const retryMs = 1_000
const graceDefaultMs = 10_000
/** How long a standby leaves a free item to its owner, so that work does not begin only to be stopped again. */
const standbyMs = 500

/** An owner queues for the item. A standby takes it only while it is free, and gives it up when somebody queues. */
type Role = 'owner' | 'standby'

/** State shared by all items of a member. */
export interface Job {
  readonly acquirer: Acquirer
  readonly options: AssignOptions
  readonly work: (item: OwnedItem) => unknown
  /** Marks the code of this member's work. */
  readonly scope: Scope
  readonly pacer: Pacer
}

/** The errors that closing the node or client causes go only to `onError`. */
export function report({ acquirer, options }: Job, item: string | undefined, error: unknown, message: string): void {
  const reporter = new Reporter(acquirer.ports.logger, { group: text(nameBytes(options.group)), item }, options.onError)
  if (acquirer.isClosing && holds(() => isNitroError(error))) reporter.tellHandler(error)
  else reporter.error(error, message)
}

export class ItemWorker {
  private readonly job: Job
  private readonly item: string
  private readonly resource: SyncResource
  private readonly stopping = new AbortController()
  private readonly done: Promise<void>
  private role: Role
  private grant: Grant | undefined
  /** Ends the work under the grant. Undefined unless that has begun and was not told to end. */
  private working: AbortController | undefined
  private watching: AbortController | undefined

  constructor(job: Job, item: string, role: Role, before: Promise<void> | undefined) {
    this.job = job
    this.item = item
    this.role = role
    this.resource = groupResource(job.options.group, item, job.options.namespace)
    this.done = this.keep(before)
  }

  get isOwned(): boolean {
    const state = this.grant?.state
    return state === 'held' || state === 'uncertain'
  }

  /** Returns false if a new worker must take this one's place. A change of the role does not interrupt work. */
  continueAs(role: Role): boolean {
    if (this.stopping.signal.aborted) return false
    if (role === this.role) return true
    if (this.working === undefined) return false
    this.role = role
    this.watchQueue()
    return true
  }

  stop(): Promise<void> {
    this.stopping.abort(this.movedError())
    return this.done
  }

  private async keep(before: Promise<void> | undefined): Promise<void> {
    await before
    const { acquirer, options } = this.job
    const { signal } = this.stopping
    const wanted = { resource: this.resource, mode: 'exclusive', capacity: 1 } as const
    while (!signal.aborted) {
      try {
        const { ttl, label, timeoutMs } = options
        const wait = this.role === 'standby' ? 0 : undefined
        if (this.role === 'standby') {
          await followEntries(acquirer.ports, this.resource, signal, (entries) => entries.size === 0)
          await pause(acquirer.ports.scheduler, standbyMs, signal)
        }
        this.grant = await acquirer.acquire(wanted, { ttl, label, timeoutMs, signal, wait })
        if (this.grant !== undefined) await this.workUnder(this.grant)
      } catch (error) {
        if (signal.aborted) break
        report(this.job, this.item, error, 'an item could not be acquired')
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
    const { acquirer, options } = this.job
    const causes = [grant.signal, this.stopping.signal]
    if (causes.some(({ aborted }) => aborted)) return
    const working = new AbortController()
    const detachers = causes.map((cause) => onAbort(cause, () => working.abort(cause.reason)))
    this.working = working
    this.watchQueue()
    const worked = this.work({
      item: this.item,
      token: grant.token,
      signal: working.signal,
      throwIfLost: () => grant.throwIfLost(),
      guard: () => grant.guard(),
    })
    await whenAborted(working.signal)
    this.working = undefined
    this.watching?.abort()
    for (const detach of detachers) detach()
    const grace = new AbortController()
    await Promise.race([worked, pause(acquirer.ports.scheduler, options.grace ?? graceDefaultMs, grace.signal)])
    grace.abort()
  }

  /** Work that fails is started again. Work that ends normally is not, but the item is kept. */
  private async work(owned: OwnedItem): Promise<void> {
    const { acquirer, work, scope, pacer } = this.job
    const { signal } = owned
    while (!signal.aborted) {
      await pacer.turn()
      if (signal.aborted) return
      try {
        await scope.run(async () => work(owned))
        return
      } catch (error) {
        if (signal.aborted && holds(() => followsFromAbort(error, signal))) return
        report(this.job, this.item, error, 'the work on an item has failed')
      }
      await pause(acquirer.ports.scheduler, retryMs, signal)
    }
  }

  /** Ends the work of a standby when somebody queues for the item. */
  private watchQueue(): void {
    const { working } = this
    this.watching?.abort()
    if (this.role === 'owner') return
    this.watching = new AbortController()
    const { signal } = this.watching
    followEntries(this.job.acquirer.ports, this.resource, signal, (entries) => entries.size > 1).then(
      () => working?.abort(this.movedError()),
      (error: unknown) => {
        if (signal.aborted) return
        report(this.job, this.item, error, 'the queue of an item cannot be watched')
        working?.abort(error)
      },
    )
  }

  private movedError(): NitroError {
    return new NitroError('NotHeld', `${this.item} goes to another member`)
  }
}

/** Tests a value that the application has thrown. Even looking at one can throw, as with a revoked proxy. */
function holds(test: () => boolean): boolean {
  try {
    return test()
  } catch {
    return false
  }
}

/** Whether work has only thrown because it was told to stop. */
function followsFromAbort(error: unknown, { reason }: AbortSignal): boolean {
  if (error === reason || (['LockLost', 'NotHeld', 'Closed'] as const).some((code) => isNitroError(error, code)))
    return true
  return isError(error) && (error.name === 'AbortError' || error.cause === reason)
}
