/** What the comparison with Redis asks of its replicas, and what they answer. */
export const replicaCount = 3
export const systems = ['NitroState', 'Redis, each write synced', 'Redis, synced once a second'] as const
export const loads = ['session-read', 'session-write', 'counter', 'lock'] as const

export type System = (typeof systems)[number]
export type Load = (typeof loads)[number]

export interface Open {
  readonly kind: 'open'
  readonly node: { readonly discover: readonly string[]; readonly joinSecret: string; readonly dataDir: string }
  readonly syncedPort: number
  readonly unsyncedPort: number
}

/** Each lane makes its next request when the last one is answered. */
export interface Run {
  readonly kind: 'run'
  readonly system: System
  readonly load: Load
  readonly lanes: number
  readonly forMs: number
}

export type Request = Open | Run
export type Reply = { readonly kind: 'open' } | { readonly kind: 'done'; readonly requests: number }
