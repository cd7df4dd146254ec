/**
 * Restoring an encrypted cluster at a new address, on real nodes: the output of `restore`, and how identity files are
 * updated.
 */
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NitroError, systemClock } from '../../base/index.ts'
import { runCli } from '../../src/cli/index.ts'
import { Identity, connect } from '../../src/client/index.ts'
import { nodeCertificates, readIdentityFile, writeIdentityFile } from '../../src/identity/index.ts'
import type { Node } from '../../src/node/index.ts'
import { freePorts } from '../e2e/harness/index.ts'
import { TrustWorld, until } from '../node/trust/world.ts'
import { cliHarness, type Outcome } from './harness.ts'

const world = new TrustWorld()
const sizes = { logSegmentBytes: 1 << 20 }
let home = ''
let old: Node
const at = (name: string): string => join(home, name)
const remembered = async (): Promise<unknown> => (await readIdentityFile(at('ada.json')))?.endpoints

async function run(...args: string[]): Promise<Outcome> {
  const { context, outcome } = cliHarness({ environment: { NITROSTATE_IDENTITY: at('ada.json') } })
  return outcome(await runCli(args, { ...context, connect }))
}

const restore = (directory: string, listen: string, ...more: string[]): Promise<Outcome> =>
  run('snapshot', 'restore', at('backup'), '--name', 'n1', '--data-dir', at(directory), '--listen', listen, ...more)

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'moved-'))
  old = await world.node({ dataDir: at('old'), sizes })
  await writeIdentityFile(at('ada.json'), (await world.identity(old, { user: 'ada', role: 'root' })).content)
  await run('put', 'a', '1')
  await run('snapshot', 'save', at('backup'))
})
afterAll(async () => {
  await world.close()
  await rm(home, { recursive: true })
})

test('a restore without keys says what is lost, and which flags the server needs', async () => {
  const { err } = await restore('keyless', old.address)
  expect(err).toMatch(/^Without --keys, these must be invited anew: .*ada/)
  expect(err).toContain('Add --tls on and --services if the old servers had them.')
  expect(err).toContain('--backup-dir')
})

test('health and status drop an address of the identity that is no member any more', async () => {
  const former = `127.0.0.1:${(await freePorts(1))[0]}`
  const content = await readIdentityFile(at('ada.json'))
  if (content === undefined) throw new Error('no identity')
  for (const words of [['health'], ['status', '--check']]) {
    await writeIdentityFile(at('ada.json'), { ...content, endpoints: [former, old.address] })
    expect((await run(...words, '--endpoints', `${former},${old.address}`, '--timeout', '1s')).code).toBe(5)
    expect(await remembered()).toEqual([former, old.address])
    const { code, out, err } = await run(...words)
    expect(err).toBe(`No member is at ${former} any more, so your identity has new addresses: ${old.address}\n`)
    expect([code, out.includes(former), await remembered()]).toEqual([0, false, [old.address]])
  }
}, 30_000)

test('status adds a voter that has joined to the identity, unless --endpoints is given', async () => {
  const first = await world.node()
  await writeIdentityFile(at('early.json'), (await world.identity(first, { user: 'ada', role: 'root' })).content)
  const second = await world.bareNode({ name: 'n2', invite: (await first.trust.invite({})).invite })
  await until(first, async () => (await first.admin.members()).every(({ role }) => role === 'voter'))
  const status = ['status', '--identity', at('early.json')]
  await run(...status, '--endpoints', first.address)
  expect((await readIdentityFile(at('early.json')))?.endpoints).toEqual([first.address])
  expect((await run(...status)).err).toContain('Your identity now has the addresses of all voters')
  expect((await readIdentityFile(at('early.json')))?.endpoints).toEqual([first.address, second.address])
  expect((await run(...status)).err).toBe('')
}, 30_000)

test('an identity keeps the name of its cluster, and a member behind that name is shown once', async () => {
  const name = old.address.replace('127.0.0.1', 'peers')
  const former = `127.0.0.1:${(await freePorts(1))[0]}`
  const content = await readIdentityFile(at('ada.json'))
  if (content === undefined) throw new Error('no identity')
  await writeIdentityFile(at('named.json'), { ...content, endpoints: [name, former] })
  const ports = { resolve: async () => ['127.0.0.1', 'not dialable'] }
  for (let round = 0; round < 2; round++) {
    const { context, outcome } = cliHarness({ environment: { NITROSTATE_IDENTITY: at('named.json') } })
    const code = await runCli(['health', '-o', 'value'], {
      ...context,
      connect: (options) => connect({ ...options, ports }),
    })
    expect(outcome(code)).toMatchObject({ code: 0, out: 'true\n' })
    expect((await readIdentityFile(at('named.json')))?.endpoints).toEqual([name, old.address])
  }
})

