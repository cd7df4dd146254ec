/** An encrypted cluster is restored elsewhere, on real nodes: what `restore` says, and what identity files learn. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runCli } from '../../src/cli/index.ts'
import { connect } from '../../src/client/index.ts'
import { readIdentityFile, writeIdentityFile } from '../../src/identity/index.ts'
import type { Node } from '../../src/node/index.ts'
import { freePorts } from '../e2e/harness/index.ts'
import { TrustWorld } from '../node/trust/world.ts'
import { box, type Outcome } from './box.ts'

const world = new TrustWorld()
const sizes = { logSegmentBytes: 1 << 20 }
let home = ''
let old: Node
const at = (name: string): string => join(home, name)
const remembered = async (): Promise<unknown> => (await readIdentityFile(at('ada.json')))?.endpoints

async function run(...args: string[]): Promise<Outcome> {
  const { context, outcome } = box({ environment: { NITROSTATE_IDENTITY: at('ada.json') } })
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
  expect(err).toMatch(/^Without --keys, the secrets of apps are lost, and these must be invited anew: .*ada/)
  expect(err).toContain('Add --tls on and --services if the old servers had them.')
})

test('an identity learns new addresses from --endpoints, but only of its own cluster, and once the old one is gone', async () => {
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`
  const before = [old.address]
  expect((await restore('new', listen, '--keys', at('old'))).err).not.toContain('are lost')
  await world.node({ dataDir: at('new'), listen, sizes })
  const stranger = await world.bareNode()
  expect(await run('get', 'a', '--endpoints', listen)).toMatchObject({ code: 0, err: '' })
  await old.close()
  expect(await run('put', 'b', '1', '--endpoints', stranger.address)).toMatchObject({ code: 0, err: '' })
  expect(await remembered()).toEqual(before)
  expect((await run('get', 'a', '--timeout', '200ms')).err).toContain('if the cluster has moved, give --endpoints once')

  expect((await run('get', 'a', '--endpoints', listen)).err).toContain(`it has new ones: ${listen}`)
  expect(await remembered()).toEqual([listen])
  expect(await run('get', 'a')).toMatchObject({ code: 0, err: '' })
}, 30_000)
