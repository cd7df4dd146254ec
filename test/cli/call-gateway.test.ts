/** `nitrostate call` through a real gateway, compared with the direct call. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { systemClock, systemScheduler } from '../../base/index.ts'
import { runCli } from '../../src/cli/index.ts'
import { allowCalls, readTaggedLines, taggedType } from '../../src/platform/service/codec.ts'
import { ServiceError, many, service } from '../../src/platform/service/index.ts'
import { GatewayWorld, inDefault, later } from '../gateway/http/world.ts'
import { TestAuthority, pkcs8 } from '../identity/test-authority.ts'
import { ManualTimers, seededRandom } from '../net/schedulers.ts'
import { cliHarness, runInHarness } from './harness.ts'

const world = new GatewayWorld()
const shop = service('shop', {
  call: { input: z.object({ gateway: z.string(), n: z.number().optional() }) },
  count: { input: z.object({ to: z.number(), fails: z.boolean().optional() }), output: many(z.any()) },
  echo: { input: many(z.any()), output: many(z.any()) },
  wait: { output: many(z.any()) },
  refuse: {},
  crash: {},
})
const waiting = later()
const left = later()
let url

beforeAll(async () => {
  await world.open()
  const handlers = {
    call: (input) => input,
    async *count({ to, fails }) {
      for (let n = 1; n <= to; n++) yield { error: { reason: 'Zoë', message: `${n}` } }
      if (fails) throw new ServiceError('Timeout', 'the oven is slow')
    },
    async *echo(inputs) {
      yield* inputs
    },
    async *wait(_input, { signal }) {
      signal.addEventListener('abort', () => left.resolve(0))
      waiting.resolve()
      yield await left.promise
    },
    refuse: () => Promise.reject(new ServiceError('NotFound', 'no such order', { status: 404 })),
    crash: () => Promise.reject(new Error('broken')),
  }
  await (await world.app('shop')).handle(shop, handlers).start()
  await (await world.app('shop', { namespace: 'far' })).handle({ call: () => 'far' }).start()
  await world.want(inDefault('down'), 'app')
  await world.want(inDefault('site'), 'port')
  url = `http://${(await world.gateway()).address}`
})
afterAll(() => world.close())

const run = (line, options = {}) => runInHarness(line.split(' '), options)
const failure = (code, text) => ({ code, err: expect.stringContaining(text) })

test.each([
  ['shop', 0],
  ['shop call --help', 0],
  ['shop --gateway stripe --n 3', 0],
  ['-o value far/shop call', 0],
  ['shop count --to 2', 0],
  ['-o json shop count --to 0', 0],
  ['-o json shop count --to 500 --fails', 1],
  ['shop count --to 0 --fails', 1],
  ['shop echo', 0],
  ['shop echo --json no-such-file', 2],
  ['shop call', 2],
  ['shop cont', 3],
  ['shop refuse', 1],
  ['shop crash', 1],
])('"%s" prints the same, and ends with %i, without a connection to the cluster', async (line, code) => {
  const input = '[{\n"a": 1\n}, "b"]'
  const direct = await run(line, { node: world.node, input })
  expect(direct.code).toBe(code)
  const same = { code, out: direct.out, err: direct.err, connections: [] }
  const err = direct.err.replace('nitrostate call ', `nitrostate call --gateway ${url} `)
  expect(await run(`--gateway ${url} ${line}`, { input })).toMatchObject({ ...same, err })
  expect(await run(line, { input, environment: { NITROSTATE_GATEWAY: url } })).toMatchObject(same)
})

test.each([
  ['shopp call', 3, 'did you mean shop?'],
  ['down call', 5, 'down is down'],
  ['site call', 3, 'is a website'],
  ['gett a', 2, 'Did you mean get?'],
])('"%s" ends with %i', async (line, code, text) => {
  expect(await run(line, { environment: { NITROSTATE_GATEWAY: url } })).toMatchObject(failure(code, text))
})

test('Ctrl-C ends a stream at its handler', async () => {
  const onInterrupt = (interrupt) => void waiting.promise.then(interrupt)
  expect(await run(`--gateway ${url} shop wait`, { onInterrupt })).toMatchObject({ code: 0, err: '' })
  await left.promise
})

test('other servers, broken streams and silence are explained', async () => {
  const json = { 'content-type': 'application/json' }
  const time = Object.assign(new ManualTimers(), { monotonicMs: () => 0, wallMs: () => 0 })
  const answers = {
    proxy: (response) => response.writeHead(502).end('<html>'),
    silent: () => time.fire(11_000),
    cut: (response, path) =>
      path.endsWith('describe')
        ? response.writeHead(200, json).end('{"endpoints":[{"name":"call"}]}')
        : response.writeHead(200, { 'content-type': taggedType }).end('{"item":1}\n'),
  }
  const { address } = await world.program(({ url: path }, response) => answers[path.split('/')[1]](response, path))
  const at = (prefix) => run(`--gateway http://${address}/${prefix}/ shop call`, { time })
  expect(await at('proxy')).toMatchObject(failure(5, 'status 502, is not that of a gateway'))
  expect(await at('silent')).toMatchObject(failure(5, 'did not answer within 10000 ms'))
  expect(await at('cut')).toMatchObject({ ...failure(5, 'broke off (the call may have run)'), out: '1\n' })
  expect(await run(`--gateway ${address} shop call`)).toMatchObject(failure(2, 'is a URL'))
  expect(await run(`--gateway https://${address} shop call`)).toMatchObject(failure(5, 'begin with http://'))
})

test('a direct call that reaches no instance suggests a gateway', async () => {
  const { address } = await world.program(({ socket }) => socket.destroy())
  await (await world.app('hidden', { advertise: address })).handle({ call: () => 1 }).start()
  const time = { ...systemClock, ...systemScheduler }
  expect(await run('call --timeout 100ms hidden call', { node: world.node, time })).toMatchObject(
    failure(5, '--gateway URL'),
  )
})

test('a token or a password logs in, at a gateway whose certificate is trusted', async () => {
  const closed = await new GatewayWorld().open(true)
  const folder = await mkdtemp(join(tmpdir(), 'call-gateway-'))
  onTestFinished(() => Promise.all([closed.close(), rm(folder, { recursive: true })]))
  const { auth } = closed.node
  const who = (_input, { user }) => user
  await (await closed.app('desk')).handle({ ada: who, public: who }).start()
  for (const user of ['ada', 'public']) {
    await auth.userAdd(user, { password: 'secret' })
    await auth.roleAdd(user)
    await auth.userGrantRole(user, user)
    await allowCalls(auth, user, `default/desk/${user}`)
  }
  const authority = await TestAuthority.found()
  const { certificate, key } = await authority.issue({ name: 'gateway', hosts: ['127.0.0.1'] })
  const shown = { certificates: certificate, key: pkcs8(key), covers: () => true }
  const { address } = await closed.gateway({ certificate: () => shown })
  const at = `call --gateway https://${address}`
  expect(await run(`${at} desk public`)).toMatchObject(failure(5, '--gateway-ca FILE'))

  const environment = { NITROSTATE_GATEWAY_CA: join(folder, 'ca.pem'), HOME: folder, NITROSTATE_PASSWORD: 'secret' }
  await writeFile(environment.NITROSTATE_GATEWAY_CA, authority.certificate)
  expect((await run(`${at} desk public`, { environment })).out).toBe('"public"\n')
  for (const line of ['desk', 'desk ada'])
    expect(await run(`${at} ${line}`, { environment })).toMatchObject(failure(1, 'login --with-token'))

  const { context, outcome } = cliHarness({ environment })
  const connect = async ({ user, password }) => ({ ...(await auth.authenticate(user, password)), close() {} })
  expect(outcome(await runCli(`${at} --user ada desk ada`.split(' '), { ...context, connect })).out).toBe('"ada"\n')

  await run('login --with-token', { environment, input: (await auth.authenticate('ada', 'secret')).token })
  expect(await run(`${at} desk ada`, { environment })).toMatchObject({ out: '"ada"\n', connections: [] })
  // This address is not loopback, but could reach only the same gateway.
  const plain = `call --gateway http://${address.replace('127.0.0.1', '0.0.0.0')} desk ada`
  expect(await run(plain, { environment })).toMatchObject(failure(1, 'plain text'))
})

test.each([1, 2, 3])(
  'a stream is read alike in any pieces, and none that is cut passes for whole (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    const items = ['{"end":true}', '"a\\nb"', '12345678901234567890']
    const whole = `${items.map((item) => `{"item":${item}}\n`).join('')}{"end":true}\n`
    const read = async (text) => {
      const found = []
      for await (const item of readTaggedLines(text.match(new RegExp(`[^]{1,${1 + (random.u32() % 30)}}`, 'g'))))
        found.push(item)
      return found
    }
    for (let length = 1; length < whole.length; length++) {
      expect(await read(whole)).toEqual(items)
      await expect(read(whole.slice(0, length))).rejects.toMatchObject({ code: 'ConnectionClosed' })
    }
  },
)
