/** Holds each row of the table of a member's files to what it says, on whole members under virtual time. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { fromHex, replaceFile, silentLogger, utf8 } from '../../base/index.ts'
import { defineProgram } from '../../execution/index.ts'
import { AlarmFile } from '../../src/replica/divergence/alarm-file.ts'
import { memberFileNames, memberFiles, smallFilesIn } from '../../src/replica/index.ts'
import { MoveFile } from '../../src/replica/members/move-file.ts'
import { encodeSaved } from '../../src/replica/upgrade/progress.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../src/disk/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

const released = JSON.parse(readFileSync(new URL('../compat/stored/small-files.json', import.meta.url), 'utf8'))
const onBft = ['votes', 'epochs', 'evidence']

async function formed(consensus, size = consensus === 'bft' ? 4 : 3) {
  const world = cluster(size, { seed: 1, consensus, scrubIntervalMs: 1_000 })
  for (const name of world.names) {
    const { disk, interrupter } = world.member(name)
    const methods = { fine() {}, endless: () => interrupter.spend(Infinity) }
    world.install(name, [defineProgram({ name: 'p', version: 1, methods })])
    disk.space.capacityBytes = 64 << 20
  }
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  return world
}

/** Returns whether n1 serves again. */
async function restart(world, whileDown = async (_files) => {}) {
  world.stop('n1')
  await world.until(() => !world.isRunning('n1'), 20_000)
  await world.prepare('n1', whileDown)
  world.start('n1')
  return world.until(() => world.node('n1')?.status().ready === true, 10_000)
}

const planted = (write) => async (world, name) => expect(await restart(world, (files) => write(files, name))).toBe(true)
const ofRelease = planted((files, name) =>
  replaceFile(files, 'data', name, fromHex(Object.values(released).find((sample) => name in sample)[name])),
)

/** Gives n1 a file that not every member has. A file that none of these makes fails its test. */
const makers = {
  shares: (world) => world.answer(world.node('n1').draws.draw('first')),
  calls: (world) => world.answer(world.node('n1').programs.p.fine()),
  'interrupted-calls': (world) =>
    expect(world.answer(world.node('n1').programs.p.endless())).rejects.toMatchObject({ code: 'CallInterrupted' }),
  epochs(world) {
    const { admin } = world.node('n1')
    const clusterId = fromHex(world.node('n1').status().clusterId)
    return world.answer(admin.changeMembers(world.signChange({ clusterId, epoch: 0, leaving: [], joining: [] })))
  },
  divergence: planted(async (files) => {
    const file = new AlarmFile(smallFilesIn(files, 'data').divergence, silentLogger)
    file.update({ hasStopped: true })
    await file.written
  }),
  moves: planted((files) => {
    const { moves } = smallFilesIn(files, 'data')
    new MoveFile(moves, silentLogger).save({ settledAt: 'n1:7400', replaced: new Map() })
    return moves.idle()
  }),
  upgrade: planted((files) => replaceFile(files, 'data', 'upgrade', encodeSaved({ flag: 0, ranMs: 0, savedAtMs: 0 }))),
  evidence: ofRelease,
  secret: ofRelease,
  // Only a replica with `discover` reads it: see `../node/replicas/other-clusters.test.ts`.
  conflict: planted((files) => replaceFile(files, 'data', 'conflict', utf8('any content'))),
  trial: planted((files) => replaceFile(files, 'data', 'trial', utf8('any content'))),
  origin: planted((files) => replaceFile(files, 'data', 'origin', utf8(`${'ab'.repeat(32)} 7 0`))),
  'set-aside': planted(async (files) => {
    await files.makeDirectory('data/set-aside/1')
    await replaceFile(files, 'data/set-aside/1', 'identity', await files.readFile('data/identity'))
  }),
}

const bytesAt = (world, path) => world.member('n1').disk.image().get(path)?.slice()

function flipBit(world, path) {
  const head = bytesAt(world, path).subarray(0, 8)
  world.member('n1').disk.overwrite(path, head, head.with(7, head[7] ^ 1))
}

async function withFile(name) {
  const world = await formed(onBft.includes(name) ? 'bft' : 'raft')
  await makers[name]?.(world, name)
  await world.run(2_000)
  const paths = [...world.member('n1').disk.image()]
    .filter(([path, bytes]) => `${path}/`.startsWith(`data/${name}/`) && bytes.length > 0)
    .map(([path]) => path)
  expect(paths, `makers must give the member its file ${name}`).not.toEqual([])
  return { world, paths }
}

