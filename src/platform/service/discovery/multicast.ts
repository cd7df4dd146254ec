/** The socket of multicast DNS: UDP at port 5353 of the group 224.0.0.251 (RFC 6762), or of a broadcast address. */
import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { networkInterfaces, platform } from 'node:os'
import { asNitroError } from '../../../../base/index.ts'
import { isLoopback } from '../../../../net/index.ts'

const group = '224.0.0.251'
const defaultPort = 5353
/** The IP TTL that RFC 6762 asks for. Routed packets arrive with less, but Node does not expose the received value. */
const hops = 255
/** The largest packet that is sent in a subnet (RFC 6762, section 17). */
export const packetBytesMax = 9_000

/** A socket that reaches all hosts in the subnet. */
export interface MulticastSocket {
  /** Sends a packet, best effort. With `isLocal`, multicast reaches only this machine; a broadcast cannot be confined. */
  send(packet: Uint8Array, isLocal?: boolean): void
  /** Packets that were sent before still go out. It may return a promise for that. */
  close(): unknown
}

/** Receives a packet. `isOwn` returns whether it came from this machine. */
export type PacketHandler = (packet: Uint8Array, isOwn: () => boolean) => void

export type OpenMulticast = (take: PacketHandler) => Promise<MulticastSocket>

/** The network options of mDNS discovery. */
export interface SubnetOptions {
  /** The address of the network interface to use for multicast. Default: the one that the system chooses. */
  readonly interface?: string | undefined
  /**
   * The broadcast address of the subnet, such as `192.168.1.255`, for networks that carry no multicast: packets go there and not to the
   * multicast group. On Linux, `127.255.255.255` is for apps on one machine.
   */
  readonly broadcast?: string | undefined
  /** The UDP port, the same one for all apps of the subnet. Default: 5353. */
  readonly port?: number | undefined
}

/** Opens sockets that reach everybody in the subnet. */
export function systemMulticast(options: SubnetOptions): OpenMulticast {
  const { broadcast, port = defaultPort } = options
  return (take) =>
    new Promise((resolve, reject) => {
      const socket = createSocket({ type: 'udp4', reuseAddr: true })
      socket.once('error', (error) => reject(asNitroError(error)))
      socket.on('message', (packet, from) => {
        // Peers send from this port too. A query from another port expects a unicast response, which is not supported.
        if (from.port === port) take(packet, () => isLoopback(from.address) || isInterface(from.address))
      })
      // Workers of node:cluster would otherwise share one socket, and each packet would reach only one of them.
      socket.bind({ port, address: bindAddress(broadcast), exclusive: true }, () => {
        try {
          if (broadcast === undefined) join(socket, options.interface)
          else socket.setBroadcast(true)
        } catch (error) {
          socket.close()
          return reject(asNitroError(error))
        }
        // Ignore network errors. Known instances stay listed, and the next packet may get through.
        socket.on('error', () => undefined)
        resolve(new SystemSocket(socket, port, broadcast ?? group))
      })
    })
}

class SystemSocket implements MulticastSocket {
  private readonly socket: Socket
  private readonly port: number
  private readonly destination: string
  /**
   * Node hands a packet to the system a moment after `send`. Until then the socket must keep its TTL and stay open, so
   * each operation waits for the one before it.
   */
  private last: Promise<unknown> = Promise.resolve()

  constructor(socket: Socket, port: number, destination: string) {
    this.socket = socket
    this.port = port
    this.destination = destination
  }

  send(packet: Uint8Array, isLocal = false): void {
    const { socket, port, destination } = this
    this.enqueue(() => {
      if (destination === group) socket.setMulticastTTL(isLocal ? 0 : hops)
      return new Promise((resolve) => socket.send(packet, port, destination, resolve))
    })
  }

  close(): Promise<unknown> {
    this.enqueue(() => this.socket.close())
    return this.last
  }

  private enqueue(operation: () => unknown): void {
    this.last = this.last.then(operation).catch(() => undefined)
  }
}

/**
 * On Linux, binding to the broadcast address filters out packets from other networks. Other systems would also send
 * from that address, so they bind to all addresses.
 */
function bindAddress(broadcast: string | undefined): string | undefined {
  return platform() === 'linux' ? broadcast : undefined
}

function join(socket: Socket, ownAddress: string | undefined): void {
  socket.addMembership(group, ownAddress)
  if (ownAddress !== undefined) socket.setMulticastInterface(ownAddress)
}

/** Whether this machine has the address. */
export function isInterface(address: string): boolean {
  return Object.values(networkInterfaces()).some((all) => all?.some((one) => one.address === address))
}
