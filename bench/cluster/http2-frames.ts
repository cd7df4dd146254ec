/** Encodes the HTTP/2 frames (RFC 9113) and HPACK headers (RFC 7541) that the benchmarks' minimal gRPC client needs. */

/** Bytes before the payload of a frame. */
export const frameHeaderBytes = 9
/** Types of frames that matter here. */
export const frameTypes = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, windowUpdate: 8 } as const
/** Flag of DATA and HEADERS: the last frame of its sender on this stream. */
export const endStream = 1
/** Flag of SETTINGS and PING. */
export const ack = 1
/** Flag of HEADERS. */
export const endHeaders = 4
/** The default flow-control window in bytes. */
export const initialWindow = 65_535
/** A window that no load fills. */
export const largeWindow = 1 << 30
/** The id of SETTINGS_INITIAL_WINDOW_SIZE. */
export const initialWindowSetting = 4
/** Bytes of a setting. */
export const settingBytes = 6
/** The client's connection preface. */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')

/** Encodes a frame. */
export function frame(type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeaderBytes + payload.length)
  bytes.writeUIntBE(payload.length, 0, 3)
  bytes[3] = type
  bytes[4] = flags
  bytes.writeUInt32BE(stream, 5)
  bytes.set(payload, frameHeaderBytes)
  return bytes
}

/** Encodes a WINDOW_UPDATE that grows the connection's window by `bytes`. */
export function windowUpdate(bytes: number): Buffer {
  const increment = Buffer.alloc(4)
  increment.writeUInt32BE(bytes)
  return frame(frameTypes.windowUpdate, 0, 0, increment)
}

/** `:method: POST` and `:scheme: http` of the static table. */
const fixedHeaders = [0x83, 0x86]
/** Names of the static table. */
const staticNames: ReadonlyMap<string, number> = new Map([
  [':authority', 1],
  [':path', 4],
  ['content-type', 31],
])
/** The index of the newest entry of the dynamic table. */
const newestEntry = 62

/**
 * Encodes the request headers of one connection. Like real clients, it sends each field once, and afterwards its index
 * in the dynamic table.
 */
export class RequestHeaders {
  /** The dynamic table, oldest first. It has only a few entries, so the server never evicts one. */
  private readonly table: string[] = []

  /** The block of a request with these fields. Blocks must be sent in the order in which they were made. */
  encode(fields: Readonly<Record<string, string>>): Buffer {
    const parts = Object.entries(fields).map(([name, value]) => this.field(name, value))
    return Buffer.concat([Buffer.from(fixedHeaders), ...parts])
  }

  private field(name: string, value: string): Buffer {
    const entry = `${name}: ${value}`
    const at = this.table.indexOf(entry)
    if (at >= 0) return Buffer.of(0x80 | (newestEntry + this.table.length - 1 - at))
    this.table.push(entry)
    const number = staticNames.get(name)
    const named = number === undefined ? [Buffer.of(0x40), literal(name)] : [Buffer.of(0x40 | number)]
    return Buffer.concat([...named, literal(value)])
  }
}

/** A string literal without Huffman coding, shorter than 127 bytes. */
function literal(text: string): Buffer {
  const bytes = Buffer.from(text, 'latin1')
  return Buffer.concat([Buffer.from([bytes.length]), bytes])
}
