/**
 * Size and count limits of meshes and document rooms. `docs/reference/limits.md` describes what happens when each is
 * exceeded.
 */

export const meshLimits = {
  members: 1024,
  /** Links per member. */
  links: 256,
  protocols: 16,
  /** Characters in the name of a mesh, a topic or a protocol, and in a label. */
  name: 128,
  /** Size of an encoded topic message or protocol message. */
  messageBytes: 1024 * 1024,
  /** Size of an encoded presence value. */
  presenceBytes: 8 * 1024,
  /** Total presence state of one member or one relay client. */
  shownBytes: 4 * 1024 * 1024,
  /** Total size of the messages retained for members that missed them. The oldest are evicted first. */
  keptBytes: 16 * 1024 * 1024,
  /** The number of malformed frames after which a link is closed. */
  damagedFrames: 3,
} as const

/** The largest payload of one room message. A whole document fits. */
export const roomPayloadBytesMax: number = 2 * 1024 * 1024

/** Estimated memory overhead of each retained message or seat. */
export const overheadBytes = 400
