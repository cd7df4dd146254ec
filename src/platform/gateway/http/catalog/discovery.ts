/**
 * Service discovery from the HTTP gateway's own cache of instances, so that even a first call needs no request to the
 * cluster.
 */
import type { Discovery, InstanceWatch, Instance } from '../../../service/gateway.ts'

export interface InstanceList {
  readonly instances: readonly Instance[]
  /** If above 0, a call briefly waits for new instances when those of a fresh list are unreachable. */
  readonly revision: number
}

export class CachedDiscovery implements Discovery {
  private readonly listOf: (service: string) => InstanceList
  private readonly followers = new Map<string, Set<() => void>>()

  constructor(listOf: (service: string) => InstanceList) {
    this.listOf = listOf
  }

  /** Notifies the subscribers that the service's instances have changed. */
  changed(service: string): void {
    for (const notify of this.followers.get(service) ?? []) notify()
  }

  open(): ReturnType<Discovery['open']> {
    return {
      follow: (service, changed) => this.follow(service, changed),
      // Empty, because the app would list the services in error messages to any caller.
      services: () => Promise.resolve([]),
      close: () => Promise.resolve(),
    }
  }

  private follow(service: string, changed: () => void): InstanceWatch {
    const { listOf, followers } = this
    const all = followers.get(service) ?? new Set()
    followers.set(service, all.add(changed))
    return {
      first: Promise.resolve(),
      get now() {
        return { ...listOf(service), state: 'live', ageMs: 0 } as const
      },
      close() {
        if (all.delete(changed) && all.size === 0) followers.delete(service)
      },
    }
  }
}
