/** The bounds of meshes and rooms; `docs/reference/limits.md` says what happens beyond each. */

export const meshLimits = {
  members: 1024,
  /** Of one member. */
  links: 256,
  protocols: 16,
  /** Characters in the name of a mesh, a topic or a protocol, and in a label. */
  name: 128,
  /** An encoded value on a topic, or of a protocol. */
  messageBytes: 1024 * 1024,
  /** An encoded value of presence. */
  presenceBytes: 8 * 1024,
  /** What one member, or one guest of a relay, shows in all. */
  shownBytes: 4 * 1024 * 1024,
  /** Messages that are kept for whoever has missed them. Beyond, the oldest go. */
  keptBytes: 16 * 1024 * 1024,
  /** So many damaged frames end a link. */
  damagedFrames: 3,
} as const

/** What is told in a room at once: a whole document fits. */
export const toldBytesMax: number = 2 * 1024 * 1024

/** What a kept message or seat is reckoned to take in memory beside its bytes. */
export const overheadBytes = 400
