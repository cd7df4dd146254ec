/** Relays all links between the replicas of the scenario `read-leases`. A partition holds their bytes back, and closes nothing. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'

export const host = '127.0.0.1'

/** A replica dials from an address of its own, by which the relay knows it. */
export const sourceOf = (at: number): string => `127.0.0.${10 + at}`

export class Network {
  private readonly servers: Server[] = []
  /** The sockets of each link, with the addresses of its two replicas. */
  private readonly links = new Map<Socket, readonly [string | undefined, string]>()
  private apart = new Set<string | undefined>()

  /** Resolves with the address at which the others reach a replica that listens on `port`. */
  async relay(at: number, port: number): Promise<string> {
    const server = createServer({ noDelay: true }, (inner) => {
      const outer = connect({ host, port, noDelay: true })
      this.forward(inner, outer, [inner.remoteAddress, sourceOf(at)])
      this.forward(outer, inner, [inner.remoteAddress, sourceOf(at)])
    })
    this.servers.push(server)
    await once(server.listen(0, host), 'listening')
    return `${host}:${(server.address() as AddressInfo).port}`
  }

  /** Parts these replicas from the others for a while. */
  async part(some: readonly number[], during: () => Promise<unknown>): Promise<void> {
    this.apart = new Set(some.map(sourceOf))
    this.review()
    await during().finally(() => {
      this.apart.clear()
      this.review()
    })
  }

  close(): void {
    for (const server of this.servers) server.close()
    for (const socket of this.links.keys()) socket.destroy()
  }

  private forward(from: Socket, to: Socket, ends: readonly [string | undefined, string]): void {
    this.links.set(from, ends)
    from.on('data', (bytes) => to.write(bytes))
    from.on('error', () => undefined)
    from.on('close', () => {
      this.links.delete(from)
      to.end()
    })
    this.review()
  }

  private review(): void {
    for (const [socket, [one, other]] of this.links) {
      if (this.apart.has(one) === this.apart.has(other)) socket.resume()
      else socket.pause()
    }
  }
}
