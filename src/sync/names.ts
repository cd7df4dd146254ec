/**
 * Validates the names and numbers passed to `sync`, and converts names to and from the state machine's resource
 * identifiers.
 */
import { NitroError, isBytes, keyUtf8, utf8 } from '../../base/index.ts'
import { defaultLimits, syncKinds } from '../../execution/codec.ts'
import type { SyncHolding, SyncResource } from '../../execution/codec.ts'
import type { BytesLike, Party, SyncKind } from '../api/index.ts'

/** Encodes text, or copies bytes, because the caller may reuse them before they are sent. Throws `InvalidArgument`. */
export function bytesOf(input: BytesLike, what: string): Uint8Array {
  if (typeof input === 'string') return utf8(input)
  if (isBytes(input)) return new Uint8Array(input)
  throw new NitroError('InvalidArgument', `${what} must be a string or a Uint8Array, not ${typeof input}`)
}

/** The bytes of a name. Throws `KeyTooLarge`, `InvalidArgument`. */
export function nameBytes(input: BytesLike, what = 'the name'): Uint8Array {
  const bytes = typeof input === 'string' ? keyUtf8(input, what) : bytesOf(input, what)
  const limit = defaultLimits.syncNameBytes
  if (bytes.length >= 1 && bytes.length <= limit) return bytes
  const message = `${what} has ${bytes.length} bytes; it must have 1 to ${limit}`
  throw new NitroError('KeyTooLarge', message, { details: { bytes: bytes.length, limit } })
}

/** The resource of a kind and a name. Throws `KeyTooLarge`, `InvalidArgument`. */
export function resourceFor(kind: SyncKind, name: BytesLike, namespace: BytesLike | undefined): SyncResource {
  return { kind: syncKinds[kind], namespace: namespaceBytes(namespace), name: nameBytes(name) }
}

/** The bytes of a namespace, which may be empty. Throws `KeyTooLarge`, `InvalidArgument`. */
export function namespaceBytes(namespace: BytesLike | undefined): Uint8Array {
  if (namespace === undefined || namespace === '') return new Uint8Array()
  if (isBytes(namespace) && namespace.length === 0) return new Uint8Array()
  return nameBytes(namespace, 'the namespace')
}

/** Size of the item's length, which is at the end of a name of {@link groupResource}. */
const itemLengthBytes = 2

/**
 * The resource of one item of a group; an empty item stands for the members of the group. Its name is the group's name, the item, and
 * the item's length as u16. So all resources of a group are found by a prefix. Throws `KeyTooLarge`, `InvalidArgument`.
 */
export function groupResource(group: BytesLike, item: string, namespace: BytesLike | undefined): SyncResource {
  const groupBytes = nameBytes(group, 'the group')
  const itemBytes = item === '' ? new Uint8Array() : nameBytes(item, 'an item')
  const name = new Uint8Array(groupBytes.length + itemBytes.length + itemLengthBytes)
  name.set(groupBytes)
  name.set(itemBytes, groupBytes.length)
  new DataView(name.buffer).setUint16(name.length - itemLengthBytes, itemBytes.length)
  return resourceFor('assign', name, namespace)
}

/** Splits a name of {@link groupResource} into group and item. The item is undefined for the members of the group. */
export function groupOf(name: Uint8Array): { readonly group: Uint8Array; readonly item: string | undefined } {
  const end = name.length - itemLengthBytes
  const length = end < 0 ? 0 : new DataView(name.buffer, name.byteOffset).getUint16(end)
  if (end < 1 || length >= end) return { group: name.slice(), item: undefined }
  const group = name.slice(0, end - length)
  return { group, item: length === 0 ? undefined : text(name.subarray(end - length, end)) }
}

/** The kind with this code; undefined for a kind of a newer version. */
export function kindOf(code: number): SyncKind | undefined {
  return (Object.keys(syncKinds) as SyncKind[]).find((kind) => syncKinds[kind] === code)
}

/** Checks a whole number of milliseconds, which may be undefined. Throws `InvalidArgument`. */
export function checkMs(
  value: number | undefined,
  what: string,
  least: number,
  most = Number.MAX_SAFE_INTEGER,
): number | undefined {
  if (value === undefined || (Number.isSafeInteger(value) && value >= least && value <= most)) return value
  const range = most === Number.MAX_SAFE_INTEGER ? `from ${least} on` : `from ${least} to ${most}`
  const shown = typeof value === 'string' ? `the text ${JSON.stringify(value)}` : String(value)
  throw new NitroError('InvalidArgument', `${what} is ${shown}; it must be whole milliseconds ${range}`)
}

/** Checks a whole number from 1 on. Throws `InvalidArgument`. */
export function checkCount(value: number, what: string): number {
  if (Number.isSafeInteger(value) && value >= 1 && value <= 0xffff_ffff) return value
  throw new NitroError('InvalidArgument', `${what} is ${value}; it must be a whole number from 1 on`)
}

/** A holder or waiter in the form that callers get. */
export function partyOf(holding: SyncHolding): Party {
  const { token, mode, lease, sinceMs } = holding
  return { token, mode, lease, sinceMs, label: text(holding.label), value: new Uint8Array(holding.value) }
}

const decoder = new TextDecoder()

/** Decodes bytes as text. Bytes that are not valid UTF-8 are replaced, not refused. */
export function text(bytes: Uint8Array): string {
  return decoder.decode(bytes)
}
