/** Gives an app the instances that the gateway knows anyway, so that a first call needs no answer of the cluster. */
import type { Discovery, Following, Instance } from '../../../service/gateway.ts'

export interface Listed {
  readonly instances: readonly Instance[]
  /** Above 0, calls wait a moment for new instances when those of a fresh list can't be reached. */
  readonly revision: number
}

export class Listing implements Discovery {
  private readonly listOf: (service: string) => Listed
  private readonly followers = new Map<string, Set<() => void>>()

  constructor(listOf: (service: string) => Listed) {
    this.listOf = listOf
  }

  /** The list of this service is another one. */
  changed(service: string): void {
    for (const tell of this.followers.get(service) ?? []) tell()
  }

  open(): ReturnType<Discovery['open']> {
    return {
      follow: (service, changed) => this.follow(service, changed),
      // The app would name them in its errors, to whoever calls.
      services: () => Promise.resolve([]),
      close: () => Promise.resolve(),
    }
  }

  private follow(service: string, changed: () => void): Following {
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
