/** Encrypted links between apps, over real sockets, with identities that a node has given. */
import { connect as connectTls } from 'node:tls'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isNitroError, silentLogger, systemClock, systemScheduler } from '../../../base/index.ts'
import { parseAddress, wsTransport } from '../../../net/node.ts'
import type { Encryption, Link, Listener, Transport } from '../../../net/index.ts'
import type { Client, Identity } from '../../../src/client/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { createTlsPolicy } from '../../../src/platform/service/auth/tls-policy.ts'
import type { TlsPolicy } from '../../../src/platform/service/auth/tls-policy.ts'
import { createAuthorizer } from '../../../src/platform/service/auth/create.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { TrustWorld } from '../../node/trust/world.ts'

const world = new TrustWorld()
const here = '127.0.0.1:0'
let node: Node
let [billing, web]: [Client, Client] = [] as never
let person: Identity
let [server, caller]: [TlsPolicy, TlsPolicy] = [] as never
let port: Listener
/** Links that the port has accepted, newest last. */
const accepted: Link[] = []

const linksOf = ({ identity }: Client): TlsPolicy => createTlsPolicy({ identity, namespace: 'shop' })
const transport = (encryption: Encryption | undefined) => wsTransport({ scheduler: systemScheduler, encryption })

beforeAll(async () => {
  node = await world.node()
  billing = await world.client(node, await world.identity(node, { service: 'shop/billing' }))
  web = await world.client(node, await world.identity(node, { service: 'shop/web' }))
  person = await world.identity(node, { user: 'ada' })
  server = linksOf(billing)
  caller = linksOf(web)
  port = await transport(server.listening(here)).listen(here, (link) => {
    accepted.push(link)
    link.start({ frame() {}, close() {} })
  })
})

afterAll(async () => {
  await port.close()
  await world.close()
})

const dial = async (by: TlsPolicy, user: string | undefined): Promise<string> => {
  const { address } = port
  try {
    const link = await transport(by.dialing({ address, user })).dial(address, { timeoutMs: 5_000 })
    link.start({ frame() {}, close() {} })
    link.close()
    return link.security === undefined ? 'plain' : 'encrypted'
  } catch (error) {
    return isNitroError(error) ? `${error.code}: ${error.message}` : String(error)
  }
}

describe('an app that calls', () => {
  test('accepts the user that the entry names, and nobody else', async () => {
    expect(await dial(caller, 'shop/billing')).toBe('encrypted')
    const count = accepted.length
    expect(await dial(caller, 'shop/stock')).toBe('CertificateInvalid: the other end is shop/billing, not shop/stock')
    expect(accepted.length).toBe(count)
  })

  test('shows who it is', async () => {
    await dial(caller, 'shop/billing')
    const { certificates: [certificate] = [], isIssued } = accepted.at(-1)?.security ?? {}
    expect(isIssued).toBe(true)
    const rights = createAuthorizer({
      auth: billing.auth,
      clock: systemClock,
      scheduler: systemScheduler,
      logger: silentLogger,
      namespace: 'shop',
      user: 'shop/billing',
    })
    await rights.check()
    const shown = { certificate, remote: '' }
    expect(await rights.admit(shown, 'billing', 'refund')).toBe('shop/web')
    const ada = { certificate: person.content.certificate, remote: '' }
    await expect(async () => rights.admit(ada, 'billing', 'refund')).rejects.toThrow('ada may not call')
  })

  test('has one object for each user, until its certificate is renewed one session', async () => {
    const to = (user: string): Encryption | undefined => caller.dialing({ address: port.address, user })
    expect(to('shop/billing')).toBe(to('shop/billing'))
    expect(to('shop/billing')).not.toBe(to('shop/stock'))
    expect(to('shop/billing')?.own?.()).toBe(to('shop/billing')?.own?.())
  })

  test('is content with any service of its namespace where only an address is known', () => {
    const far = caller.dialing({ address: '192.0.2.1:80', user: undefined })
    const judge = (certificate: Uint8Array | undefined): string | undefined =>
      far?.judge?.({
        binding: new Uint8Array(),
        isIssued: false,
        certificates: certificate === undefined ? [] : [certificate],
      })?.code
    expect(judge(accepted.at(-1)?.security?.certificates[0])).toBeUndefined()
    expect([judge(person.content.certificate), judge(undefined)]).toEqual(['CertificateInvalid', 'CertificateInvalid'])
    expect(caller.dialing({ address: '127.0.0.1:80', user: undefined })).toBeUndefined()
    expect(caller.dialing({ address: 'unix:a.sock', user: 'shop/billing' })).toBeUndefined()
  })
})

