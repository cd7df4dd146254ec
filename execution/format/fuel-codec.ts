/**
 * The operator's order that sets the fuel of a BFT cluster's members, and the report of what they have left. It is no
 * ordinary setting, because a Byzantine member can act as root.
 *
 *   order   text `nitrostate fuel 1`, 32 bytes of the cluster's id, uint number, u8 has a rate, [uint rate],
 *           then the signature of the preceding bytes
 */
import { ByteReader, ByteWriter, Fields, NitroError, concatBytes, decodeValue } from '../../base/index.ts'

const domain = 'nitrostate fuel 1'
const rateRange = { least: 1_000_000, most: 1_000_000_000_000 } as const

/** The fuel of the members of a BFT cluster. A unit stands for about a nanosecond of work. */
export type FuelReport = {
  /** What each member gets in a second, and can save up; 0 for no limit. */
  readonly rate: number
  /** False in an upgraded cluster until the operator sets a rate: only deployed programs cost fuel there. */
  readonly limitsAll: boolean
  /** How often the operator has set the rate. */
  readonly orders: number
  readonly members: readonly { readonly name: string; readonly left: number }[]
}

export interface FuelOrder {
  readonly clusterId: Uint8Array
  /** One more than the orders that the cluster has applied, so that none can be replayed. */
  readonly number: number
  /** 0 for no limit, null for the default. */
  readonly rate: number | null
}

/** Encodes an order. `sign` signs with the operator's key. Throws `InvalidArgument`. */
export function signFuelOrder(
  { clusterId, number, rate }: FuelOrder,
  sign: (text: Uint8Array) => Uint8Array,
): Uint8Array {
  const writer = new ByteWriter(128)
  writer.string(domain)
  writer.raw(clusterId)
  writer.uint(number)
  writer.u8(rate === null ? 0 : 1)
  if (rate !== null) writer.uint(checkedRate(rate))
  const text = writer.take()
  return concatBytes([text, sign(text)])
}

/** Decodes an order without verifying it. Throws `MalformedFrame`, `InvalidArgument`. */
export function readFuelOrder(signed: Uint8Array): FuelOrder & Readonly<Record<'text' | 'signature', Uint8Array>> {
  const reader = new ByteReader(signed)
  if (reader.string() !== domain) throw new NitroError('MalformedFrame', 'this is no order about fuel')
  const order = {
    clusterId: reader.raw(32),
    number: reader.uint(),
    rate: reader.u8() === 0 ? null : checkedRate(reader.uint()),
    text: signed.subarray(0, reader.at),
    signature: reader.raw(64),
  }
  reader.finish()
  return order
}

/** Returns a rate that an order may have. Throws `InvalidArgument`. */
export function checkedRate(rate: number): number {
  const { least, most } = rateRange
  if (rate === 0 || (Number.isInteger(rate) && rate >= least && rate <= most)) return rate
  throw new NitroError(
    'InvalidArgument',
    `the rate of fuel must be a whole number from ${least} to ${most}, or 0 for no limit`,
  )
}

/** Throws `MalformedFrame`. */
export function decodeFuelReport(payload: Uint8Array): FuelReport {
  const fields = new Fields(decodeValue(payload), 'the fuel')
  return {
    rate: fields.count('rate'),
    limitsAll: fields.isTrue('limitsAll'),
    orders: fields.count('orders'),
    members: fields.list('members', (one) => {
      const member = new Fields(one, 'a member')
      return { name: member.text('name'), left: member.count('left') }
    }),
  }
}
