/** Reading the first message of a TLS client. */
import { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { readClientHello } from '../../net/sockets/client-hello.ts'

async function helloOf(options) {
  let client
  const hello = await new Promise(
    (write) => (client = connect({ ...options, socket: new Duplex({ read() {}, write }) })),
  )
  client.destroy()
  return hello
}

const named = await helloOf({ servername: 'db.example', ALPNProtocols: ['grpc-exp', 'h2'] })

test('a hello may name nothing', async () => {
  expect(readClientHello(await helloOf({}))).toEqual({ host: undefined, protocols: [] })
})

test('it is read once it is complete, however it is divided into records', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 2000 }), fc.nat(), (size, cut) => {
      const records = []
      for (let at = 5; at < named.length; at += size) {
        const part = named.subarray(at, at + size)
        records.push(Buffer.of(0x16, 3, 1, part.length >> 8, part.length), part)
      }
      const bytes = Buffer.concat(records)
      expect(readClientHello(bytes)).toEqual({ host: 'db.example', protocols: ['grpc-exp', 'h2'] })
      expect(readClientHello(bytes.subarray(0, cut % bytes.length))).toBeUndefined()
    }),
  )
})

test('damage never throws, and never gives a name with a zero byte, which certificates cannot be asked about', () => {
  for (let at = 0; at < named.length; at++) {
    for (const byte of [0, 1, 0xff])
      expect(readClientHello(Buffer.from(named.with(at, byte)))?.host ?? '').not.toContain('\0')
  }
})

test('Firefox is recognised by its extension for delegated credentials', async () => {
  const hello = Buffer.from(await helloOf({}))
  // Node's empty extension `extended_master_secret` is given the other type.
  hello.writeUInt16BE(34, hello.indexOf(Uint8Array.of(0, 23, 0, 0)))
  expect(readClientHello(hello)?.isFirefox).toBe(true)
})
