/** Decides whether two values of `discover` describe one environment. ADR 0077 has the rule. */
import type { Fields } from '../../../base/index.ts'

/** A replica's `discover`, and where it leads. Settings are given as digests. */
export interface Reach {
  readonly setting: string
  /** For each of its addresses, the setting of the replica there if that is another. An address beyond doubt counts twice. */
  readonly found: readonly string[]
}

/** One address may be an outdated record of DNS, which has passed to another environment. */
const addressesMin = 2

export function overlaps(one: Reach, other: Reach): boolean {
  return one.setting === other.setting || leadingTo(one, other) + leadingTo(other, one) >= addressesMin
}

function leadingTo(from: Reach, to: Reach): number {
  return from.found.filter((setting) => setting === to.setting || to.found.includes(setting)).length
}

/** Throws `MalformedFrame`. */
export function decodeReach(fields: Fields): Reach {
  return { setting: fields.text('setting'), found: fields.texts('found') }
}