test.each(memberFileNames(({ scrub }) => scrub === 'rewrite' || scrub === 'erase'))(
  'scrubbing repairs a flipped bit in %s, and a start treats one as the table says',
  async (name) => {
    const { world } = await withFile(name)
    const path = `data/${name}`
    const intact = bytesAt(world, path)
    flipBit(world, path)
    expect(bytesAt(world, path)).not.toEqual(intact)
    await world.run(2_000)
    expect(bytesAt(world, path)).toEqual(intact)
    expect(await restart(world)).toBe(true)
    expect(world.violations.found).toEqual([])
    expect(await restart(world, async () => flipBit(world, path))).toBe(memberFiles[name].atStart !== 'fails')
  },
)

// Simulated members have no real lock, and write their saved calls past the port. `../node/real-files.test.ts` has those two.
// They have no socket either: see `../node/owner-socket.test.ts`.
// The file of lost writes keeps a member from serving, whatever it holds: see `../node/replicas/lost-writes.test.ts`.
const unrewritten = memberFileNames(({ scrub }) => scrub === 'verify' || scrub === 'skip')
test.each(unrewritten.filter((name) => !['lock', 'saved-calls', 'lost-writes', 'socket-path'].includes(name)))(
  'a flipped bit in each file of %s is reported, or does not stop a start',
  async (name) => {
    const { world, paths } = await withFile(name)
    for (const path of paths) flipBit(world, path)
    await world.run(2_000)
    const isReported = world.node('n1').status().scrub.damage !== ''
    expect(memberFiles[name].atStart === 'fails' ? isReported : await restart(world)).toBe(true)
  },
)

test('the files of a restore are those of the table, and those that are not scrubbed are gone when the member runs', async () => {
  const source = await formed('raft', 1)
  const chunks = []
  const save = async () => {
    for await (const chunk of source.node('n1').admin.snapshot()) chunks.push(chunk.slice())
  }
  await source.answer(save())
  const world = cluster(1, { seed: 2 })
  const names = () =>
    [...world.member('n1').disk.image().keys()].flatMap((path) => /^data\/([^/]+)/.exec(path)?.[1] ?? [])
  await world.prepare('n1', async (files) => {
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/1', chunks, nodeCrypto)
    await restoreSnapshot({ files, file: 'backups/1', dataDir: 'data', name: 'n1', listen: 'n1:7400', minRevision: 5 })
  })
  expect(names()).toContain('seed-revision')
  expect(memberFileNames(({ madeBy }) => madeBy === 'restore')).toEqual(expect.arrayContaining(names()))
  world.startAll()
  expect(await world.until(() => world.node('n1')?.status().ready === true, 10_000)).toBe(true)
  expect(names().filter((name) => memberFiles[name].scrub === 'gone')).toEqual([])
})

test('a damaged file that cannot be written again is reported until it can, and holds up no other repair', async () => {
  const { world } = await withFile('keys')
  const { keys } = world.node('n1').replica.dataDirectory.smallFiles
  const { files } = keys
  keys.files = { ...files, rename: () => Promise.reject(new Error('read-only')) }
  const pointer = bytesAt(world, 'data/state/current')
  flipBit(world, 'data/keys')
  flipBit(world, 'data/state/current')
  await world.run(2_000)
  expect(bytesAt(world, 'data/state/current')).toEqual(pointer)
  expect(world.node('n1').status().scrub.damage).toBe('a file cannot be checked or repaired: keys.')
  keys.files = files
  await world.run(2_000)
  expect(world.node('n1').status().scrub.damage).toBe('')
  expect(await restart(world)).toBe(true)
})

test('a member that writes a name without a row fails the run', async () => {
  const world = await formed('raft', 1)
  expect(world.violations.found).toEqual([])
  await world.answer(replaceFile(world.node('n1').replica.ports.files, 'data', 'notes', utf8('x')))
  expect(JSON.stringify(world.violations.found)).toMatch(/n1 writes notes.*has no row/)
})

test('the architecture describes the files of the table, and no others', () => {
  const page = readFileSync(new URL('../../docs/ARCHITECTURE.md', import.meta.url), 'utf8')
  const section = page.split('\n## ').find((one) => one.startsWith('What is on disk'))
  const cells = [...section.matchAll(/^\| (`.*?) \|/gm)].map((match) => match[1])
  const names = cells.flatMap((cell) => cell.split(', ').map((path) => /[\w-]+/.exec(path)[0]))
  expect(new Set(names)).toEqual(new Set(Object.keys(memberFiles)))
})
