/**
 * The interfaces that NitroState and JetStream implement in the stream benchmark, and the IPC messages of its load
 * processes.
 */

export type SystemName = 'NitroState' | 'JetStream'

/** One connection. */
export interface System {
  /**
   * Returns a function that appends an event and resolves when the servers have acknowledged it. Each lane (closed-loop
   * sender) uses its own key.
   */
  appender(stream: string): (lane: number, value: Uint8Array) => Promise<unknown>
  /** Handles the first events of a stream in a new group, and resolves when the servers have acknowledged that all are handled. */
  consume(stream: string, events: number): Promise<void>
  close(): Promise<void>
}

/** Three servers. */
export interface Servers {
  readonly name: SystemName
  readonly pids: readonly number[]
  readonly addresses: readonly string[]
  /** Creates a stream, and returns the addresses that its clients connect to. */
  make(stream: string): Promise<readonly string[]>
  remove(stream: string): Promise<void>
  stop(): Promise<void>
}

interface Target {
  readonly system: SystemName
  readonly addresses: readonly string[]
  readonly stream: string
}

/** A request to a load process. Appending ends after `events`, or after `measureMs`. */
export type WorkerRequest =
  | (Target & { readonly kind: 'connect' })
  | {
      readonly kind: 'append'
      readonly lanes: readonly number[]
      readonly warmupMs: number
      readonly measureMs: number
      readonly events: number
    }
  | { readonly kind: 'consume'; readonly events: number }

export type WorkerReply =
  | { readonly kind: 'connected' }
  | { readonly kind: 'done'; readonly perSecond: number; readonly events: number; readonly p50Ms: number }
