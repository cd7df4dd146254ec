/**
 * Wire format of the messages between the members of a gossip mesh. A frame is a sequence of messages followed by a
 * 32-bit checksum.
 */
import { ByteReader, checksum32 } from '../../base/index.ts'
import { meshLimits, overheadBytes, roomPayloadBytesMax } from './limits.ts'
import { atMost, blob, list, oneOf, record, uint, unlessDamaged, boundedString } from './shapes.ts'
import type { Shape, ValueOfShape } from './shapes.ts'

/** The maximum number of broadcast origins that are tracked, including members that have left. */
export const originsMax: number = 4 * meshLimits.members

/**
 * Member records consist mostly of ids. They are decoded by hand, because calling a UTF-8 decoder takes longer than
 * reading an id.
 */
const id: Shape<string> = {
  write: (out, value) => out.latin1(value),
  read(from) {
    const codes: number[] = []
    for (let left = atMost(from.uint(), 16); left > 0; left--) codes.push(atMost(from.u8(), 0x7f))
    return String.fromCharCode(...codes)
  },
}
const protocol = boundedString(meshLimits.name + 16)
/** Large enough for a room message, including the room's name. */
const payload = blob(roomPayloadBytesMax + 16 * 1024)
/** The route from sender to receiver, including both. */
const path = list(id, meshLimits.members)

export const meshMessage = oneOf({
  /** A member's own record. A higher version replaces a lower one and clears any suspicion of it. */
  alive: {
    id,
    version: uint,
    address: boundedString(512),
    label: boundedString(meshLimits.name),
    protocols: list(protocol, meshLimits.protocols),
    links: list(id, meshLimits.links),
  },
  suspect: { id, version: uint, by: id },
  left: { id, version: uint },
  ping: { path, number: uint },
  /** Two members with the same digest have nothing to repair. */
  ack: { path, number: uint, digest: uint },
  /** Lists the sender's versions, and requests everything newer. */
  summary: {
    members: list(record({ id, version: uint, shown: uint }), meshLimits.members),
    origins: list(record({ id, next: uint }), originsMax),
  },
  /** A broadcast message. The sender no longer has this origin's messages with numbers below `floor`. */
  rumor: { origin: id, number: uint, floor: uint, ageMs: uint, topic: boundedString(meshLimits.name), payload },
  have: { origin: id, number: uint, floor: uint },
  want: { origin: id, number: uint },
  /**
   * A delta between two versions of a member's presence. With `from` 0 it is the full state. An empty value removes its
   * key.
   */
  shown: {
    id,
    from: uint,
    to: uint,
    entries: list(record({ key: boundedString(32), value: payload }), Math.ceil(meshLimits.shownBytes / overheadBytes)),
  },
  /** A room message addressed to one member. */
  letter: { path, payload },
  custom: { protocol, payload },
})

export type Message = ValueOfShape<typeof meshMessage>
export type MessageOf<Type extends Message['type']> = Extract<Message, { type: Type }>

/** Returns undefined for a malformed frame. */
export function readFrame(frame: Uint8Array): Message[] | undefined {
  const end = frame.length - 4
  if (end < 1 || new ByteReader(frame, end).u32() !== checksum32(frame, 0, end)) return undefined
  return unlessDamaged(() => {
    const from = new ByteReader(frame, 0, end)
    const messages: Message[] = []
    while (from.remaining > 0) messages.push(meshMessage.read(from))
    return messages
  })
}

/** Hashes a member id and a version. A digest is the XOR of these hashes. Version 0 contributes nothing. */
export function versionHash(member: string, version: number): number {
  if (version === 0) return 0
  let mark = version
  for (let at = 0; at < member.length; at++) mark = Math.imul(mark ^ (mark >>> 15) ^ member.charCodeAt(at), 0x2c1b_3c6d)
  return mark
}
