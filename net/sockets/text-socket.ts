/** The interface of plain text WebSockets, which serve third-party clients that do not speak the link protocol. */
import type { IncomingMessage } from 'node:http'

/** The calls from a {@link TextSocket} to its owner. */
export interface TextSocketHandlers {
  readonly message: (message: Buffer) => void
  /** There is room again: `unsentBytes` has gone down after it had grown. */
  readonly drain: () => void
  /** Called once when the WebSocket has closed, whichever side closed it. */
  readonly close: () => void
}

/** One WebSocket that carries texts. */
export interface TextSocket {
  readonly unsentBytes: number
  /** To be called once, in the turn in which the owner got the socket. */
  start(handlers: TextSocketHandlers): void
  send(text: string): void
  pause(): void
  resume(): void
  close(): void
}

/** Returns the function that takes a WebSocket at the path of this request; undefined for a path without WebSockets. */
export type TextSocketHandler = (request: IncomingMessage) => ((socket: TextSocket) => void) | undefined
