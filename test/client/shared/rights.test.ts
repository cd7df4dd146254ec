/**
 * Authorization on a shared connection. The connection presents a root certificate, whose rights its logins must not
 * inherit.
 */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { systemClock, systemScheduler, utf8 } from '../../../base/index.ts'
import type { Identity } from '../../../src/client/index.ts'
import { SharedClient } from '../../../src/client/shared/shared-client.ts'
import type { SharedLogin } from '../../../src/client/shared/shared-client.ts'
import type { Node } from '../../../src/node/index.ts'
import { createStore } from '../../../src/store/index.ts'
import type { CallParams } from '../../../src/wire/index.ts'
import { TrustWorld, until } from '../../node/trust/world.ts'

const world = new TrustWorld()
const tokens: Record<string, string> = {}
let node: Node, identity: Identity, shared: SharedClient

beforeAll(async () => {
  node = await world.node()
  identity = await world.identity(node, { user: 'boss', role: 'root' })
  for (const name of ['ann', 'ben']) {
    await node.auth.userAdd(name, { password: 'secret' })
    await node.auth.roleAdd(name)
    await node.auth.userGrantRole(name, name)
    await node.auth.roleGrantPermission(name, { access: 'readwrite', key: name })
    tokens[name] = (await node.auth.authenticate(name, 'secret')).token
  }
})
beforeEach(() => void (shared = new SharedClient({ endpoints: () => [node.address], identity, loginsMax: 5_000 })))
afterEach(() => shared.close())
afterAll(() => world.close())

const codeOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'ok',
    ({ code }) => code,
  )
const call = (method: string, params: CallParams) => codeOf(shared['channel'].calls.read(method, params))

async function logIn(name: string) {
  const login = shared.logIn({ token: tokens[name] }, () => undefined)
  await login.validate()
  return login
}

/** A read, a write and a watch. */
function tryKey(login: SharedLogin, key: string) {
  const store = createStore(
    { command: login.command.bind(login), query: login.query.bind(login), watch: login.watch.bind(login) },
    { clock: systemClock, scheduler: systemScheduler },
  )
  return Promise.all([store.get(key), store.put(key, 'x'), store.watch({ key }).opened].map(codeOf))
}

test('the requests of one turn are each checked for their own login', async () => {
  const logins = await Promise.all(['ann', 'ben', 'nobody', 'ann'].map(logIn))
  const codes = await Promise.all(logins.map((login) => tryKey(login, 'ann')))
  expect(codes).toEqual(['ok', 'PermissionDenied', 'UserEmpty', 'ok'].map((code) => [code, code, code]))
})

test('a login that has left counts for nothing, whatever the client believes, and another one of its user stays', async () => {
  const [first, second] = [await logIn('ann'), await logIn('ann')]
  first.validate = second.validate = async () => undefined
  await call('auth.leave', { login: second.number })
  expect(await tryKey(first, 'ann')).toEqual(['ok', 'ok', 'ok'])
  await call('auth.leave', { login: first.number })
  expect(await tryKey(first, 'ann')).toEqual(['UserEmpty', 'InvalidAuthToken', 'UserEmpty'])
  first.user = 'boss'
  expect(await codeOf(first.updates('ann').append(utf8('x')))).toBe('InvalidAuthToken')
})

test('the gateway alone names users, and no root', async () => {
  expect(await call('auth.enter', { login: 1, as: 'ann' })).toBe('PermissionDenied')
  await shared.close()
  shared = new SharedClient({
    endpoints: () => [node.address],
    identity: await world.identity(node, { service: 'nitro/gateway' }),
  })
  const codes = ['ann', 'boss', 'nitro/gateway', 'eve'].map((as, at) => call('auth.enter', { login: at + 1, as }))
  expect(await Promise.all(codes)).toEqual(['ok', 'PermissionDenied', 'PermissionDenied', 'UserNotFound'])
})

test('the connection sees a room only while one of its users may read there', async () => {
  const [ann] = [await logIn('ann'), await logIn('ben')]
  const rooms = ['secret', 'ann', 'ben']
  const shown = await Promise.all(rooms.map((room) => node.store.presence(room)))
  const seats = await Promise.all(rooms.map((room) => shared.presence(room)))
  const seen = async (value: number) => {
    for (const one of shown) one.set(value)
    await until(node, () => [...(seats[2]?.others().values() ?? [])].includes(value))
    return seats.map((seat) => [...seat.others().values()])
  }
  expect(await seen(1)).toEqual([[], [1], [1]])
  ann.close()
  await shared.review()
  expect(await seen(2)).toEqual([[], [], [2]])
})

test('a connection has at most 4,096 logins, and those that were refused or closed make room', async () => {
  expect(await call('auth.enter', { login: 9_999, token: 'invented' })).toBe('InvalidAuthToken')
  const logins = await Promise.all(Array.from({ length: 4096 }, () => logIn('nobody')))
  expect(await codeOf(logIn('ann'))).toBe('LimitExceeded')
  logins[0]?.close()
  expect(await codeOf(logIn('ann'))).toBe('ok')
})

test.each([undefined, -1, 1.5, '1'])('%s is no number of a login', async (login) => {
  expect(await call('auth.enter', { login })).toBe('MalformedFrame')
})

test('two users have room for more cursors than one client', async () => {
  await Promise.all(['ann', 'ben'].map(logIn))
  const onlooker = await node.store.presence('ben')
  const large = 'x'.repeat(8000)
  for (let at = 0; at < 500; at++) (await shared.presence('ben')).set(large)
  await until(node, () => onlooker.others().size >= 500)
  await shared.review()
  expect([...onlooker.others().values()].filter((value) => value === large).length).toBe(500)
})

test('wrong tokens take no place, and a known login does not wait for them', async () => {
  await shared.close()
  shared = new SharedClient({ endpoints: () => [node.address], identity, loginsMax: 2 })
  const ann = await logIn('ann')
  const wrong = Array.from({ length: 200 }, (_, at) =>
    codeOf(shared.logIn({ token: `wrong${at}` }, () => undefined).validate()),
  )
  const late = [codeOf(logIn('ben')), codeOf(logIn('ben'))]
  expect(await Promise.race([ann.validate().then(() => 'ann'), wrong.at(-1)])).toBe('ann')
  expect(await Promise.all(late)).toEqual(['ok', 'Overloaded'])
})

test('large answers are asked for two at a time', async () => {
  const log = (await logIn('ben')).updates('ben')
  await log.append(new Uint8Array(300_000))
  const underWay = await Promise.all(
    Array.from({ length: 20 }, () => log.read().then(() => shared['channel'].queries.pending)),
  )
  expect(Math.max(...underWay)).toBeLessThanOrEqual(2)
})

test('a write outlasts many changes of roles that each come between its login and itself', async () => {
  const ann = await logIn('ann')
  const show = ann.validate.bind(ann)
  let changes = 0
  ann.validate = () => show().then(() => (changes < 20 ? node.auth.roleAdd(`role${changes++}`) : undefined))
  await ann.validate()
  expect([await codeOf(ann.updates('ann').append(utf8('x'))), changes]).toEqual(['ok', 20])
})
