/** How a person learns the id of a device. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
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