test('an identity learns new addresses from --endpoints, but only of its own cluster, and once the old one is gone', async () => {
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`
  const before = [old.address]
  expect((await restore('new', listen, '--keys', at('old'))).err).not.toContain('are lost')
  const restored = await world.node({ dataDir: at('new'), listen, sizes })
  // The node gets a cluster certificate only once the restored secret is in its log.
  await until(restored, async () => !(await run('get', 'a', '--endpoints', listen)).err.includes('CertificateInvalid'))
  const stranger = await world.bareNode()
  expect(await run('get', 'a', '--endpoints', listen)).toMatchObject({ code: 0, err: '' })
  await old.close()
  expect(await run('put', 'b', '1', '--endpoints', stranger.address)).toMatchObject({ code: 0, err: '' })
  expect(await remembered()).toEqual(before)
  expect((await run('get', 'a', '--timeout', '200ms')).err).toContain('if the cluster has moved, give --endpoints once')

  // Another command logs in elsewhere while this one is still trying the old addresses.
  const other = (await world.identity(await world.node(), { user: 'bob' })).content
  await copyFile(at('ada.json'), at('both.json'))
  const meanwhile: typeof connect = async (options) => {
    if (options.failFast === true) await writeIdentityFile(at('both.json'), other)
    return connect(options)
  }
  const args = ['get', 'a', '--identity', at('both.json'), '--endpoints', listen]
  expect(await runCli(args, { ...cliHarness().context, connect: meanwhile })).toBe(0)
  expect((await readIdentityFile(at('both.json')))?.endpoints).toEqual(other.endpoints)

  expect((await run('get', 'a', '--endpoints', listen)).err).toContain(`it has new ones: ${listen}`)
  expect(await remembered()).toEqual([listen])
  expect(await run('get', 'a')).toMatchObject({ code: 0, err: '' })
}, 30_000)

test('with --data-dir of a node that is down, the hint is to start that node', async () => {
  await old.close()
  for (const words of [['status'], ['get', 'a']]) {
    const { err } = await run(...words, '--data-dir', at('old'), '--timeout', '200ms')
    expect(err).toContain('hint: the node of --data-dir does not answer: start its server')
  }
})

test('an identity of another machine does not follow a copy on loopback', async () => {
  const copy = await world.node()
  const { content } = await world.identity(copy, { user: 'ada', role: 'root' })
  await writeIdentityFile(at('far.json'), { ...content, endpoints: ['far.invalid:7401'] })
  const offline: typeof connect = (options) =>
    options.failFast === true && !options.endpoints.includes(copy.address)
      ? Promise.reject(new NitroError('Unavailable', ''))
      : connect(options)
  const args = ['put', 'a', '1', '--identity', at('far.json'), '--endpoints', copy.address]
  expect(await runCli(args, { ...cliHarness().context, connect: offline })).toBe(0)
  expect((await readIdentityFile(at('far.json')))?.endpoints).toEqual(['far.invalid:7401'])
})

test('a script on a terminal is not asked before its identity follows', async () => {
  const copy = await world.node()
  const { content } = await world.identity(copy, { user: 'ada', role: 'root' })
  const original = `127.0.0.1:${(await freePorts(1))[0]}`
  const path = at('terminal.json')
  await writeIdentityFile(path, { ...content, endpoints: [original] })
  const offline: typeof connect = (options) =>
    options.endpoints.includes(original) ? Promise.reject(new NitroError('Unavailable', '')) : connect(options)
  const { context } = cliHarness({ typed: ['\n'], watched: true })
  const args = ['put', 'a', '1', '--identity', path, '--endpoints', copy.address]
  expect(await runCli(args, { ...context, connect: offline })).toBe(0)
  expect((await readIdentityFile(path))?.endpoints).toEqual([copy.address])
})

test('a renewal moves an identity to entirely new addresses only if its own have led there', async () => {
  const copy = await world.node()
  const { content } = await world.identity(copy, { user: 'ada', role: 'root' })
  const renewed = async (own: string[], issued: string[]) => {
    const identity = new Identity(
      { ...content, endpoints: own },
      { certificates: nodeCertificates, wallMs: () => systemClock.wallMs() },
    )
    await (await world.client(copy, identity)).close()
    await identity.renew(async () => ({ ...content, endpoints: issued }))
    await writeIdentityFile(at('renewed.json'), identity.content)
    const { former } = identity.content
    expect((await readIdentityFile(at('renewed.json')))?.former).toEqual(
      former && { ...former, key: Uint8Array.from(content.key) },
    )
    return identity.content.endpoints
  }
  expect(await renewed(['live:1'], ['trial:1'])).toEqual(['live:1'])
  expect(await renewed(['live:1'], ['live:1', 'new:1'])).toEqual(['live:1', 'new:1'])
  expect(await renewed([copy.address], ['new:1'])).toEqual(['new:1'])
})
