/** Converts IP addresses between text and bytes, for DNS records. */
import { isIPv4, isIPv6 } from 'node:net'
import { NitroError } from '../../../../base/index.ts'

/** The 4 or 16 bytes of an address. Throws `InvalidArgument`. */
export function ipBytes(address: string): Uint8Array {
  if (isIPv4(address)) return Uint8Array.from(address.split('.'), Number)
  // A zone, as in fe80::1%eth0, says nothing on other machines.
  const [plain = ''] = address.split('%')
  if (!isIPv6(plain)) throw new NitroError('InvalidArgument', `"${address}" is no IP address`)
  const [head = [], tail = []] = plain.split('::').map(groupsOf)
  const gap = Array.from({ length: 8 - head.length - tail.length }, () => 0)
  return Uint8Array.from([...head, ...gap, ...tail].flatMap((group) => [group >>> 8, group & 0xff]))
}

function groupsOf(part: string): readonly number[] {
  if (part === '') return []
  return part.split(':').flatMap((group) => {
    if (!group.includes('.')) return [Number.parseInt(group, 16)]
    const [a = 0, b = 0, c = 0, d = 0] = group.split('.').map(Number)
    return [a * 0x100 + b, c * 0x100 + d]
  })
}

/** The text of 4 or 16 bytes. */
export function ipText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.')
  const groups: string[] = []
  for (let i = 0; i < bytes.length; i += 2) {
    groups.push((((bytes[i] as number) << 8) | (bytes[i + 1] as number)).toString(16))
  }
  // URLs have the short form of RFC 5952.
  return new URL(`http://[${groups.join(':')}]`).hostname.slice(1, -1)
}
