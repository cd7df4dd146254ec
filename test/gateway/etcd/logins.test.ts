/** Queued logins at the etcd gateway whose callers disconnect before they are processed. */
import { request as httpRequest } from 'node:http'
import { expect, test, vi } from 'vitest'
import type { Secrets } from '../../../base/index.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { without } from '../../support/protocol.ts'
import { openWorld } from './world.ts'
import type { World } from './world.ts'

/** Starts a login, and returns a function that disconnects. */
type Begin = (world: World, name: string) => () => void

const byJson: Begin = ({ address }, name) => {
  const [host, port] = address.split(':')
  const request = httpRequest({ host, port, path: '/v3/auth/authenticate', method: 'POST' })
  request.on('error', () => {})
  request.end(JSON.stringify({ name, password: 'wrong' }))
  return () => request.destroy()
}

const byGrpc: Begin = ({ caller }, name) => {
  const call = caller.open('etcdserverpb.Auth/Authenticate', 'AuthenticateRequest')
  call.send({ name, password: 'wrong' })
  call.end()
  return () => call.cancel()
}

test.skipIf(without('users')).each([
  ['JSON', byJson],
  ['gRPC', byGrpc],
])('no password is hashed for who has hung up, by %s', async (_way, begin) => {
  const hashed: string[] = []
  let held = Promise.resolve()
  const secrets: Secrets = {
    ...simulatedSecrets,
    derive: (password, ...rest) => {
      hashed.push(password)
      return held.then(() => simulatedSecrets.derive(password, ...rest))
    },
  }
  const world = await openWorld({ ports: { secrets } })
  const { auth } = world.node
  await auth.userAdd('root', { password: 'secret' })
  await auth.userGrantRole('root', 'root')
  await auth.enable()
  let release: () => void = () => undefined
  held = new Promise((resolve) => (release = resolve))
  hashed.length = 0
  const first = auth.authenticate('root', 'first').catch(() => 'refused')
  const signals: AbortSignal[] = []
  const authenticate = auth.authenticate.bind(auth)
  const called = vi.spyOn(auth, 'authenticate')
  const allWait = new Promise<void>((resolve) => {
    called.mockImplementation((name, password, options) => {
      signals.push(options?.signal as AbortSignal)
      // Wrong passwords delay only the address that sends them.
      expect(options?.address).toBe('127.0.0.1')
      if (signals.length === 3) resolve()
      return authenticate(name, password, options)
    })
  })
  const hangUps = ['root', 'root', 'nobody'].map((name) => begin(world, name))
  await allWait
  called.mockRestore()
  const noticed = signals.map((signal) => new Promise((resolve) => signal.addEventListener('abort', resolve)))
  for (const hangUp of hangUps) hangUp()
  await Promise.all(noticed)
  release()
  expect(await first).toBe('refused')
  await auth.authenticate('root', 'secret')
  expect(hashed).toEqual(['first', 'secret'])
  await world.close()
})
