/** The certificates of `--cert-dir`, in real files. */
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { watchCertificates } from '../../../src/cli/gateway/certificate.ts'
import { TestAuthority, pkcs8, startMs } from '../../identity/test-authority.ts'
import { GatewayWorld, later } from './world.ts'

const authority = await TestAuthority.found()
let root: string
let wallMs: number
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'nitrostate-certificates-'))
  wallMs = startMs
})
afterEach(() => rmSync(root, { recursive: true }))

function at(name) {
  mkdirSync(dirname(join(root, name)), { recursive: true })
  return join(root, name)
}

/** Writes a new pair, and returns its key, by which the tests recognize it. */
async function issue(host, certFile, keyFile, more = {}) {
  const { certificate, key } = await authority.issue({ hosts: [host], ...more })
  writeFileSync(at(certFile), certificate)
  writeFileSync(at(keyFile), pkcs8(key), { flag: certFile === keyFile ? 'a' : 'w' })
  return pkcs8(key)
}

async function watch(flags = {}) {
  const warnings = []
  let timer = later()
  const scheduler = {
    after(_ms, run) {
      timer.resolve(run)
      return { cancel: () => undefined }
    },
  }
  const logger = { ...silentLogger, warn: ({ reason }) => warnings.push(reason) }
  const context = { clock: { wallMs: () => wallMs }, scheduler }
  const certificate = await watchCertificates(context, logger, { certDir: at('live'), ...flags }, later().promise)
  const reload = async () => {
    const run = await timer.promise
    timer = later()
    run()
    await timer.promise
  }
  return { certificate, warnings, reload, keyOf: (host) => certificate(host).key }
}

test('each domain gets its certificate in any layout, but the dashboard does not answer to it', async () => {
  await issue('a.example', 'archive/fullchain1.pem', 'archive/privkey1.pem')
  for (const name of ['fullchain', 'privkey']) symlinkSync(`../../archive/${name}1.pem`, at(`live/a/${name}.pem`))
  writeFileSync(at('live/a/chain.pem'), authority.certificate)
  writeFileSync(at('live/README'), 'text')
  await issue('b.example', 'live/b.crt', 'live/b.key', { rsaBits: 2048 })
  await issue('*.c.example', 'live/c.pem', 'live/c-key.pem')
  await issue('d.example', 'live/d.pem', 'live/d.pem')
  const { certificate, warnings } = await watch()
  const world = await new GatewayWorld().open()
  onTestFinished(() => world.close())
  const gateway = await world.gateway({ certificate, dashboard: { listen: '127.0.0.1:0', folder: root } })
  const status = (host, address = gateway.address) =>
    new Promise((resolve) => {
      const options = { ca: authority.certificate, servername: host, headers: { host }, agent: false }
      get(`https://${address}/`, options, (response) => resolve(response.resume().statusCode)).on('error', ({ code }) =>
        resolve(code),
      )
    })
  for (const host of ['a.example', 'B.Example', 'www.c.example', 'd.example'])
    expect(await status(host), host).toBe(200)
  expect(await status('other.example')).toBe('ERR_TLS_CERT_ALTNAME_INVALID')
  expect([await status('a.example', gateway.dashboardAddress), warnings]).toEqual([403, []])
})

test('a name with an RSA and an ECDSA certificate serves callers that support only one, until that expires', async () => {
  await issue('a.example', 'live/ec.crt', 'live/ec.key', { endMs: Date.UTC(2300) })
  await issue('a.example', 'live/rsa.crt', 'live/rsa.key', { endMs: Date.UTC(2200), rsaBits: 2048 })
  const { certificate, reload } = await watch()
  const world = await new GatewayWorld().open()
  onTestFinished(() => world.close())
  const { address } = await world.gateway({ certificate })
  const connects = (sigalgs) =>
    new Promise((resolve) => {
      const options = { ca: authority.certificate, servername: 'a.example', sigalgs, agent: false }
      get(`https://${address}/`, options, (response) => resolve(response.resume().socket.authorized)).on('error', () =>
        resolve(false),
      )
    })
  const both = () => Promise.all(['ecdsa_secp256r1_sha256', 'rsa_pss_rsae_sha256'].map(connects))
  expect(await both()).toEqual([true, true])
  const before = certificate('a.example')
  await reload()
  expect(certificate('a.example')).toBe(before)
  wallMs = Date.UTC(2250)
  expect(await both()).toEqual([true, false])
})

