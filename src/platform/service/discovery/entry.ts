/**
 * The key and value format of the service registry.
 *
 * The key is `\0n` NAMESPACE `/services/` SERVICE `/` INSTANCE. The value is the format version, 1, followed by fields,
 * each a number and a blob. Unknown fields are skipped, so later releases can add some. A new version is needed only
 * for entries that older releases must not read.
 */
import { ByteReader, ByteWriter, NitroError, utf8 } from '../../../../base/index.ts'
import type { Instance } from './discovery.ts'

const formatVersion = 1
const fields = { address: 1, user: 2, version: 3, metadata: 4, drainMs: 5, hasChannel: 6 } as const

/** The key prefix of all services in a namespace. */
export function servicesPrefix(namespace: string): string {
  return `\0n${namespace}/services/`
}

/** The key prefix of one service's instances. */
export function servicePrefix(namespace: string, service: string): string {
  return `${servicesPrefix(namespace)}${service}/`
}

/** The service and the instance that a key names; undefined for other keys. */
export function parseEntryKey(
  prefix: string,
  key: string,
): { readonly service: string; readonly id: string } | undefined {
  const [service = '', id = '', ...more] = key.slice(prefix.length).split('/')
  return service === '' || id === '' || more.length > 0 ? undefined : { service, id }
}

/** The value of an instance's entry. `drainMs` is for the runner that has started the app. */
export function encodeEntry(instance: Instance, drainMs?: number): Uint8Array {
  const { address, user, version, metadata, hasChannel } = instance
  const writer = new ByteWriter()
  writer.u8(formatVersion)
  const add = (field: number, value: Uint8Array): void => {
    writer.uint(field)
    writer.blob(value)
  }
  add(fields.address, utf8(address))
  if (user !== undefined) add(fields.user, utf8(user))
  add(fields.version, utf8(version))
  for (const [name, value] of Object.entries(metadata)) {
    const pair = new ByteWriter()
    pair.string(name)
    pair.string(value)
    add(fields.metadata, pair.view())
  }
  if (drainMs !== undefined) add(fields.drainMs, utf8(String(Math.ceil(drainMs))))
  if (hasChannel === true) add(fields.hasChannel, new Uint8Array())
  return writer.take()
}

/** Throws `MalformedFrame`, or `UnsupportedFormat` for a later version. */
export function decodeEntry(place: Pick<Instance, 'service' | 'id'>, value: Uint8Array): Instance {
  const reader = new ByteReader(value)
  const version = reader.u8()
  if (version !== formatVersion) {
    throw new NitroError('UnsupportedFormat', `the entry has version ${version}; this release reads ${formatVersion}`)
  }
  const texts = new Map<number, string>()
  // Without a prototype, a name such as __proto__ is a name like any other.
  const metadata = Object.create(null) as Record<string, string>
  let marks: Pick<Instance, 'hasChannel'> = {}
  while (reader.remaining > 0) {
    const field = reader.uint()
    const start = reader.at
    const bytes = reader.blob()
    if (field === fields.metadata) {
      const pair = new ByteReader(bytes)
      metadata[pair.string()] = pair.string()
      pair.finish()
    } else if (field === fields.hasChannel) marks = { hasChannel: true }
    else if (field <= fields.version) texts.set(field, new ByteReader(value, start, reader.at).string())
  }
  const address = texts.get(fields.address)
  if (address === undefined || address === '') throw new NitroError('MalformedFrame', 'the entry has no address')
  return {
    ...place,
    address,
    user: texts.get(fields.user),
    version: texts.get(fields.version) ?? '',
    metadata,
    ...marks,
  }
}

/** The `drainMs` of an entry that {@link decodeEntry} accepts; 0 if it has none. */
export function drainMsOfEntry(value: Uint8Array): number {
  const reader = new ByteReader(value)
  reader.u8()
  while (reader.remaining > 0) {
    if (reader.uint() === fields.drainMs) return Number(/^\d{1,15}$/.exec(reader.string())?.[0] ?? 0)
    reader.blob()
  }
  return 0
}
