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
  readonly socket?: Socket | undefined
  /** The response that is under way on that connection. */
  readonly response?: ServerResponse | undefined
}

type AcceptedSocket = Socket & { readonly server?: Server; readonly _httpMessage?: ServerResponse | null }

const channels = ['tracing:net.server.listen:asyncEnd', 'net.server.socket'] as const

/**
 * Reports each server that begins to listen or accepts a connection. The second finds those that {@link listeningServers} cannot, such as
 * in a worker of `node:cluster`. Returns a function that stops this.
 */
export function onServerActivity(listener: (found: FoundServer) => void): () => void {
  const take = (message: unknown): void => {
    const { socket, server = socket?.server } = message as {
      readonly socket?: AcceptedSocket
      readonly server?: Server
    }
    if (server !== undefined && speaksHttp(server)) listener({ server, socket })
  }
  for (const channel of channels) subscribe(channel, take)
  return () => {
    for (const channel of channels) unsubscribe(channel, take)
  }
}

/** The servers that listen now, and their connections. Node has no documented way to list either; other runtimes may list none. */
export function listeningServers(): readonly FoundServer[] {
  const handles =
    (process as { _getActiveHandles?(): readonly (AcceptedSocket | Server)[] })['_getActiveHandles']?.() ?? []
  return handles.flatMap((handle): readonly FoundServer[] => {
    const server = 'listening' in handle ? handle : handle.server
    if (!server?.listening || !speaksHttp(server)) return []
    return [
      'listening' in handle ? { server } : { server, socket: handle, response: handle['_httpMessage'] ?? undefined },
    ]
  })
}

function speaksHttp(server: Server): boolean {
  return 'closeIdleConnections' in server || 'updateSettings' in server
}
