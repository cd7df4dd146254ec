/**
 * Simulates the loopback interface that the apps of a virtual cluster share. Each app is a separate host of the
 * simulated network, so faults can partition it from the others. But it listens on a port of 127.0.0.1, where apps talk
 * to each other without certificates, as on a developer's machine.
 */
import { NitroError } from '../../../base/index.ts'
import { formatAddress, isLoopback, parseAddress } from '../../../net/index.ts'
import type { Transport } from '../../../net/index.ts'

interface Holder {
  readonly host: string
  isOpen: boolean
}

export class Loopback {
  /** By port: the process that has it, or had it last. */
  private readonly holders = new Map<number, Holder>()

  /** The transport of one process, over its transport in the memory network. */
  transport(host: string, network: Transport): Transport {
    return {
      listen: async (address, accept) => {
        const asked = parseAddress(address)
        this.checkFree(asked.port, host, address)
        const listener = await network.listen(formatAddress(host, asked.port), accept)
        const { port } = parseAddress(listener.address)
        const holder: Holder = { host, isOpen: true }
        this.holders.set(port, holder)
        return {
          address: formatAddress(asked.host, port),
          close: () => {
            holder.isOpen = false
            return listener.close()
          },
        }
      },
      dial: (address, options) => {
        const asked = parseAddress(address)
        const target = isLoopback(asked.host) ? (this.holders.get(asked.port)?.host ?? host) : asked.host
        return network.dial(formatAddress(target, asked.port), options)
      },
      encrypted: (by) => this.transport(host, network.encrypted?.(by) ?? network),
    }
  }

  private checkFree(port: number, host: string, address: string): void {
    const holder = this.holders.get(port)
    if (holder?.isOpen !== true || holder.host === host) return
    throw new NitroError('AddressInUse', `${address} is already in use by ${holder.host}`, { details: { address } })
  }

  /** The process has ended, and its ports are free. */
  left(host: string): void {
    for (const holder of this.holders.values()) if (holder.host === host) holder.isOpen = false
  }
}