test('validity counts first, then an exact name, then the expiry; other hosts get --cert-file', async () => {
  const own = await issue('api.example', 'own.pem', 'own.pem')
  const wildcard = await issue('*.shop.example', 'live/a.crt', 'live/a.key')
  await issue('www.shop.example', 'live/b.crt', 'live/b.key', { endMs: Date.UTC(2002) })
  const exact = await issue('www.shop.example', 'live/c.crt', 'live/c.key', { endMs: Date.UTC(2003) })
  const { keyOf } = await watch({ certFile: at('own.pem') })
  const hosts = ['www.shop.example.', 'a.shop.example', 'a.b.shop.example', 'shop.example', undefined]
  expect(hosts.map(keyOf)).toEqual([exact, wildcard, own, own, own])
  wallMs = Date.UTC(2004)
  expect(keyOf('www.shop.example')).toBe(wildcard)
})

test('a secret that Kubernetes swaps is renewed, and domains come and go', async () => {
  const mount = async (version) => {
    const key = await issue('a.example', `live/${version}/tls.crt`, `live/${version}/tls.key`)
    symlinkSync(version, at('live/..new'))
    renameSync(at('live/..new'), at('live/..data'))
    return key
  }
  await mount('..1')
  for (const name of ['tls.crt', 'tls.key']) symlinkSync(`..data/${name}`, at(`live/${name}`))
  const { keyOf, reload } = await watch()
  const keys = [await mount('..2'), await issue('b.example', 'live/b/tls.crt', 'live/b/tls.key')]
  await reload()
  expect(['a.example', 'b.example'].map(keyOf)).toEqual(keys)
  rmSync(at('live/b'), { recursive: true })
  for (const key of keys.toReversed()) {
    await reload()
    expect(keyOf('b.example')).toBe(key)
  }
})

test.each([
  ['does not fit', () => issue('a.example', 'live/a.crt', 'elsewhere.key')],
  ['no certificate', async () => writeFileSync(at('live/a.crt'), '')],
  ['begins only at', () => issue('a.example', 'live/a.crt', 'live/a.key', { startMs: Date.UTC(2050) })],
  ['a.key', async () => rmSync(at('live/a.key'))],
  ['ENOENT', async () => rmSync(at('live'), { recursive: true })],
  [
    'half written',
    async () => {
      await issue('a.example', 'live/a.crt', 'live/a.key')
      writeFileSync(at('live/a.crt'), authority.certificate.slice(0, 99), { flag: 'a' })
    },
  ],
])('the old pair stays until a renewal is whole, and "%s" is logged once', async (reason, damage) => {
  await issue('api.example', 'own.pem', 'own.pem')
  const old = await issue('a.example', 'live/a.crt', 'live/a.key')
  const { keyOf, reload, warnings } = await watch({ certFile: at('own.pem') })
  await damage()
  for (let n = 0; n < 3; n++) await reload()
  expect([keyOf('a.example'), warnings]).toEqual([old, [expect.stringContaining(reason)]])
  const renewed = await issue('a.example', 'live/a.crt', 'live/a.key')
  await reload()
  expect(keyOf('a.example')).toBe(renewed)
})

test('a start needs the directory and one valid pair, whatever else is broken', async () => {
  await expect(watch()).rejects.toThrow('--cert-dir: cannot list')
  writeFileSync(at('live/lonely.key'), '')
  symlinkSync('nowhere', at('live/dangling'))
  await expect(watch()).rejects.toThrow('has no valid certificate')
  await issue('a.example', 'live/cert.pem', 'live/key.pem')
  expect((await watch()).warnings).toEqual([expect.stringContaining('dangling'), expect.stringContaining('lonely.crt')])
})
