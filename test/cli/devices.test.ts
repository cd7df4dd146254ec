/** How a person logs a device in, and learns its id. */
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { TrustWorld } from '../node/trust/world.ts'
import { runInHarness } from './harness.ts'

test('login and trust whoami print the id that trust devices lists, and a service has none', async () => {
  const world = new TrustWorld()
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-devices-'))
  onTestFinished(() => world.close().then(() => rm(directory, { recursive: true })))
  const node = await world.node()
  const run = (...words: string[]) => runInHarness([...words, '--identity', join(directory, 'identity.json')])

  const { err } = await run('login', (await node.trust.invite({ user: 'ada' })).invite)
  const [{ id }] = await node.trust.devices('ada')
  expect(err).toContain(`This device has the id ${id}\n`)
  const asked = await run('trust', 'whoami', '-o', 'json')
  expect([JSON.parse(asked.out), asked.connections]).toEqual([{ user: 'ada', device: id }, []])
  expect((await run('whoami')).err).toContain('nitrostate trust whoami')

  const service = await run('login', (await node.trust.invite({ service: 'shop/cart' })).invite)
  expect([service.code, service.err]).toEqual([0, expect.not.stringContaining('This device')])
})

test('a login that has ended just after using its invite can be repeated, but only on that device', async () => {
  const world = new TrustWorld()
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-devices-'))
  onTestFinished(() => world.close().then(() => rm(directory, { recursive: true })))
  const node = await world.node()
  const { invite } = await node.trust.invite({ user: 'ada' })
  const login = (device: string) => runInHarness(['login', invite, '--identity', join(directory, device, 'id.json')])

  const issue = vi
    .spyOn(node.nodeTrust.authority, 'issue')
    .mockRejectedValue(new NitroError('InvalidArgument', 'interrupted'))
  expect((await login('own')).code).not.toBe(0)
  issue.mockRestore()
  expect((await login('other')).err).toContain('used up')
  expect((await login('own')).code).toBe(0)
  expect(await readdir(join(directory, 'own'))).toEqual(['id.json'])
  expect(await node.trust.devices('ada')).toHaveLength(1)
  expect((await login('own')).err).toContain('used up')
})
