/**
 * The state that the simulator's store clients share in a run: the newest revision that they have seen, their leases
 * and their watches. It also forwards their facts to the checkers and the trace.
 */
import type { Fact, KnownRevisions } from '../../checkers/facts.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Watcher } from './watchers.ts'

/** A lease that a client believes it has. */
export interface OwnLease {
  readonly id: number
  readonly ttlMs: number
}

export class SharedState {
  /** The longest requested time to live. */
  ttlMsMax = 0
  /** Whether the faults are over. Then readers no longer read slowly. */
  hurry = false
  readonly watchers: Watcher[] = []
  readonly leases = new Map<string, OwnLease[]>()
  private readonly cluster: Cluster
  private revision = 0

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** The newest revision in any answer, and the newest compaction on any node. Both are committed, so a read that begins now sees them. */
  known(): KnownRevisions {
    return { revision: this.revision, compactRevision: this.cluster.watched.history.compactRevision }
  }

  tell(fact: Fact): void {
    const { checkers, trace, time } = this.cluster
    switch (fact.kind) {
      case 'read':
        if ('count' in fact.answer) this.revision = Math.max(this.revision, fact.answer.revision)
        break
      case 'write':
        this.revision = Math.max(this.revision, fact.revision)
        break
      default:
    }
    if (fact.kind !== 'watch') trace.add(time.nowMs, fact.kind, 'told', undefined, JSON.stringify(fact))
    checkers.told(fact)
  }

  leasesOf(client: string): OwnLease[] {
    const own = this.leases.get(client) ?? []
    this.leases.set(client, own)
    return own
  }

  /** The open watches that have not reached this revision. */
  behind(revision: number): Watcher[] {
    return this.watchers.filter((one) => !one.over && one.through < revision)
  }
}
