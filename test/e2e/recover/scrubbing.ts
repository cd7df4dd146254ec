/**
 * Flips bytes that no request reads, in the files of running servers. Each member must find its damage and repair it
 * while clients write, and no request may fail. A single node must go on serving, and say what to do.
 */
import { closeSync, mkdirSync, openSync, readFileSync, readdirSync, writeSync } from 'node:fs'
import { basename, join } from 'node:path'
import { randomBytes } from 'node:crypto'
import type { Client } from '../../../src/client/index.ts'
import { databases } from '../damage/files.ts'
import { Cluster, ExpectedState, Load, expect, nitrostate, until, writeCounterProgram } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

type Place = 'a file of values' | 'a LevelDB table'

const founders = ['n1', 'n2', 'n3']
const scrubbingArgs = ['--scrub-interval', '2s']
const marker = 'nobody reads this'

export async function scrubbing(report: Report, directory: string, isShort: boolean): Promise<void> {
  mkdirSync(directory, { recursive: true })
  const programs = writeCounterProgram(join(directory, 'counter.mjs'))
  const cluster = await Cluster.make({ directory, founders, args: [...scrubbingArgs, '--programs', programs] })
  try {
    await repairs(report, cluster, isShort)
  } finally {
    await cluster.close()
  }
  if (isShort) return
  const single = await Cluster.make({ directory: join(directory, 'single'), founders: ['n1'], args: scrubbingArgs })
  try {
    await report.check('a single node with damage serves on, and status says what to do', () => servesAlone(single))
  } finally {
    await single.close()
  }
}

async function repairs(report: Report, cluster: Cluster, isShort: boolean): Promise<void> {
  const expected = new ExpectedState()
  await cluster.startWhole(founders)
  await putUnread(await cluster.client(), expected)
  // LevelDB writes a table when it opens a database whose log has records.
  await Promise.all(founders.map((name) => cluster.server(name).stop()))
  await cluster.startWhole(founders)
  const load = new Load([await cluster.client(), await cluster.client(), await cluster.reader()], expected)
  load.start()
  // Tables come first, since a repaired database is new and has none.
  const cases = [
    ['a LevelDB table', 'the leader'],
    ['a LevelDB table', 'a follower'],
    ['a file of values', 'the leader'],
    ['a file of values', 'a follower'],
  ] as const
  for (const [place, role] of isShort ? [cases[0], cases[3]] : cases) {
    await report.check(`a flipped byte in ${place} of ${role} is repaired`, async () => {
      const leader = await cluster.whole(founders)
      const candidates = founders.filter((name) => (name === leader) === (role === 'the leader'))
      const victim = candidates.find((name) => findByte(cluster, name, place) !== undefined)
      expect(victim !== undefined, `${role} has no byte in ${place}`)
      await load.progress(20)
      return flipAndAwaitRepair(cluster, victim, place)
    })
  }
  await report.check('no request has failed, and every member has every write', async () => {
    await load.progress(20)
    const outcome = await load.stop()
    expect(load.failures.length === 0, () => load.failures.join('\n'))
    await cluster.hashesAgree(founders)
    for (const name of founders) expected.verify(name, await cluster.contents(name))
    return outcome
  })
}

async function putUnread(client: Client, expected: ExpectedState): Promise<void> {
  for (let at = 0; at < 20; at++)
    await expected.put(client, `unread/${at}`, `${marker} ${randomBytes(10_000).toString('hex')}`)
}

function findByte(cluster: Cluster, name: string, place: Place): { path: string; at: number } | undefined {
  const [database = ''] = databases(cluster.at(name).dataDir)
  const isTable = place === 'a LevelDB table'
  return readdirSync(database)
    .filter((file) => (isTable ? file.endsWith('.ldb') : file.startsWith('values-')))
    .map((file) => join(database, file))
    .map((path) => ({ path, at: isTable ? 30 : readFileSync(path).lastIndexOf(marker) }))
    .find(({ at }) => at >= 0)
}

/** Changes the byte in place, as a disk would. Returns the path of its file. */
function flip(cluster: Cluster, name: string, place: Place): string {
  const found = findByte(cluster, name, place)
  expect(found !== undefined, `${name} has no byte in ${place}`)
  const file = openSync(found.path, 'r+')
  writeSync(file, Uint8Array.of(readFileSync(found.path).readUInt8(found.at) ^ 1), 0, 1, found.at)
  closeSync(file)
  return found.path
}

async function flipAndAwaitRepair(cluster: Cluster, name: string, place: Place): Promise<string> {
  const server = cluster.server(name)
  const from = server.stderr.length
  const path = flip(cluster, name, place)
  const why = (): string => server.tail()
  const repair = /scrubbing has found damage in the state[^]*the damaged state is repaired[^]*it is intact/
  await until(`${name} finds the damage, repairs it and ends a pass`, () => repair.test(server.stderr.slice(from)), {
    why,
  })
  expect(!databases(cluster.at(name).dataDir).some((one) => path.startsWith(one)), `${path} is still there`)
  return `${name}, ${basename(path)}`
}

async function servesAlone(cluster: Cluster): Promise<string> {
  await cluster.startWhole(['n1'])
  const client = await cluster.client()
  await putUnread(client, new ExpectedState())
  await until('the values are on disk', () => findByte(cluster, 'n1', 'a file of values'))
  flip(cluster, 'n1', 'a file of values')
  await cluster.server('n1').wrote(/the damaged state is not repaired yet/)
  await client.store.put('after', 'the damage')
  expect((await client.store.get('after'))?.text() === 'the damage', 'a write is not read back')
  const { out, err } = await nitrostate(['status', '--endpoints', cluster.at('n1').address])
  const note = /n1 has damage on its disk: .*Do not restart it/.exec(out + err)
  expect(note !== null, `status says:\n${out}${err}`)
  return note[0]
}
