/** What the comparison of publish and subscribe asks of its replicas, and what they answer. */
import type { NodeBackend } from './messages.ts'

export const systems = ['NitroState', 'Redis'] as const
export const layers = ['publish', 'Socket.IO'] as const

export type System = (typeof systems)[number]
export type Layer = (typeof layers)[number]

export interface Traffic {
  readonly layer: Layer
  readonly messageBytes: number
  /** Consecutive messages go to different channels, or rooms of Socket.IO, out of this many. */
  readonly channels: number
}

/** Every replica sends `count` messages, and answers when it has got those of all replicas. */
export interface Exchange extends Traffic {
  readonly kind: 'exchange'
  readonly system: System
  /** The number of the first message, which chooses its channel. */
  readonly first: number
  readonly count: number
  /** Sends one message at a time, with pauses, and not as fast as possible. */
  readonly isPaced: boolean
}

export type Request =
  | {
      readonly kind: 'open'
      readonly node: NodeBackend['options']
      readonly redisPort: number
      readonly channels: number
    }
  | { readonly kind: 'subscribe'; readonly system: System; readonly count: number }
  | { readonly kind: 'usage'; readonly system: System }
  | { readonly kind: 'start-profile' }
  | { readonly kind: 'stop-profile' }
  | Exchange

/** How much memory has grown. */
export interface Growth {
  readonly heapBytes: number
  readonly residentBytes: number
}

export type Reply =
  | { readonly kind: 'open' }
  | { readonly kind: 'subscribed'; readonly replica: Growth; readonly server: Growth }
  | { readonly kind: 'exchanged'; readonly delaysMs: readonly number[] }
  | { readonly kind: 'profiling' }
  | { readonly kind: 'profiled'; readonly json: string }
  | { readonly kind: 'usage'; readonly ownUs: number; readonly serverUs: number }
