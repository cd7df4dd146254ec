/**
 * Implements `plainSync`, a minimal API for locks and elections by name. It works in memory within one process, or
 * across a cluster when given its `sync`.
 */
import { NitroError, OptionRules, checkObject } from '../../base/index.ts'
import type {
  AcquireOptions,
  BytesLike,
  Hold,
  PlainLeader,
  PlainLockOptions,
  PlainSync,
  PlainUnlockOptions,
} from '../api/index.ts'
import { MemoryLocks } from './memory-locks.ts'
import type { Grants } from './memory-locks.ts'
import { namespaceBytes } from './names.ts'
import { plainLockRules, plainUnlockRules, readSyncOptions } from './option-rules.ts'
import { checkFunction } from './options.ts'

/** Options of {@link plainSync}. */
export interface PlainSyncOptions {
  /** The `sync` of a node or client. Default: none; all locks are in the memory of this object. */
  readonly cluster?: Grants | undefined
  /** Separates the names of applications that share a cluster. */
  readonly namespace?: BytesLike | undefined
}

const plainRules = new OptionRules<PlainSyncOptions>({ cluster: 'any', namespace: 'bytes' })

/**
 * Creates a minimal API for locks and elections, backed by memory or by a cluster. An application can start in memory
 * and switch to a cluster later. Throws `InvalidArgument`, `KeyTooLarge`.
 */
export function plainSync(options: PlainSyncOptions = {}): PlainSync {
  const { cluster, namespace } = readSyncOptions(options, plainRules, 'plainSync')
  namespaceBytes(namespace)
  if (cluster === undefined) return new NamedLocks(new MemoryLocks(), namespace)
  checkObject(cluster, 'cluster', 'a node or a client')
  for (const verb of ['lock', 'leader']) checkFunction(Reflect.get(cluster, verb), `cluster.${verb}`)
  return new NamedLocks(cluster, namespace)
}

class NamedLocks implements PlainSync {
  private readonly grants: Grants
  private readonly namespace: BytesLike | undefined
  private readonly held = new Map<string, Hold & { unlock(): Promise<void> }>()

  constructor(grants: Grants, namespace: BytesLike | undefined) {
    this.grants = grants
    this.namespace = namespace
  }

  async lock(id: string, options: PlainLockOptions = {}): Promise<number> {
    const lock = await this.grants.lock(id, this.acquireOptions(options, 'lock'))
    this.held.set(id, lock)
    const gone = (): void => {
      if (this.held.get(id) === lock) this.held.delete(id)
    }
    lock.signal.addEventListener('abort', gone)
    if (lock.signal.aborted) gone()
    return lock.token
  }

  async unlock(id: string, options: PlainUnlockOptions = {}): Promise<void> {
    const { token } = readSyncOptions(options, plainUnlockRules, 'unlock')
    const lock = this.held.get(id)
    if (lock === undefined) throw new NitroError('NotHeld', `${id} is not locked by this object`)
    if (token !== undefined && token !== lock.token) {
      throw new NitroError('NotHeld', `${id} is no longer locked under token ${token}`, { details: { token } })
    }
    await lock.unlock()
  }

  async leader(id: string, options: PlainLockOptions = {}): Promise<PlainLeader> {
    const leader = await this.grants.leader(id, this.acquireOptions(options, 'leader'))
    const resign = async (): Promise<void> => {
      leader.throwIfLost()
      await leader.resign()
    }
    return { id, token: leader.token, signal: leader.signal, resign }
  }

  private acquireOptions(given: PlainLockOptions, by: string): AcquireOptions {
    const { ttl, wait, ...options } = readSyncOptions(given, plainLockRules, by)
    return {
      ...options,
      ttlMs: options.ttlMs ?? ttl ?? undefined,
      waitMs: options.waitMs ?? wait ?? undefined,
      namespace: this.namespace,
    }
  }
}
