/** The MessagePack extension numbers for JavaScript's own types. 0 and 66 match msgpackr; -1 is in the specification. */
export const extension = {
  /** One byte without a meaning. */
  undefined: 0,
  /** A list of alternating keys and values. */
  map: 1,
  /** A list. */
  set: 2,
  /** Two's complement, big endian. */
  bigint: 66,
  /** Seconds and nanoseconds since 1970. A byte: -1. */
  time: 0xff,
} as const
