/** The interface that each library in the RPC benchmark implements: an echo server and its client. */

/** Sends a name and resolves with the message that comes back. */
export type Hello = (name: string) => Promise<string>

/** One RPC library. Its server and its client run in separate processes. */
export interface Peer {
  /** Answers `hello` with the name that was sent. Resolves with the port of 127.0.0.1 where it listens. */
  serve(): Promise<number>
  /** Resolves when calls can begin. */
  connect(port: number): Promise<Hello>
}
