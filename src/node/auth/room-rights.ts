/** What a guest may do in the rooms of documents, by the permissions that this member knows. */
import { isNitroError } from '../../../base/index.ts'
import { knownCaller } from '../../../execution/index.ts'
import type { Caller, Machine } from '../../../execution/index.ts'
import type { Rights } from '../../../net/gossip/rooms.ts'
import type { SharedLogins } from './shared-logins.ts'

type Gate = Machine['gate']

/** For remembering who may read which room; each counts by its name and this much more. */
const readersBytesMax = 4 << 20
const readerBytes = 128

export function ownRights(gate: () => Gate | undefined, caller: () => Caller, isReadOnly: boolean): Rights {
  return {
    user: () => knownCaller(caller()).name,
    may: (wish, room) => !(isReadOnly && wish === 'write') && may(gate(), caller, wish, room),
  }
}

/** A shared connection is in a room while any of its users may read there. It shares no changes, and its seats are nobody's. */
export function sharedRights(gateNow: () => Gate | undefined, logins: SharedLogins): Rights {
  const readers = new Map<string, string>()
  let bytes = 0
  const remember = (room: string, user: string): void => {
    bytes += readerBytes + room.length
    if (bytes > readersBytesMax) {
      readers.clear()
      bytes = 0
    }
    readers.set(room, user)
  }
  const mayRead = (room: string): boolean => {
    const gate = gateNow()
    if (gate?.auth.enabled !== true) return gate !== undefined
    const isReader = (user: string): boolean => may(gate, () => logins.callerOf(user), 'read', room)
    const known = readers.get(room)
    if (known !== undefined && isReader(known)) return true
    const end = `${room}\0`
    for (const user of logins.users.keys()) {
      // The gate refuses by an error, which costs too much for thousands.
      const access = gate.auth.accessOf(user)
      if (access === undefined || !(access.root || access.read.covers(room, end)) || !isReader(user)) continue
      remember(room, user)
      return true
    }
    return false
  }
  return {
    user: () => '',
    may: (wish, room) => wish === 'read' && !room.startsWith('\0') && mayRead(room),
    shares: () => Math.max(1, logins.users.size),
  }
}

function may(gate: Gate | undefined, caller: () => Caller, wish: 'read' | 'write', room: string): boolean {
  try {
    if (gate?.auth.enabled === true) gate.key(knownCaller(caller()), wish, room)
    return gate !== undefined
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}
