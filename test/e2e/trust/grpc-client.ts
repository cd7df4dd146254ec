/**
 * A minimal gRPC client for the TLS tests. It offers the same ALPN protocols as the Java and Swift clients: `grpc-exp`
 * and `h2`.
 */
import { connect } from 'node:http2'
import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2'
import { connect as connectTls } from 'node:tls'
import type { TLSSocket } from 'node:tls'
import { parseAddress } from '../../../net/index.ts'

const prefixBytes = 5

/** A client's TLS credentials. */
export interface TlsCredentials {
  readonly authority: Buffer
  readonly certificate?: Buffer
  readonly key?: Buffer
}

/** Encodes a Protocol Buffers field of at most 127 bytes. */
export function field(number: number, content: string | Uint8Array): Buffer {
  const bytes = Buffer.from(content as string)
  return Buffer.concat([Buffer.from([number * 8 + 2, bytes.length]), bytes])
}

export class GrpcClient {
  private readonly session: ClientHttp2Session
  private readonly socket: TLSSocket

  constructor(address: string, { authority, certificate, key }: TlsCredentials) {
    this.socket = connectTls({
      ...parseAddress(address),
      ca: authority,
      ALPNProtocols: ['grpc-exp', 'h2'],
      ...(certificate === undefined ? {} : { cert: certificate }),
      ...(key === undefined ? {} : { key }),
    })
    this.session = connect(`https://${address}`, { createConnection: () => this.socket })
    this.session.on('error', () => undefined)
  }

  /** The negotiated ALPN protocol. */
  get agreed(): string | false | null {
    return this.socket.alpnProtocol
  }

  /** Begins a call of `etcdserverpb`; the stream stays open for more messages. */
  begin(method: string, message: Uint8Array): ClientHttp2Stream {
    const stream = this.session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    })
    const head = Buffer.alloc(prefixBytes)
    head.writeUInt32BE(message.length, 1)
    stream.write(Buffer.concat([head, message]))
    return stream
  }

  /** Makes a call and resolves with the response bytes. Rejects with the server's message if it fails. */
  call(method: string, message: Uint8Array): Promise<Buffer> {
    const stream = this.begin(method, message)
    stream.end()
    return new Promise((resolve, reject) => {
      const parts: Buffer[] = []
      let status: unknown
      let told: unknown
      const read = (headers: Readonly<Record<string, unknown>>): void => {
        status = headers['grpc-status'] ?? status
        told = headers['grpc-message'] ?? told
      }
      stream.on('response', read)
      stream.on('trailers', read)
      stream.on('data', (part: Buffer) => parts.push(part))
      stream.once('error', reject)
      stream.once('close', () =>
        status === '0'
          ? resolve(Buffer.concat(parts))
          : reject(new Error(decodeURIComponent(String(told ?? 'the call ended without a status')))),
      )
    })
  }

  close(): void {
    this.session.destroy()
  }
}
