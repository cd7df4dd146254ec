/**
 * The `ws` library. Bun answers that name with an imitation, which hides the socket that a link reads and writes. There,
 * the installed package is loaded by its path.
 */
import { WebSocket, WebSocketServer } from 'ws'

export interface WsLibrary {
  readonly WebSocket: typeof WebSocket
  readonly WebSocketServer: typeof WebSocketServer
}

function loadByPath(): WsLibrary | undefined {
  try {
    const load = process.getBuiltinModule('node:module').createRequire(import.meta.url)
    return load(load.resolve('ws/package.json').replace(/package\.json$/, 'index.js')) as WsLibrary
  } catch {
    // A bundle for Node has the real library inside.
    return undefined
  }
}

export function wsLibrary(): WsLibrary {
  return ('bun' in process.versions ? loadByPath() : undefined) ?? { WebSocket, WebSocketServer }
}
