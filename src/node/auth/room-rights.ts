/**
 * Decides whether a client may receive or send a document's presence and uncommitted edits (its room). Uses this
 * member's copy of the permissions on the document's key.
 */
import { isNitroError } from '../../../base/index.ts'
import { anonymous, knownCaller } from '../../../execution/index.ts'
import type { Caller, Machine } from '../../../execution/index.ts'
import type { Rights } from '../../../net/gossip/rooms.ts'
import type { ConnectionLogin } from './login.ts'
import type { SharedLogins } from './shared-logins.ts'

type Gate = Machine['gate']

/** The size of the cache of one permitted reader per room. Each entry counts as the room's name plus `readerBytes`. */
const readersBytesMax = 4 << 20
const readerBytes = 128

export function ownRights(gate: () => Gate | undefined, caller: () => Caller, isReadOnly: boolean): Rights {
  return {
    user: () => knownCaller(caller()).name,
    may: (mode, room) => !(isReadOnly && mode === 'write') && may(gate(), caller, mode, room),
  }
}

/** A login that has expired stays in its rooms, but enters no more and passes no changes on. */
export function loginRights(gate: () => Gate | undefined, login: ConnectionLogin): Rights {
  const caller = (): Caller => (login.ended === undefined ? login.current : anonymous)
  return {
    ...ownRights(gate, caller, login.passed?.isReadOnly === true),
    hasExpired: () => login.invalid !== undefined,
  }
}

/**
 * A shared connection may be in a room while any of its users may read it. It cannot relay changes, and its seats have
 * no user.
 */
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
      // Filter first: the gate denies by throwing, which is too slow for thousands of users.
      const access = gate.auth.accessOf(user)
      if (access === undefined || !(access.root || access.read.covers(room, end)) || !isReader(user)) continue
      remember(room, user)
      return true
    }
    return false
  }
  return {
    user: () => '',
    may: (mode, room) => mode === 'read' && !room.startsWith('\0') && mayRead(room),
    shares: () => Math.max(1, logins.users.size),
  }
}

function may(gate: Gate | undefined, caller: () => Caller, mode: 'read' | 'write', room: string): boolean {
  try {
    if (gate?.auth.enabled === true) gate.key(knownCaller(caller()), mode, room)
    return gate !== undefined
  } catch (error) {
    if (isNitroError(error)) return false
    throw error
  }
}
