/**
 * Reads the server name and the application protocols from the first message of a TLS client (RFC 8446, 4.1.2), so that
 * a listener can choose its certificate before the handshake begins.
 */

export interface ClientHello {
  /** Undefined if the client names no host, as when it dials an IP address (RFC 6066, 3). */
  readonly host: string | undefined
  /** The names that it offers by ALPN (RFC 7301). */
  readonly protocols: readonly string[]
  /** Set if it takes delegated credentials (RFC 9345), as Firefox does, and the libraries of gRPC clients do not. */
  readonly isFirefox?: true | undefined
}

const handshakeRecord = 0x16
const recordHeaderBytes = 5
const messageHeaderBytes = 4
const versionAndRandomBytes = 34
const extensionTypes = { serverName: 0, protocols: 16, delegatedCredentials: 34 } as const
const unreadable: ClientHello = { host: undefined, protocols: [] }

/** Returns undefined if more bytes are needed. A malformed hello names nothing; the handshake will refuse it. */
export function readClientHello(bytes: Buffer): ClientHello | undefined {
  const fragments: Buffer[] = []
  let [length, needed] = [0, Infinity]
  for (let at = 0; length < needed;) {
    if (bytes.length < at + recordHeaderBytes) return undefined
    const start = at + recordHeaderBytes
    const end = start + bytes.readUInt16BE(at + 3)
    if (bytes[at] !== handshakeRecord || end === start) return unreadable
    if (bytes.length < end) return undefined
    fragments.push(bytes.subarray(start, end))
    length += end - start
    at = end
    if (needed === Infinity && length >= messageHeaderBytes) {
      needed = messageHeaderBytes + Buffer.concat(fragments).readUIntBE(1, 3)
    }
  }
  try {
    return readBody(Buffer.concat(fragments, needed).subarray(messageHeaderBytes + versionAndRandomBytes))
  } catch {
    return unreadable
  }
}

function readBody(body: Buffer): ClientHello {
  const [, afterSessionId] = split(body, 1)
  const [, afterCiphers] = split(afterSessionId, 2)
  const [, afterCompression] = split(afterCiphers, 1)
  let [extensions] = split(afterCompression, 2)
  let host: string | undefined
  let protocols: string[] = []
  let isFirefox: true | undefined
  while (extensions.length > 0) {
    const type = extensions.readUInt16BE(0)
    const [content, rest] = split(extensions.subarray(2), 2)
    // The list of names has one entry, after its length and the entry's type.
    if (type === extensionTypes.serverName) host = split(content.subarray(3), 2)[0].toString('latin1')
    if (type === extensionTypes.protocols) protocols = namesOf(content.subarray(2))
    if (type === extensionTypes.delegatedCredentials) isFirefox = true
    extensions = rest
  }
  return host?.includes('\0') === true ? unreadable : { host, protocols, isFirefox }
}

function namesOf(list: Buffer): string[] {
  const names: string[] = []
  for (let rest = list; rest.length > 0;) {
    const [name, after] = split(rest, 1)
    names.push(name.toString('latin1'))
    rest = after
  }
  return names
}

/** Splits off a field that begins with its length. Throws a RangeError if the length is missing. */
function split(bytes: Buffer, lengthBytes: number): readonly [field: Buffer, rest: Buffer] {
  const end = lengthBytes + bytes.readUIntBE(0, lengthBytes)
  return [bytes.subarray(lengthBytes, end), bytes.subarray(end)]
}
