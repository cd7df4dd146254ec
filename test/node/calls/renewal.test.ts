/** A client renews its login for every control call, streams included. */
import { expect, test, vi } from 'vitest'
import { connect } from '../../../src/client/index.ts'
import { controlCalls } from '../../../src/wire/calls/all.ts'
import { CallsWorld, methodSamples, outcomeOf, protocolSamples } from './samples.ts'

const samples = { ...protocolSamples, ...methodSamples }
const authTokenTtlMs = 5_000
const root = { user: 'root', password: 'secret' }
const open = (world, options = root) => connect({ endpoints: ['a:1'], ports: world.clientPorts, ...options })
const backup = (client) => outcomeOf(client, 'snapshot', [])

/** Gives each call a client of its own, so that no call profits from a login that another has renewed. */
async function outcomes(isEnabled, meanwhile) {
  using world = new CallsWorld()
  await using node = await world.node({ authTokenTtlMs })
  if (isEnabled) await node.auth.enable()
  const clients = new Map()
  for (const name in samples) clients.set(name, await open(world))
  await meanwhile(node, world)
  const seen = {}
  for (const [name, client] of clients) {
    seen[name] = await outcomeOf(client, name, samples[name])
    await client.close()
  }
  return seen
}

test('every row has a sample', () => {
  expect(Object.keys(samples).sort()).toEqual(Object.keys(controlCalls).sort())
})

let fresh

test.each([
  ['the token has expired', true, (_, world) => world.pass(2 * authTokenTtlMs)],
  ['authentication was enabled', false, (node) => node.auth.enable()],
  ['authentication was disabled and enabled again', true, ({ auth }) => auth.disable().then(() => auth.enable())],
  ['another user was added', true, ({ auth }) => auth.userAdd('zoe', { noPassword: true })],
])('every call answers as for a fresh login after %s', async (_, isEnabled, meanwhile) => {
  fresh ??= await outcomes(true, () => undefined)
  expect(await outcomes(isEnabled, meanwhile)).toEqual(fresh)
})

test('streams that are refused together share one new token, each time that it expires', async () => {
  using world = new CallsWorld()
  await using node = await world.node({ authTokenTtlMs })
  await node.auth.enable()
  await using client = await open(world)
  const authenticate = vi.spyOn(node.auth, 'authenticate')
  for (const round of [1, 2]) {
    await world.pass(2 * authTokenTtlMs)
    expect(await Promise.all([backup(client), backup(client)])).toEqual(['[bytes]', '[bytes]'])
    expect(authenticate).toHaveBeenCalledTimes(round)
  }
})

test('a stream fails without further attempts if the client cannot log in again', async () => {
  using world = new CallsWorld()
  await using node = await world.node()
  await node.auth.enable()
  await using byPassword = await open(world)
  await using byToken = await open(world, { token: byPassword.token })
  await node.auth.userChangePassword('root', 'another')
  const authenticate = vi.spyOn(node.auth, 'authenticate')
  expect(await backup(byPassword)).toMatch(/^AuthFailed/)
  expect(await backup(byToken)).toMatch(/^InvalidAuthToken/)
  expect(authenticate).toHaveBeenCalledTimes(1)
})

test('after a new login, a stream has no time limit but the one that its caller gave', async () => {
  using world = new CallsWorld()
  await using node = await world.node({ authTokenTtlMs })
  await node.auth.enable()
  await using client = await open(world, { ...root, timeoutMs: 1_000 })
  node.service.snapshot = async function* () {
    yield Uint8Array.of(1)
    await world.pass(2 * authTokenTtlMs)
  }
  await world.pass(2 * authTokenTtlMs)
  expect(await backup(client)).toBe('[bytes]')
  expect(await outcomeOf(client, 'snapshot', [{ timeoutMs: 1_000 }])).toMatch(/^Timeout/)
})

test('a request that waits for a new login keeps to its time limit and its signal', async () => {
  using world = new CallsWorld()
  await using node = await world.node()
  await using client = await open(world)
  await node.auth.enable()
  vi.spyOn(node.auth, 'authenticate').mockReturnValue(new Promise(() => {}))
  const startedMs = world.time.monotonicMs()
  await expect(client.admin.removeMember('a', { timeoutMs: 300 })).rejects.toMatchObject({
    code: 'Timeout',
    executed: 'no',
  })
  const stop = new AbortController()
  void world.pass(300).then(() => stop.abort(new Error('enough')))
  await expect(client.admin.members({ signal: stop.signal })).rejects.toThrow('enough')
  expect(world.time.monotonicMs() - startedMs).toBeLessThan(1_000)
})
