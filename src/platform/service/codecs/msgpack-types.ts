/** What JavaScript has and MessagePack lacks travels as extensions. Types 0 and 66 are those of msgpackr; -1 is of the format itself. */
export const extension = {
  /** One byte without a meaning. */
  undefined: 0,
  /** A list of keys and values in turns. */
  map: 1,
  /** A list. */
  set: 2,
  /** Two's complement, big endian. */
  bigint: 66,
  /** Seconds and nanoseconds since 1970. A byte: -1. */
  time: 0xff,
} as const
