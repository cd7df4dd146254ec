/**
 * Finds the HTTP servers of the process. The ports of a node are not among them: it listens with plain TCP or TLS, and hands
 * connections to HTTP servers that never listen.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ServerResponse } from 'node:http'
import type { Server, Socket } from 'node:net'

export interface FoundServer {
  readonly server: Server
  /** One of the connections that it has already. */
  readonly socket?: Socket
  /** The response that is under way on that connection. */
  readonly response?: ServerResponse | undefined
}

const listened = 'tracing:net.server.listen:asyncEnd'

/** Reports each server that begins to listen, before its first connection. Returns a function that stops this. */
export function onListening(listener: (found: FoundServer) => void): () => void {
  const take = (message: unknown): void => {
    const { server } = message as FoundServer
    if (speaksHttp(server)) listener({ server })
  }
  subscribe(listened, take)
  return () => void unsubscribe(listened, take)
}

/** The servers that listen now, and their connections. Node has no documented way to list either; other runtimes may list none. */
export function listeningServers(): readonly FoundServer[] {
  type Handle = Socket & { readonly server?: Server; readonly _httpMessage?: ServerResponse | null }
  const handles = (process as { _getActiveHandles?(): readonly (Handle | Server)[] })['_getActiveHandles']?.() ?? []
  return handles.flatMap((handle): readonly FoundServer[] => {
    const server = 'listening' in handle ? handle : handle.server
    if (server?.listening !== true || !speaksHttp(server)) return []
    return [
      'listening' in handle ? { server } : { server, socket: handle, response: handle['_httpMessage'] ?? undefined },
    ]
  })
}

function speaksHttp(server: Server): boolean {
  return 'closeIdleConnections' in server || 'updateSettings' in server
}
