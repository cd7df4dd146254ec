/**
 * How much the state can grow before a lack of disk or memory refuses writes. Bounded caches ask for it with an argument to the query
 * `usage`. It is no part of the state, so the member answers in place of its machine.
 */
import { Fields, decodeValue, encodeValue } from '../../base/index.ts'

/** One resource, in bytes. The three parts together are the room that the state has. */
export type Headroom = { readonly live: number; readonly history: number; readonly spare: number }

export type Headrooms = { readonly disk: Headroom; readonly memory: Headroom }

/** Stands for a resource without a known limit, since the format has no infinity. */
export const spareMax: number = Number.MAX_SAFE_INTEGER

export const headroomQuestion: Uint8Array = Uint8Array.of(1)

export function encodeHeadrooms(headrooms: Headrooms): Uint8Array {
  return encodeValue(headrooms)
}

/** Throws `MalformedFrame`. */
export function decodeHeadrooms(payload: Uint8Array): Headrooms {
  const fields = new Fields(decodeValue(payload), 'the headroom')
  const read = (one: Fields): Headroom => ({
    live: one.count('live'),
    history: one.count('history'),
    spare: one.count('spare'),
  })
  return { disk: read(fields.within('disk')), memory: read(fields.within('memory')) }
}
