/**
 * IP addresses and ranges as 128-bit numbers. IPv4 has its mapped form (RFC 4291, section 2.5.5.2), so that all
 * spellings of an address are equal. ipaddr.js is slower, and refuses zones such as `%br-1a2b`, which sockets report.
 */
import { isIPv4, isIPv6 } from 'node:net'

export interface AddressRange {
  readonly address: bigint
  /** The number of low bits in which the addresses of the range differ. */
  readonly hostBits: bigint
}

const mappedPrefix = 0xffffn

/** Reads an address, also with the port or the brackets that some proxies add. Returns undefined if it is none. */
export function readAddress(text: string): bigint | undefined {
  const [, inBrackets, beforePort] = /^\[(.+)\](?::\d+)?$|^([\d.]+):\d+$/.exec(text) ?? []
  return readBareAddress(inBrackets ?? beforePort ?? text)
}

function readBareAddress(text: string): bigint | undefined {
  if (isIPv4(text)) return (mappedPrefix << 32n) | BigInt(numberOfIPv4(text))
  if (!isIPv6(text)) return undefined
  const [head = '', tail = ''] = text.replace(/%.*/, '').split('::').map(hexDigitsOf)
  return BigInt(`0x${head.padEnd(32 - tail.length, '0')}${tail}`)
}

function numberOfIPv4(text: string): number {
  return text.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0)
}

function hexDigitsOf(groups: string): string {
  const digitsOf = (group: string): string =>
    group.includes('.') ? numberOfIPv4(group).toString(16).padStart(8, '0') : group.padStart(4, '0')
  return groups === '' ? '' : groups.split(':').map(digitsOf).join('')
}

/** Reads an address or a range in CIDR notation. Returns undefined if it is neither. */
export function readRange(text: string): AddressRange | undefined {
  const [, host = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  const address = readBareAddress(host)
  const hostBits = length === undefined ? 0 : (isIPv4(host) ? 32 : 128) - Number(length)
  return address === undefined || hostBits < 0 ? undefined : { address, hostBits: BigInt(hostBits) }
}

export function isInRanges(address: bigint, ranges: readonly AddressRange[]): boolean {
  return ranges.some((range) => (range.address ^ address) >> range.hostBits === 0n)
}

/** Names the caller at an address: by the address itself for IPv4, and by its network for IPv6. */
export function callerName(address: bigint, ipv6Prefix: number): string {
  if (address >> 32n === mappedPrefix) {
    const number = Number(BigInt.asUintN(32, address))
    return [24, 16, 8, 0].map((shift) => (number >>> shift) & 0xff).join('.')
  }
  const hostBits = BigInt(128 - ipv6Prefix)
  const digits = ((address >> hostBits) << hostBits).toString(16).padStart(32, '0')
  return [digits.match(/.{4}/g)?.join(':'), ipv6Prefix].join('/')
}

/**
 * Finds the caller behind a trusted proxy. Each proxy appends its peer to `X-Forwarded-For`, so the search goes from the
 * right to the first address that is no proxy. The entries before that one are the caller's own claims.
 */
export function addressBehind(proxy: bigint, forwardedFor: string, proxies: readonly AddressRange[]): bigint {
  let address = proxy
  for (const entry of forwardedFor.split(',').reverse()) {
    const next = readAddress(entry.trim())
    if (next === undefined) break
    address = next
    if (!isInRanges(address, proxies)) break
  }
  return address
}
