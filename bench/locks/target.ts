/** The interface through which the lock benchmark drives a cluster. It is implemented for NitroState and for etcd. */
import type { Member } from '../cluster/target.ts'

/** A lock that is held. */
export interface Held {
  readonly release: () => Promise<void>
}

/** Clients of a cluster, connected to its leader. */
export interface LockClients {
  /** Acquires and releases a free lock over connection number `at`. */
  readonly cycle: (at: number, name: string) => Promise<void>
  /** Waits in the queue of a lock for as long as it takes. */
  readonly queue: (at: number, name: string) => Promise<Held>
  readonly close: () => Promise<void>
}

/** A lock implementation on a running cluster. */
export interface LockTarget {
  /** The name shown in reports. */
  readonly name: string
  readonly members: readonly Member[]
  readonly open: (connections: number, ttlMs: number) => Promise<LockClients>
  /**
   * Returns the arguments for the `--hold` process of the failover run. Undefined if the implementation has no queue of
   * waiters.
   */
  readonly holderArgs: ((name: string, ttlMs: number) => Promise<readonly string[]>) | undefined
}
