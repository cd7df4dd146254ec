/** What the comparison with Redis asks of its replicas, and what they answer. */
import type { NodeOptions } from '../../src/index.ts'

export const replicaCount = 3
export const calls = ['session-read', 'session-write', 'counter', 'lock', 'put', 'put-with-leases'] as const

export type Call = (typeof calls)[number]
export type Framework = 'express' | 'fastify'

export interface NodeBackend {
  readonly kind: 'node'
  /** The folder of a built package. */
  readonly root: string
  readonly options: Pick<NodeOptions, 'discover' | 'joinSecret' | 'dataDir' | 'listen' | 'advertise'>
}

export interface RedisBackend {
  readonly kind: 'redis'
  readonly port: number
  /** Whether the server has replicas, and each write waits for one of them. */
  readonly waits: boolean
}

export type Backend = NodeBackend | RedisBackend

export interface Limiter {
  /** Requests of one caller in a minute. */
  readonly limit: number
  /** For our stores. */
  readonly options: { readonly refuseLocally?: boolean; readonly countInBackground?: boolean }
}

/** Every shop has rolling sessions. */
export interface Shop {
  readonly framework: Framework
  readonly limiter?: Limiter
  /** Whether each request reads five parts of its page from a cache, one after the other. */
  readonly hasCache?: boolean
  /** For our store of sessions. */
  readonly sessions?: SessionOptions
}

export interface SessionOptions {
  readonly consistency?: 'leased'
}

export interface Serve extends Shop {
  readonly kind: 'serve'
}

/** Each lane makes its next call when the last one is answered. */
export interface Run {
  readonly kind: 'run'
  readonly call: Call
  readonly lanes: number
  readonly forMs: number
}

/** One call of the benchmark of interfaces, by its index. */
export interface Time {
  readonly kind: 'time'
  readonly part: 'node' | 'stores'
  readonly call: number
  readonly size: number
  readonly name: string
}

export type Request =
  | { readonly kind: 'open'; readonly backend: Backend }
  | Serve
  | Run
  | Time
  | { readonly kind: 'start-profile' }
  | { readonly kind: 'stop-profile'; readonly pathPrefix: string }

export type Reply =
  | { readonly kind: 'open' }
  | { readonly kind: 'profiling' }
  | { readonly kind: 'serving'; readonly port: number }
  | { readonly kind: 'done'; readonly requests: number }
  | { readonly kind: 'timed'; readonly ms: number }
  | { readonly kind: 'profiled'; readonly path: string; readonly leads: boolean }

export interface RelayReply {
  readonly kind: 'relaying'
  /** In the order of the ports to which they lead. */
  readonly ports: readonly number[]
}
