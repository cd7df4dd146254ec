/** What the members of a mesh say to each other. A frame is messages, one after the other, and their checksum of 32 bits. */
import { ByteReader, checksum32 } from '../../base/index.ts'
import { meshLimits, overheadBytes, toldBytesMax } from './limits.ts'
import { atMost, blob, list, oneOf, record, uint, unlessDamaged, words } from './shapes.ts'
import type { Shape, Shaped } from './shapes.ts'

/** The members whose messages are told apart, those that have gone included. */
export const originsMax: number = 4 * meshLimits.members

/** Cards are mostly ids, and a decoder of UTF-8 takes longer to call than an id takes to read. */
const id: Shape<string> = {
  write: (out, value) => out.latin1(value),
  read(from) {
    const codes: number[] = []
    for (let left = atMost(from.uint(), 16); left > 0; left--) codes.push(atMost(from.u8(), 0x7f))
    return String.fromCharCode(...codes)
  },
}
const protocol = words(meshLimits.name + 16)
/** A message of a room fits, with the room's name. */
const payload = blob(toldBytesMax + 16 * 1024)
/** From the sender to the receiver, with both. */
const path = list(id, meshLimits.members)

export const meshMessage = oneOf({
  /** What a member says of itself. A higher version replaces a lower one, and any suspicion of that. */
  alive: {
    id,
    version: uint,
    address: words(512),
    label: words(meshLimits.name),
    protocols: list(protocol, meshLimits.protocols),
    links: list(id, meshLimits.links),
  },
  suspect: { id, version: uint, by: id },
  left: { id, version: uint },
  ping: { path, number: uint },
  /** Two members with the same digest have nothing to repair. */
  ack: { path, number: uint, digest: uint },
  /** Asks for all that the sender lacks. */
  summary: {
    members: list(record({ id, version: uint, shown: uint }), meshLimits.members),
    origins: list(record({ id, next: uint }), originsMax),
  },
  /** The sender has nothing of this origin below `floor` any more. */
  rumor: { origin: id, number: uint, floor: uint, ageMs: uint, topic: words(meshLimits.name), payload },
  have: { origin: id, number: uint, floor: uint },
  want: { origin: id, number: uint },
  /** Leads from one version of what a member shows to another; from 0 it is everything. An empty value removes its key. */
  shown: {
    id,
    from: uint,
    to: uint,
    entries: list(record({ key: words(32), value: payload }), Math.ceil(meshLimits.shownBytes / overheadBytes)),
  },
  /** A message of a room, for one member. */
  letter: { path, payload },
  custom: { protocol, payload },
})

export type Message = Shaped<typeof meshMessage>
export type MessageOf<Type extends Message['type']> = Extract<Message, { type: Type }>

/** Undefined for a damaged frame. */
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

/** What a member at a version adds to a digest, by exclusive or. Version 0 adds nothing. */
export function markOf(member: string, version: number): number {
  if (version === 0) return 0
  let mark = version
  for (let at = 0; at < member.length; at++) mark = Math.imul(mark ^ (mark >>> 15) ^ member.charCodeAt(at), 0x2c1b_3c6d)
  return mark
}
