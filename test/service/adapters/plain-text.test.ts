/** No adapter talks plain text to another machine unless its address says so. Nothing here opens a socket. */
import { describe, expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { parseAdapterAddress } from '../../../src/platform/service/adapters/address.ts'
import { consulDiscovery } from '../../../src/platform/service/discovery/consul/consul.ts'
import { etcdDiscovery } from '../../../src/platform/service/discovery/etcd/etcd.ts'
import { Dialer } from '../../../src/platform/service/nats/dial.ts'
import { driverPool } from '../../../src/platform/service/records/postgres/driver-pool.ts'
import { settingsOf } from '../../../src/platform/service/records/postgres/settings.ts'

const context = { environment: {}, logger: silentLogger, random: { u32: () => 0 } }
const addressOf = (text: string) => parseAdapterAddress(text, 'a test')
const postgres = (text: string, PGSSLMODE?: string) => settingsOf(addressOf(text), { environment: { PGSSLMODE } })

describe('PostgreSQL', () => {
  test.each([
    ['postgres://db/shop', undefined],
    ['postgres://localhost,10.0.0.1/shop', undefined],
    ['postgres://localhost/shop?host=db', undefined],
    ['postgres://db/shop?channel_binding=prefer', undefined],
    ['postgres://db/shop', 'allow'],
    ['postgres://db/shop', ''],
  ])('%s with PGSSLMODE=%s is refused', async (address, mode) => {
    await expect(postgres(address, mode)).rejects.toThrow('add sslmode=require, or sslmode=disable')
  })

  test.each([
    ['postgres://localhost,127.0.0.2,[::1]/shop', undefined, undefined],
    ['postgres:///shop?host=/run/postgresql', undefined, undefined],
    ['postgres://db/shop?sslmode=disable', 'require', undefined],
    ['postgres://db/shop?ssl=0', 'require', undefined],
    ['postgres://db/shop', 'disable', undefined],
    ['postgres://db/shop?tls=true', 'disable', 'name'],
    ['postgres://db/shop', 'prefer', 'name'],
    ['postgres://db/shop', 'no-verify', 'nothing'],
  ])('%s with PGSSLMODE=%s verifies %s', async (address, mode, verifies) => {
    expect((await postgres(address, mode)).tls?.verifies).toBe(verifies)
  })

  test.each([
    ['localhost', 'connected'],
    ['db', 'refused'],
  ])('with sslmode=prefer, a server without TLS at %s is %s', async (host, outcome) => {
    class Client {
      readonly ssl: unknown
      constructor({ ssl }) {
        this.ssl = ssl
        if (ssl) throw new Error('The server does not support SSL connections')
      }
    }
    class Pool {
      connect: () => Promise<Client>
      constructor(config) {
        this.connect = async () => new config.Client()
      }
    }
    const settings = await postgres(`postgres://${host}/shop?sslmode=prefer`)
    const connecting = driverPool({ Client, Pool }, { host, port: 5432 }, settings, silentLogger).connect()
    expect(await connecting.then(() => 'connected').catch(() => 'refused')).toBe(outcome)
  })
})

test.each([
  ['consul', consulDiscovery],
  ['etcd', etcdDiscovery],
])('%s on another machine needs a choice of tls', async (scheme, open) => {
  await expect(open(addressOf(`${scheme}://a`), context)).rejects.toThrow('add tls=true, or tls=false')
  for (const rest of ['a?tls=false', 'a?tls=true', 'localhost']) await open(addressOf(`${scheme}://${rest}`), context)
})

test.each([
  ['nats://a', true],
  ['nats://a?tls=false', false],
  ['nats://localhost', false],
])('whether %s demands TLS is %s', async (address, demandsTls) => {
  const nats = { connect: async (options) => ({ options, isClosed: () => false }) }
  const dialer = new Dialer(nats, addressOf(address), context, { during: (work) => work() })
  const { options } = await dialer.dial(new AbortController().signal)
  expect('tls' in options).toBe(demandsTls)
})
