/** Validates the options of `mdns` discovery. With a wrong value, apps would silently fail to find each other. */
import { isIPv4 } from 'node:net'
import { OptionRules, checkObject } from '../../../../base/index.ts'
import { wrongOption } from '../../../messages/codec.ts'
import { isInterface } from './multicast.ts'
import type { OpenMulticast, SubnetOptions } from './multicast.ts'

/** Options of {@link mdns}. */
export interface MdnsOptions extends SubnetOptions {
  /** A socket in place of the system's, for tests. */
  readonly socket?: OpenMulticast | undefined
}

const mdnsRules = new OptionRules<MdnsOptions>(
  { interface: 'any', broadcast: 'any', port: 'any', socket: 'any' },
  { strict: true },
)

/** Throws `InvalidArgument`, which names the option. */
export function checkMdnsOptions(options: MdnsOptions): void {
  checkObject(options, 'what mdns is given', "{ broadcast: '192.168.1.255' }")
  mdnsRules.check(options, 'mdns')
  const { interface: ownAddress, broadcast, port } = options
  if (ownAddress !== undefined && !isAddress(ownAddress)) {
    throw wrongOption('interface', ownAddress, 'an IPv4 address of this machine')
  }
  if (broadcast !== undefined && !isBroadcast(broadcast)) {
    throw wrongOption('broadcast', broadcast, 'the broadcast address of a subnet, such as 192.168.1.255')
  }
  if (broadcast !== undefined && ownAddress !== undefined) {
    throw wrongOption('interface', ownAddress, 'omitted when broadcast is set, which selects the network')
  }
  if (port !== undefined && !(Number.isInteger(port) && port >= 1 && port <= 65_535)) {
    throw wrongOption('port', port, 'a whole number from 1 to 65535')
  }
}

function isAddress(value: unknown): value is string {
  return typeof value === 'string' && isIPv4(value)
}

/** An exact check would need the subnet mask. This one rules out multicast addresses and this machine's own. */
function isBroadcast(value: unknown): boolean {
  if (!isAddress(value)) return false
  const first = Number.parseInt(value, 10)
  return value === '255.255.255.255' || (first > 0 && first < 224 && !isInterface(value))
}
