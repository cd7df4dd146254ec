/** The CLI command `draw` (random beacon), and how other commands report its key. Nodes run under virtual time. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { DrawsStatus, NodeStatus } from '../../src/api/index.ts'
import { errorText, runCli } from '../../src/cli/index.ts'
import { shareNotes } from '../../src/cli/draw-status.ts'
import { connect as connectTo } from '../../src/client/index.ts'
import { nodeFiles, saveSnapshotFile } from '../../src/disk/index.ts'
import { DrawingCluster, missing } from '../node/draws/cluster.ts'
import { cliHarness, nodeStatus, runInHarness, type Outcome } from './harness.ts'

let cluster: DrawingCluster
beforeEach(() => void (cluster = new DrawingCluster()))
afterEach(() => cluster.end())

async function run(line: string): Promise<Outcome> {
  const { context, outcome } = cliHarness({ invocation: 'npx nitrostate' })
  const connect: typeof context.connect = (options) => connectTo({ ...options, ports: cluster.world.clientPorts })
  return outcome(await runCli([...line.split(' '), '--endpoints', 'a:1'], { ...context, connect }))
}

describe('draw', () => {
  test.each(['draw', 'draw a --key', 'draw a --new-key', 'draw --key --new-key'])('"%s" asks nobody', async (line) => {
    const err = expect.stringContaining('hint: see "nitrostate draw --help"')
    expect(await runInHarness(line.split(' '))).toMatchObject({ code: 2, err, connections: [] })
  })

  test('notes that key and new-key without dashes are names', async () => {
    await cluster.start('a', { listen: 'a:1' })
    const out = expect.stringMatching(/^[0-9a-f]{64}\n$/)
    for (const name of ['key', 'new-key'])
      expect(await run(`draw ${name}`)).toMatchObject({ code: 0, out, err: expect.stringContaining(`mean --${name}?`) })
    expect(await run('draw keys')).toMatchObject({ code: 0, out, err: '' })
  })

  test('without a majority leads to status, and after --new-key to the key', async () => {
    await cluster.form('a', 'b', 'c')
    await run('draw one')
    await cluster.heldBy('a', 'b', 'c')
    await cluster.node('a').admin.transferLeadership('a')
    // Key generation is still in progress when the deadline passes.
    for (const name of ['a', 'b', 'c']) {
      cluster.habits.set(name, (honest) => ({ deal: (task) => cluster.world.pass(2000).then(() => honest.deal(task)) }))
    }
    expect((await run('draw --new-key --timeout 1s')).err).toMatch(/^hint: "npx nitrostate draw --key" shows whether/m)
    await cluster.stop('b')
    await cluster.stop('c')
    for (const line of ['draw two', 'draw --key']) {
      const { code, err } = await run(line)
      expect([code, err], line).toEqual([5, expect.stringMatching(/^hint: .*"npx nitrostate status --cluster"/m)])
      expect(err).not.toContain('nitrostate dev')
    }
    expect((await run('status --cluster')).out).toMatch(/^b:1 .*\nc:1 /m)
  })

  test('takes no name that is empty or too long', async () => {
    await cluster.start('a', { listen: 'a:1' })
    for (const name of ['', 'x'.repeat(1025)])
      expect(await run(`draw ${name}`)).toMatchObject({ code: 2, err: expect.stringContaining('1 to 1024') })
  })

  test('says why a member cannot draw, and so does status', async () => {
    cluster.lacksPackage('a')
    await cluster.start('a', { listen: 'a:1' })
    for (const line of ['draw one', 'draw --key', 'draw --new-key']) {
      const { code, out, err } = await run(line)
      expect([code, out], line).toEqual([5, ''])
      expect(err).toContain(`${missing} on a\n`)
    }
    const { code, err } = await run('status')
    expect([code, err.split('\n')[0]]).toEqual([0, `a holds no share of the key of draws: ${missing}.`])
  })

  test('does not advise to delete names when there are too many', () => {
    const full = new NitroError('LimitExceeded', '', { details: { name: 'drawNames', limit: 1_000_000 } })
    expect(errorText(full, 'nitrostate', { words: ['draw'] })).toMatch(
      /1,000,000 names.*\nhint: names are never deleted/,
    )
  })
})

test('when one of the last two holders is away, draw, status and member each say so', async () => {
  cluster.lacksPackage('c')
  await cluster.form('a', 'b', 'c')
  await run('draw one')
  await cluster.heldBy('a', 'b')
  const all = JSON.parse((await run('status --cluster -o json')).out)
  expect(all[2].draws).toEqual({ hasShare: false, holders: ['a', 'b'], threshold: 2, unable: missing })
  await cluster.stop('b')
  const away = "needs 2 holders of the key (a, b), and b can't be reached"
  const { code, err } = await run('draw two')
  expect([code, ...err.split('\n')]).toEqual([
    ...[5, `error: Unavailable: a draw ${away}`],
    ...[expect.stringMatching(/^hint: .*"npx nitrostate status --cluster"/), ''],
  ])
  expect((await run('status --cluster')).err).toContain(`\nA draw ${away}.\n`)
  expect((await run('member remove b')).err).toContain(missing)
  cluster.habits.clear()
  for (const line of ['member remove b', 'member replace b']) {
    const refused = await run(line)
    expect([refused.code, ...refused.err.split('\n')]).toEqual([
      ...[1, expect.stringMatching(/^error: UnsafeMembershipChange: without b too few .*: b can't be reached$/)],
      ...[expect.stringMatching(/^hint: .*try again, or .* for good with "npx nitrostate draw --new-key"$/), ''],
    ])
  }
})

test('snapshot restore tells of the new key, but only if the backup has one', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'nitrostate-restore-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  cluster.lacksPackage('a')
  await cluster.start('a', { listen: 'a:1' })
  await cluster.node('a').store.put('k', 'v')
  const restored = async (name: string): Promise<Outcome> => {
    const file = join(folder, `${name}.snap`)
    await saveSnapshotFile(nodeFiles, file, cluster.node('a').admin.snapshot())
    const target = ['--name', 'b', '--data-dir', join(folder, name), '--listen', 'b:1', '-o', 'json']
    return runInHarness(['snapshot', 'restore', file, ...target])
  }
  // This leaves a name in the state, but no key.
  await run('draw one')
  expect(await restored('without')).toMatchObject({ code: 0, err: expect.not.stringContaining('draw') })
  cluster.habits.clear()
  await run('draw --key')
  const { out, err } = await restored('with')
  expect(err).toMatch(/new key of draws.*before the next draw: "nitrostate draw --key"[^]*after it get other/)
  expect(Object.keys(JSON.parse(out))).toEqual(['clusterId', 'revision', 'records'])
})

describe('the notes of status', () => {
  const node = (name: string, draws: Partial<DrawsStatus>, more: Partial<NodeStatus> = {}): NodeStatus =>
    nodeStatus({ name, draws: { hasShare: false, holders: ['a', 'b'], threshold: 2, unable: '', ...draws }, ...more })

  test('are none while enough holders answer, and before there is a key', () => {
    expect(shareNotes([node('a', { hasShare: true, holders: ['a', 'b', 'c'] })], ['c'])).toEqual([])
    expect(shareNotes([node('a', { holders: [], threshold: 0 }), nodeStatus()], [])).toEqual([])
  })

  test('give each member without a share its reason', () => {
    expect(shareNotes([node('c', {}), node('d', {}), node('e', {}, { role: 'learner' })], [])).toEqual([
      'c, d hold no share of the key of draws: the next resharing provides one.',
      'e holds no share of the key of draws: only voters do.',
    ])
    const holders = Array.from({ length: 15 }, (_, at) => `n${at}`)
    expect(shareNotes([node('z', { holders })], [])).toEqual([expect.stringContaining('at most 15 voters')])
  })

  test('believe the member that has applied most that the key is lost', () => {
    expect(
      shareNotes([node('a', { hasShare: true }), node('b', { holders: ['a'] }, { appliedIndex: 11 })], []),
    ).toEqual([
      "b holds no share of the key of draws: the key can't be reshared.",
      'A draw needs 2 holders of the key, and only a is left.',
      'hint: "nitrostate draw --new-key" makes another key',
    ])
  })
})
