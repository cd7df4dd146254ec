/** Adapts a WebSocket of the `ws` library to the {@link TextSocket} interface. */
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { TextSocket } from './text-socket.ts'

export function textSocket(ws: WebSocket, socket: Socket): TextSocket {
  return {
    get unsentBytes() {
      return socket.writableLength
    },
    start({ message, drain, close }) {
      ws.on('message', (data: Buffer) => message(data))
      // After a malformed frame, `ws` ends the WebSocket by itself.
      ws.on('error', () => undefined)
      ws.on('close', close)
      socket.on('drain', drain)
    },
    send: (text) => ws.send(text),
    pause: () => ws.pause(),
    resume: () => ws.resume(),
    close: () => ws.close(),
  }
}