describe('an app that listens', () => {
  test('takes callers without a certificate, and plain text on this machine alone', async () => {
    const { host, port: number } = parseAddress(port.address)
    const isOpen = await new Promise((resolve) => {
      const socket = connectTls({ host, port: number, rejectUnauthorized: false }, () => {
        resolve(true)
        socket.destroy()
      })
      socket.on('error', resolve)
    })
    expect(isOpen).toBe(true)
    expect(await dial(caller, undefined)).toBe('plain')
    const plain = ['127.0.0.1:1', 'unix:run/a.sock', 'tcp:[::1]:1', '10.0.0.1:1', 'tcp:0.0.0.0:1'].map((address) =>
      server.listening(address)?.accepts(),
    )
    expect(plain).toEqual(['also', undefined, 'also', 'never', 'never'])
  })

  test('shows its renewed certificate without a restart', async () => {
    const identity = await world.identity(node, { service: 'shop/stock' })
    const client = await world.client(node, identity)
    const links = linksOf(client)
    const encryption = links.listening(here)
    const before = encryption?.listener?.()
    expect(encryption?.listener?.()).toBe(before)
    await identity.renew(async () => ({ ...identity.content, endpoints: [...identity.content.endpoints] }))
    expect(encryption?.listener?.()).not.toBe(before)
  })

  test('stays on this machine without an identity, and says how to get one', () => {
    const links = createTlsPolicy({ identity: undefined, namespace: 'shop' })
    expect([links.listening(here), links.dialing({ address: here, user: undefined })]).toEqual([undefined, undefined])
    expect(() => links.listening('0.0.0.0:8080')).toThrow('"nitrostate invite --service shop/NAME"')
    expect(() => links.dialing({ address: '192.0.2.1:80', user: undefined })).toThrow('will not call 192.0.2.1:80')
  })
})

test('in the simulator, links tell the same as over sockets', async () => {
  const simulated = cluster(1, { seed: 5, tls: 'on' })
  simulated.startAll()
  await simulated.until(() => simulated.converged() && simulated.watched.inForce.whole, 20_000)
  const [one, other] = [
    await simulated.answer(simulated.client('one').connect()),
    await simulated.answer(simulated.client('other').connect()),
  ]
  const links: Link[] = []
  const listening = linksOf(one).listening('app:1')
  const host = simulated.network.transport('app')
  await host.encrypted?.(listening as Encryption).listen('app:1', (link) => links.push(link))
  const dialAs = (user: string): Promise<Link> => {
    const encryption = linksOf(other).dialing({ address: 'app:1', user }) as Encryption
    const near = simulated.network.transport('caller').encrypted?.(encryption)
    return simulated.answer((near as Transport).dial('app:1', { timeoutMs: 1_000 }))
  }
  await dialAs('one')
  const [certificate] = links[0]?.security?.certificates ?? []
  expect(one.identity?.judge('other', certificate as Uint8Array)).toBeUndefined()
  await expect(dialAs('else')).rejects.toMatchObject({ code: 'CertificateInvalid' })
  await expect(simulated.answer(host.dial('app:1', { timeoutMs: 1_000 }))).resolves.toMatchObject({
    security: undefined,
  })
})
