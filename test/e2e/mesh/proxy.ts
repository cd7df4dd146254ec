/** A TCP proxy to a local port, which tests can cut to emulate a network outage. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'

export interface TcpProxy {
  readonly address: string
  /** Closes all connections. With `isCut`, later connections are closed too. */
  set(isCut: boolean): void
}

export async function proxyTo(port: number): Promise<TcpProxy> {
  const sockets = new Set<Socket>()
  let refuses = false
  const server = createServer((near) => {
    if (refuses) return void near.destroy()
    const far = connect(port, '127.0.0.1')
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from)
      from
        .on('error', () => to.destroy())
        .on('close', () => sockets.delete(from))
        .pipe(to)
    }
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    set(isCut) {
      refuses = isCut
      for (const socket of sockets) socket.destroy()
    },
  }
}
