/**
 * The CLI's saved environments, in a temporary home directory. `npm run e2e -- run served` logs in to a real cluster.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { bytesOf, wantedKey } from '../../src/platform/runner/codec.ts'
import { runInHarness, type HarnessOptions, type Outcome } from './harness.ts'
import { FakeStore } from './fake-store.ts'

let home = ''
beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'nitrostate-env-'))))
afterEach(() => rmSync(home, { recursive: true }))

const run = (line: string, { environment, ...options }: HarnessOptions = {}): Promise<Outcome> =>
  runInHarness(line.split(' '), { ...options, environment: { HOME: home, ...environment } })

async function useProd(): Promise<void> {
  await run('env add prod --namespace Shop')
  await run('env use prod')
  await run('login --with-token', { input: 'token-of-prod' })
}

test('login writes into the environment in use, and each has its own', async () => {
  await run('login --with-token', { input: 'token-of-local' })
  await useProd()
  expect((await run('range')).logins).toEqual(['token-of-prod'])
  expect((await run('range', { environment: { NITROSTATE_ENV: 'local' } })).logins).toEqual(['token-of-local'])
  await run('env remove prod')
  expect((await run('range')).logins).toEqual(['token-of-local'])
})

test('an environment without a login reaches no cluster, least of all the local one', async () => {
  await run('env add prod')
  await run('env use prod')
  expect(await run('put a 1')).toMatchObject({ code: 2, connections: [], err: expect.stringContaining('login') })
  expect(await run('put a 1', { environment: { NITROSTATE_ENV: 'prdo' } })).toMatchObject({ code: 2, connections: [] })
})

test('outside local, commands that change something say where, and others do not', async () => {
  expect((await run('put a 1')).err).toBe('')
  await useProd()
  expect((await run('put a 1')).err).toBe('prod/shop:\n')
  expect((await run('del a')).err).toBe('prod/shop:\n')
  expect((await run('service config rollback billing 1 --namespace other')).err).toMatch(/^prod\/other:\n/)
  expect((await run('range --count')).err).toBe('')
})

test.each([
  ['trust rotate', 1],
  ['trust rotate --finish', 1],
  ['trust rotate --status', 0],
  ['trust renew', 1],
  ['member fuel 500M', 1],
  ['member fuel', 0],
  ['lease keep 7 --once', 1],
  ['service stop mailer', 1],
  ['service update mailer --restart', 1],
  ['service config set mailer a 1', 1],
])('outside local, "%s" names its environment %i times', async (line, times) => {
  await useProd()
  expect((await run(line)).err.match(/^prod\/shop:$/gm) ?? []).toHaveLength(times)
})

test('outside local, a removal is asked for, and only yes goes on', async () => {
  const store = new FakeStore()
  const wanted = { release: 1, instances: 1, running: true, single: false, on: {}, memoryMb: 0 }
  await store.put(wantedKey({ namespace: 'shop', name: 'mailer' }), bytesOf(wanted))
  await useProd()
  const refused = await run('service remove mailer', { store, typed: ['\n'] })
  expect(refused).toMatchObject({ code: 1, err: expect.stringMatching(/\[y\/N\] Nothing was changed/) })
  expect((await run('service remove mailer', { store, typed: ['y\n'] })).err).not.toContain('Nothing was changed')
})

test('the list shows which is in use', async () => {
  await useProd()
  expect(JSON.parse((await run('env list -o json')).out)).toMatchObject([
    { name: 'local', inUse: false },
    { name: 'prod', inUse: true, namespace: 'shop' },
  ])
})

test.each([
  ['env add local', 2, 'already'],
  ['env add ../x', 2, 'is no name'],
  ['env add test no-such-file', 2, 'there is no identity file'],
  ['env add test --namespace a/b', 2, 'letters, digits and dashes'],
  ['env use nope', 3, 'there are local'],
  ['env remove local', 2, 'built in'],
])('%s is refused', async (line, code, message) => {
  expect(await run(line)).toMatchObject({ code, err: expect.stringContaining(message) })
  expect((await run('env list -o value')).out).toBe('local\n')
})

test('a damaged list is named', async () => {
  mkdirSync(join(home, '.config/nitrostate'), { recursive: true })
  writeFileSync(join(home, '.config/nitrostate/environments.json'), '{"use":1}')
  expect(await run('put a 1')).toMatchObject({
    code: 2,
    connections: [],
    err: expect.stringContaining('environments.json'),
  })
})
