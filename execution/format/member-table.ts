/** Reads what the machine must know of the member table, which `src/proofs/member-table.ts` encodes. */
import { ByteReader } from '../../base/index.ts'

const keyedFormat = 2

/** The members by their ids, which are never reused. */
export interface MemberIds {
  readonly members: readonly { readonly id: number }[]
  readonly nextId: number
}

/** Reads `Machine.configuration`. Throws `MalformedFrame`. */
export function readMemberIds(configuration: Uint8Array): MemberIds {
  const reader = new ByteReader(configuration)
  const hasKeys = reader.u8() === keyedFormat
  reader.pass(32) // cluster id
  const members: { id: number }[] = []
  for (let left = reader.uint(); left > 0; left--) {
    members.push({ id: reader.uint() })
    reader.string() // name
    reader.pass(16) // incarnation
    reader.string() // address
    reader.u8() // role
    if (hasKeys) reader.blob()
  }
  return { members, nextId: reader.uint() }
}

/** The cluster id in `Machine.configuration`, as a copy. */
export function readClusterId(configuration: Uint8Array): Uint8Array {
  return configuration.slice(1, 33)
}

/** How often a member has joined or left. This identifies the members of an epoch, whose own number is not in the state. */
export function membersVersionOf({ members, nextId }: MemberIds): number {
  const joined = nextId - 1
  const left = joined - members.length
  return joined + left
}
