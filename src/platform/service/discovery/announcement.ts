/**
 * Converts service instances to and from DNS-SD records (RFC 6763) for mDNS discovery. All services use the type
 * `_nitrostate._tcp`, and the TXT record names the actual service. All records of an instance must be in one packet.
 */
import { isIP } from 'node:net'
import { formatAddress, isLoopback, parseAddress } from '../../../../net/index.ts'
import type { Instance } from './discovery.ts'
import { isSameName } from './dns-message.ts'
import type { DnsMessage, DnsName, DnsRecord } from './dns-message.ts'

const domain = 'local'
/** The type of all instances. */
export const serviceType: DnsName = ['_nitrostate', '_tcp', domain]
/** How long an announcement stays valid unless it is repeated. */
const ttlSeconds = 60
/** Tells browsers that list all types of services about ours (RFC 6763, section 9). */
export const typeRecord: DnsRecord = {
  name: ['_services', '_dns-sd', '_udp', domain],
  ttlSeconds,
  type: 'PTR',
  target: serviceType,
}

/** A received announcement or goodbye. */
export interface Announcement {
  /** Names the entry. */
  readonly label: string
  /** Undefined for a goodbye. */
  readonly instance: Instance | undefined
  readonly ttlMs: number
}

/** Returns the records of an instance. */
export function announcementOf(instance: Instance, namespace: string, label: string): readonly DnsRecord[] {
  const { id, service, user, version, metadata } = instance
  const { host, port } = parseAddress(instance.address)
  const name = [label, ...serviceType]
  const family = isIP(host)
  const target = family === 0 ? host.split('.').filter((part) => part !== '') : [label, domain]
  const texts = [`ns=${namespace}`, `service=${service}`, `id=${id}`, `version=${version}`]
  if (user !== undefined) texts.push(`user=${user}`)
  for (const [key, value] of Object.entries(metadata)) texts.push(`m.${key}=${value}`)
  const unique = { ttlSeconds, isUnique: true }
  const records: DnsRecord[] = [
    { name: serviceType, ttlSeconds, type: 'PTR', target: name },
    { name, ...unique, type: 'SRV', priority: 0, weight: 0, port, target },
    { name, ...unique, type: 'TXT', texts },
  ]
  if (family !== 0) records.push({ name: target, ...unique, type: family === 4 ? 'A' : 'AAAA', address: host })
  return records
}

/** Records by their names, so that a packet with many of them is read in one go. */
type ByName = ReadonlyMap<string, readonly DnsRecord[]>

function keyOf(name: DnsName): string {
  return name.join('\0').toLowerCase()
}

/** Returns the announcements for a namespace in a packet, skipping incomplete ones. */
export function announcementsIn(
  { records }: DnsMessage,
  namespace: string,
  isOwn: () => boolean,
): readonly Announcement[] {
  const byName = new Map<string, DnsRecord[]>()
  for (const record of records) {
    const key = keyOf(record.name)
    const others = byName.get(key)
    if (others === undefined) byName.set(key, [record])
    else others.push(record)
  }
  const announcements: Announcement[] = []
  for (const record of byName.get(keyOf(serviceType)) ?? []) {
    if (record.type !== 'PTR') continue
    const label = record.target.slice(0, -serviceType.length).join('.')
    const type = record.target.slice(-serviceType.length)
    if (label === '' || !isSameName(type, serviceType)) continue
    const ttlMs = record.ttlSeconds * 1_000
    const instance = ttlMs === 0 ? undefined : instanceIn(byName, record.target, namespace, isOwn)
    if (ttlMs === 0 || instance !== undefined) announcements.push({ label: label.toLowerCase(), instance, ttlMs })
  }
  return announcements
}

function instanceIn(byName: ByName, name: DnsName, namespace: string, isOwn: () => boolean): Instance | undefined {
  const records = byName.get(keyOf(name)) ?? []
  const place = records.find(({ type }) => type === 'SRV')
  const about = records.find(({ type }) => type === 'TXT')
  if (place?.type !== 'SRV' || about?.type !== 'TXT') return undefined
  const texts = new Map(about.texts.map(split))
  const [service = '', id = ''] = [texts.get('service'), texts.get('id')]
  if (texts.get('ns') !== namespace || service === '' || id === '') return undefined
  const host = hostOf(byName, place.target)
  // The loopback address of another machine is not that of this one.
  if (host === undefined || (isLoopback(host) && !isOwn())) return undefined
  const metadata = Object.create(null) as Record<string, string>
  for (const [key, value] of texts) if (key.startsWith('m.')) metadata[key.slice(2)] = value
  const address = formatAddress(host, place.port)
  return { id, service, address, user: texts.get('user'), version: texts.get('version') ?? '', metadata }
}

function split(text: string): [string, string] {
  const at = text.indexOf('=')
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)]
}

/** The address of a host, if the packet has it, or its name. */
function hostOf(byName: ByName, target: DnsName): string | undefined {
  for (const record of byName.get(keyOf(target)) ?? []) {
    if (record.type === 'A' || record.type === 'AAAA') return record.address
  }
  const name = target.join('.')
  return /^[a-z0-9._-]+$/i.test(name) ? name : undefined
}
