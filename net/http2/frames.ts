/** HTTP/2 protocol constants: frame types, flags, settings and error codes (RFC 9113, sections 6 and 7). */

/** The text with which every connection begins. */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')

/** Bytes of a frame's head: length, type, flags and stream. */
export const frameHeadBytes = 9

export const frameTypes = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const

export const flags = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 } as const

export const settings = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const

/** The reasons why a stream or a connection ends, by number. */
export const errorCodes = {
  noError: 0,
  protocolError: 1,
  internalError: 2,
  flowControlError: 3,
  streamClosed: 5,
  frameSizeError: 6,
  refusedStream: 7,
  cancel: 8,
  compressionError: 9,
  enhanceYourCalm: 11,
} as const

export type ErrorCode = (typeof errorCodes)[keyof typeof errorCodes]

/** An error that ends the whole connection. */
export class ConnectionError extends Error {
  readonly code: ErrorCode

  constructor(code: ErrorCode, message: string) {
    super(message)
    this.name = 'ConnectionError'
    this.code = code
  }
}

/** The error for a client that breaks the protocol. */
export function protocolError(why: string): ConnectionError {
  return new ConnectionError(errorCodes.protocolError, why)
}

/** The initial flow-control window of a stream and of the connection, in bytes. */
export const initialWindowBytes = 65_535
/** The largest size that a window may get. */
export const largestWindowBytes = 0x7fff_ffff
/** The longest frame that may be sent to a side that has not asked for longer ones. */
export const initialFrameBytes = 16_384
