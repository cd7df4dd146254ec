/**
 * A TCP proxy process for tests, which records all traffic. Given credentials, it terminates TLS towards both ends,
 * like a man in the middle with a stolen certificate.
 */
import { appendFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { Socket } from 'node:net'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import type { Credentials } from '../../../net/index.ts'

/** The process's argument, as JSON. */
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
// Exit with the parent script.
process.once('disconnect', () => process.exit(0))
