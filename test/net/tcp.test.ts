import { connect } from 'node:net'
import * as fc from 'fast-check'
import { afterEach, describe, expect, test } from 'vitest'
import { systemScheduler } from '../../base/index.ts'
import { type Encryption, type Link, type Listener, socketTransport, type Transport } from '../../net/node.ts'
import { codeOf, Recorder } from '../compliance/transport.ts'
import { dialing, listening, testCredentials } from './tls-fixtures.ts'

const listeners: Listener[] = []
const transportOf = (encryption?: Encryption): Transport => socketTransport({ scheduler: systemScheduler, encryption })
const listen = async (encryption?: Encryption, accept: (link: Link) => void = () => {}): Promise<string> => {
  const listener = await transportOf(encryption).listen('tcp:127.0.0.1:0', accept)
  listeners.push(listener)
  return listener.address
}
const soon = { timeoutMs: 5_000 }

describe('addresses tcp:host:port', () => {
  afterEach(async () => {
    for (const listener of listeners.splice(0)) await listener.close()
  })

  test('a link in TLS tells both ends what the other one showed', async () => {
    const { user } = await testCredentials()
    let far: Link | undefined
    const address = await listen(await listening('never'), (link) => (far = link))
    const near = await transportOf(dialing('never', user)).dial(address, soon)
    expect(far?.security?.isIssued).toBe(true)
    expect(near.security?.binding).toEqual(far?.security?.binding)
    near.close()
  })

  test('whoever sends plain text where only TLS is taken, or the other way round, is told so', async () => {
    const [secret, plain] = [await listen(await listening('never')), await listen()]
    expect(await codeOf(transportOf().dial(secret, soon))).toBe('EncryptionRequired')
    expect(await codeOf(transportOf(dialing('never')).dial(plain, soon))).toBe('Unavailable')
    const link = await transportOf(dialing('also')).dial(plain, soon)
    expect(link.security).toBeUndefined()
    link.close()
  })

  test('ports of the other kind are Unavailable', async () => {
    const bare = await listen()
    const web = await transportOf().listen('127.0.0.1:0', () => {})
    listeners.push(web)
    expect(await codeOf(transportOf().dial(`tcp:${web.address}`, soon))).toBe('Unavailable')
    expect(await codeOf(transportOf().dial(bare.slice('tcp:'.length), soon))).toBe('Unavailable')
  })

  test('random bytes, before and after the first ping, harm nobody else', async () => {
    const address = await listen(undefined, (link) =>
      link.start({ frame: (bytes) => void link.send(bytes), close() {} }),
    )
    const port = Number(address.split(':').at(-1))
    const near = await transportOf().dial(address, soon)
    const atNear = new Recorder()
    near.start(atNear.handlers)
    const ping = Buffer.from([1, 0, 0, 0])
    await fc.assert(
      fc.property(fc.boolean(), fc.uint8Array({ minLength: 1, maxLength: 300 }), async (isLink, bytes) => {
        await new Promise<void>((resolve) => {
          const socket = connect({ host: '127.0.0.1', port }, () =>
            socket.end(isLink ? Buffer.concat([ping, bytes]) : bytes),
          )
          socket.on('error', () => {}).on('close', () => resolve())
          socket.resume()
        })
      }),
      { numRuns: 200 },
    )
    near.send(Uint8Array.of(7))
    await atNear.when(() => atNear.frames.length === 1)
    expect(atNear.frames).toEqual([Uint8Array.of(7)])
  })
})
