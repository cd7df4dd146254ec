/** Decodes the MessagePack of service calls, events and records, with the extensions for JavaScript's own types. */
import { hex, readMsgpack } from '../../../base/index.ts'
import type { MsgpackExtension, MsgpackRules } from '../../../base/index.ts'
import { newDate } from './dates.ts'
import { depthMax, malformed } from './errors.ts'
import { extension } from './msgpack-types.ts'

type Refusal = (reason: string) => Error

const rules: MsgpackRules = {
  depthMax,
  isLossless: true,
  copiesBytes: true,
  extensions: new Map<number, MsgpackExtension>([
    [extension.undefined, { ofBytes: () => undefined }],
    [extension.bigint, { ofBytes: bigintOf }],
    [extension.time, { ofBytes: dateOf }],
    [extension.set, { ofItems: (items) => new Set(items) }],
    [extension.map, { ofItems: mapOf }],
  ]),
  refusal: (reason, offset) => malformed(`invalid MessagePack at byte ${offset}: ${reason}`, offset),
}

/** Decodes one value, which shares no memory with `bytes`. Throws `InvalidArgument`. */
export function decodeMsgpack(bytes: Uint8Array): unknown {
  return readMsgpack(bytes, rules)
}

function mapOf(items: readonly unknown[], refusal: Refusal): Map<unknown, unknown> {
  if (items.length % 2 !== 0) throw refusal('a Map is damaged')
  const map = new Map<unknown, unknown>()
  for (let i = 0; i < items.length; i += 2) map.set(items[i], items[i + 1])
  return map
}

function bigintOf(bytes: Uint8Array, refusal: Refusal): bigint {
  if (bytes.length === 0) throw refusal('a bigint is empty')
  return BigInt.asIntN(8 * bytes.length, BigInt(`0x${hex(bytes)}`))
}

/** Reads the three timestamp formats of the specification, of 32, 64 and 96 bits. */
function dateOf(bytes: Uint8Array, refusal: Refusal): Date {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  if (bytes.length === 4) return newDate(1000 * view.getUint32(0))
  if (bytes.length === 8) {
    const high = view.getUint32(0)
    return newDate(1000 * ((high & 3) * 2 ** 32 + view.getUint32(4)) + Math.floor((high >>> 2) / 1e6))
  }
  if (bytes.length !== 12) throw refusal('a time is damaged')
  return newDate(1000 * Number(view.getBigInt64(4)) + Math.floor(view.getUint32(0) / 1e6))
}
