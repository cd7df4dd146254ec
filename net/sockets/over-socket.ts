/** Accepts a link over a socket that is connected already. */
import type { Socket } from 'node:net'
import { NitroError, type Scheduler } from '../../base/index.ts'
import type { Link } from '../link/transport.ts'
import { nodeHttp } from './node-http.ts'
import { loadWs } from './ws-loader.ts'
import { linkSettings, handleUpgrades } from './ws.ts'
import type { UpgradeHandlers } from './ws.ts'

/**
 * Makes a link of a socket whose other end asks for one. `options` say what the link should know about that end. Throws
 * `ConnectionClosed` when the socket ends before.
 */
export async function acceptOver(
  socket: Socket,
  scheduler: Scheduler,
  options: Pick<UpgradeHandlers, 'linksPages' | 'remote'>,
): Promise<Link> {
  // While the library loads, a reset must not become an uncaught error.
  socket.on('error', () => {})
  await loadWs()
  return new Promise((resolve, reject) => {
    const left = (): void => reject(new NitroError('ConnectionClosed', 'the other end left before there was a link'))
    if (socket.destroyed) return left()
    const server = nodeHttp().createServer()
    socket.once('close', left)
    handleUpgrades(server, linkSettings({ scheduler }), { ...options, link: resolve })
    server.emit('connection', socket)
  })
}
