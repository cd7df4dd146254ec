/** What a node, a client or an app gives to its queues. */
import type { Clock, Logger, Metrics, Random, Scheduler } from '../../base/index.ts'
import type { Admin, Auth, Engine, NodeStatus, RequestOptions, Schema, Store } from '../api/index.ts'
import { checkSignal } from '../messages/codec.ts'
import type { Around } from '../messages/index.ts'
import { unlessAborted, withinLimits } from '../waiting/index.ts'

/** A node or a client. */
export interface QueueHost {
  readonly engine: Engine
  readonly store: Store
  readonly admin: Admin
  readonly auth: Auth
  readonly stopped?: Promise<unknown>
  /** Only a node has this. */
  status?(): NodeStatus
}

export interface QueuePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics | undefined
  readonly interceptors: readonly Around[]
  readonly timeoutMs: number
  readonly drainMs: number
  /** These throw if the cluster is out of reach, and `Closed` after the end of the app. */
  readonly namespace: () => Promise<string>
  readonly state: () => Promise<{ readonly engine: Engine; readonly store: Store }>
  readonly known: { readonly namespace: string | undefined; readonly state: QueueHost | undefined }
}

export interface QueueSpec {
  /** With its namespace only if that is another than the one of the ports. */
  readonly name: string
  readonly schema: Schema | undefined
}

export interface ReachedQueue {
  readonly engine: Engine
  readonly store: Store
  /** With the namespace. */
  readonly queue: string
}

/** The name by which the cluster knows the queue of a {@link QueueSpec}. */
export function fullName(namespace: string, name: string): string {
  return name.includes('/') ? name : `${namespace}/${name}`
}

export async function reach(ports: QueuePorts, name: string): Promise<ReachedQueue> {
  const { engine, store } = await ports.state()
  return { engine, store, queue: fullName(await ports.namespace(), name) }
}

/** The first request of an app waits for its connection, which knows nothing of the request's limits. */
export function reachWithin(
  ports: QueuePorts,
  name: string,
  limits: RequestOptions | undefined,
): Promise<ReachedQueue> {
  checkSignal(limits?.signal)
  return withinLimits(ports.scheduler, limits ?? {}, (signal) => unlessAborted(reach(ports, name), signal))
}
