/** How the command line guards the key of draws in a BFT cluster. Nodes run under virtual time. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { runCli } from '../../src/cli/index.ts'
import { connect as connectTo } from '../../src/client/index.ts'
import { makeOperatorKey } from '../../src/identity/index.ts'
import { DrawsRuntime } from '../../src/replica/draws/index.ts'
import { simulatedSharing } from '../../src/testing/ports/secret-sharing.ts'
import { DrawingCluster } from '../node/draws/cluster.ts'
import { cliHarness, type Outcome } from './harness.ts'

let cluster: DrawingCluster
let directory: string
/** The members that cannot hold a share. */
let unable: string[]

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'nitrostate-'))
  const { publicKey } = await makeOperatorKey(join(directory, 'operator.key'))
  unable = ['d']
  cluster = new DrawingCluster()
  cluster.world.usual = { consensus: 'bft', operator: publicKey }
  cluster.world.sharing = (name) => ({
    ...simulatedSharing(),
    open: async () => (unable.includes(name) ? 'no thread' : undefined),
  })
  await cluster.form('a', 'b', 'c', 'd')
  cluster.nodes.set('e', await cluster.world.open('e', { join: ['a:1'] }))
})

afterEach(async () => {
  vi.restoreAllMocks()
  await cluster.end()
  await rm(directory, { recursive: true })
})

async function run(line: string, ...more: string[]): Promise<Outcome> {
  const { context, outcome } = cliHarness()
  const ports = cluster.world.clientPorts
  const connect: typeof context.connect = (options) => connectTo({ ...options, ports })
  const words = [...line.split(' '), ...more, '--endpoints', 'a:1']
  return outcome(await runCli(words, { ...context, clock: ports.clock, scheduler: ports.scheduler, connect }))
}

const signed = (line: string): Promise<Outcome> => run(line, '--operator-key', join(directory, 'operator.key'))

test('a cluster that never drew changes its members without a word about draws', async () => {
  expect(await signed('member add e e:1')).toMatchObject({ code: 0, err: '' })
  await cluster.node('e').ready()
  await cluster.stop('b')
  expect(await signed('member remove b')).toMatchObject({ code: 0, err: '' })
  expect(cluster.node('a').status().draws).toBeUndefined()
})

test('a change waits for the dealing that the previous one began', async () => {
  await run('draw --key')
  expect(await signed('member add e e:1')).toMatchObject({ code: 0 })
  expect(await signed('member remove b --timeout 30s')).toMatchObject({ code: 0 })
  expect(cluster.node('a').status().draws?.holders).toEqual(['a', 'c', 'e'])
})

test('a change that leaves two holders needs --force, even if the member that is asked hides the key', async () => {
  await run('draw --key')
  unable.push('e')
  await signed('member add e e:1')
  const { status } = Object.getOwnPropertyDescriptors(DrawsRuntime.prototype)
  vi.spyOn(DrawsRuntime.prototype, 'status').mockImplementation(function (this: DrawsRuntime) {
    return this['context'].self === 1 ? undefined : status.value?.call(this)
  })
  const { code, err } = await signed('member remove b --timeout 2s')
  expect(code).not.toBe(0)
  expect(err).toMatch(/UnsafeMembershipChange: 3 of the holders .* c reports that only a, c would: .*--force/)
  expect(await signed('member remove b --force')).toMatchObject({ code: 0 })
})

test("a new key needs the operator's key", async () => {
  const { out: old } = await run('draw --key')
  expect((await run('draw --new-key')).err).toMatch(/^error: PermissionDenied: .*\nhint: give --operator-key/)
  const renewed = await signed('draw --new-key')
  expect(renewed.code).toBe(0)
  expect(renewed.out).not.toBe(old)
})

test('a mistake about the operator changes nothing, and its hint names the way forward', async () => {
  const other = await makeOperatorKey(join(directory, 'other.key'))
  cluster.nodes.set('f', await cluster.world.open('f', { join: ['a:1'], operator: other.publicKey }))
  expect((await signed('member add f f:1')).err).toContain(`f was started with --operator ${other.publicKey}`)
  expect((await run('member remove d', '--operator-key', join(directory, 'other.key'))).err).toMatch(
    /^hint: give --operator-key/m,
  )
  expect((await run('member update d d:2')).err).toMatch(/^hint: .*member update .* --operator-key/m)
  expect((await run('member list -o value')).out).toBe('a\nb\nc\nd\n')
})
