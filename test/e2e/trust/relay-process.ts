/**
 * Listens on a port and connects whoever comes with another one. It writes down all that passes. With credentials it speaks TLS with both
 * ends by itself, as somebody does who stands in the middle and has stolen a certificate.
 */
import { appendFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { Socket } from 'node:net'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import type { Credentials } from '../../../net/index.ts'

/** What the process is given, as JSON. */
export interface RelayOptions {
  readonly port: number
  /** The port of this machine to connect with. */
  readonly target: number
  /** The file that gets the bytes of both directions. */
  readonly record: string
  readonly credentials?: Credentials
}

const { port, target, record, credentials } = JSON.parse(process.argv[2] ?? '{}') as RelayOptions
const host = '127.0.0.1'

function join(from: Socket, to: Socket): void {
  for (const [one, other] of [
    [from, to],
    [to, from],
  ] as const) {
    one.on('data', (bytes) => {
      appendFileSync(record, bytes)
      other.write(bytes)
    })
    one.on('error', () => other.destroy())
    one.on('close', () => other.destroy())
  }
}

writeFileSync(record, '')
const listener =
  credentials === undefined
    ? createServer((socket) => join(socket, connect({ host, port: target })))
    : createTlsServer(
        { key: credentials.key, cert: credentials.certificates, ALPNProtocols: ['http/1.1'] },
        (socket) => {
          const own = { key: credentials.key, cert: credentials.certificates }
          join(
            socket,
            connectTls({ ...own, host, port: target, ALPNProtocols: ['http/1.1'], rejectUnauthorized: false }),
          )
        },
      )
listener.listen({ host, port }, () => process.send?.('listening'))
// The script is gone, however it ended.
process.once('disconnect', () => process.exit(0))
