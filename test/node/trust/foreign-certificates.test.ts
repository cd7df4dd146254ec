/** Certificates as operators of etcd have them, made by openssl: any kind of key, for addresses, and from intermediates. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'

const ec = (curve) => ['ec', '-pkeyopt', `ec_paramgen_curve:${curve}`]
const keys = { rsa: ['rsa:2048'], p256: ec('P-256'), p384: ec('P-384'), ed25519: ['ed25519'] }
let directory
let node

function make(name, issuer, { hosts, key = keys.p256 } = {}) {
  const signing = issuer === undefined ? [] : ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`]
  const leaf = hosts === undefined ? [] : ['-addext', 'basicConstraints=CA:FALSE', '-addext', `subjectAltName=${hosts}`]
  const files = ['-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.crt`]
  execFileSync('openssl', ['req', '-x509', '-nodes', '-newkey', ...key, ...files, ...signing, ...leaf], {
    cwd: directory,
    stdio: 'pipe',
  })
}

async function start(own, options = {}) {
  const [certFile, keyFile, trustedCaFile] = [`${own}.crt`, `${own}.key`, 'etcd-ca.crt'].map((name) =>
    join(directory, name),
  )
  const http = (request, response) => {
    try {
      response.end(node.auth.callerOf(request.socket).user)
    } catch (error) {
      response.end(error.code)
    }
  }
  node = await openNode({ listen: '127.0.0.1:0', tls: 'on', certFile, keyFile, trustedCaFile, http, ...options })
  await node.ready()
}

const target = () => ({ host: '127.0.0.1', port: Number(node.address.split(':')[1]), rejectUnauthorized: false })

async function getsOperators(ALPNProtocols, servername?) {
  const socket = connect({ ...target(), ALPNProtocols, servername })
  await once(socket, 'secureConnect')
  const { issuer } = socket.getPeerCertificate()
  socket.destroy()
  return ['etcd-ca', 'company'].includes(issuer.CN)
}

async function userOf(name) {
  const [cert, key] = ['crt', 'key'].map((kind) => name && readFileSync(join(directory, `${name}.${kind}`)))
  const [response] = await once(get({ ...target(), cert, key, agent: false }), 'response')
  return text(response)
}

describe.skipIf(!/^OpenSSL [3-9]/.test(String(spawnSync('openssl', ['version']).stdout)))('a node', () => {
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'nitrostate-certificates-'))
    const hosts = 'DNS:localhost,IP:127.0.0.1'
    make('company', undefined)
    make('etcd-ca', 'company')
    for (const [name, key] of Object.entries(keys)) make(name, 'etcd-ca', { hosts, key })
    make('elsewhere', 'etcd-ca', { hosts: 'IP:192.0.2.1' })
    make('outsider', 'company', { hosts })
  })
  afterEach(() => node?.close())
  afterAll(() => rmSync(directory, { recursive: true }))

  test.each(Object.keys(keys))('presents a certificate with a key of %s by name and by address', async (own) => {
    await start(own)
    expect([await getsOperators(['h2'], 'localhost'), await getsOperators(['h2'])]).toEqual([true, true])
  })

  const clients = {
    grpc: ['h2'],
    curl: ['h2', 'http/1.1'],
    bare: undefined,
    released: ['http/1.1'],
    client: ['nitrostate-client', 'http/1.1'],
    member: ['nitrostate-member', 'http/1.1'],
  }

  test.each([
    ['p256', 'auto', 'grpc curl bare'],
    ['p256', 'never', ''],
    ['elsewhere', 'auto', ''],
    ['outsider', 'auto', ''],
    ['elsewhere', 'always', 'grpc curl bare released'],
  ])('presents %s with certByAddress %s to: %s', async (own, certByAddress, expected) => {
    await start(own, { certByAddress })
    const getting = []
    for (const [name, protocols] of Object.entries(clients)) if (await getsOperators(protocols)) getting.push(name)
    expect(getting.join(' ')).toBe(expected)
  })

  test.each([
    [undefined, 'rsa'],
    ['root', 'root'],
  ])('trusts an intermediate but not its parent, and with trustedCaUser %s sees %s', async (trustedCaUser, user) => {
    await start('p256', { trustedCaUser })
    expect([await userOf('rsa'), await userOf('outsider'), await userOf(undefined)]).toEqual([
      user,
      'CertificateInvalid',
      '',
    ])
  })

  test.each([
    ['p256', { trustedCaUser: 'rot' }, /names no user/],
    ['p256', { trustedCaUser: 'root' }, /a user with fewer rights/],
    ['elsewhere', { trustedCaUser: 'ada' }, /do not get --cert-file/],
    ['p256', { tls: undefined, insecure: true }, /in spite of --insecure/],
  ])('that restarts with %s and %o warns %s', async (own, options, warning) => {
    const dataDir = mkdtempSync(join(directory, 'data-'))
    const warnings = []
    const logger = { ...silentLogger, warn: (_, message) => message.includes('--') && warnings.push(message) }
    await start('p256', { dataDir, logger, trustedCaUser: 'root' })
    await node.auth.userAdd('ada', { noPassword: true })
    await node.close()
    await start(own, { dataDir, logger, ...options })
    await vi.waitUntil(() => warnings.length > 0, 20_000)
    expect(warnings).toEqual([expect.stringMatching(warning)])
  })

  test.each([
    [{ trustedCaUser: 'root', tls: undefined }, /needs tls/],
    [{ trustedCaUser: 'root', trustedCaFile: undefined }, /trustedCaFile is missing/],
    [{ trustedCaUser: 'nitro/gateway' }, /no service/],
    [{ trustedCaUser: 'root', trustedCaFile: 'missing.crt' }, /cannot use missing.crt/],
    [{ certByAddress: 'always', keyFile: 'missing.key' }, /there is no file missing.key/],
    [{ certByAddress: 'on' }, /auto, always or never/],
  ])('refuses %o', async (options, cause) => {
    await expect(start('p256', options)).rejects.toThrow(cause)
  })
})
