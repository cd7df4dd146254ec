/** Restores backups with other programs than those that they were made with. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { StoredPrograms } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import type { Node, NodeOptions } from '../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile, verifySnapshotFile } from '../../src/disk/index.ts'
import { withoutClock } from '../support/restoring.ts'
import { counterModule } from '../support/wasm.ts'
import { World } from './world.ts'

const file = 'backups/old.snap'
const till = (version: number): Program => ({ name: 'till', version, methods: { version: () => version } })
let world: World
let nodes: Node[]

beforeEach(() => {
  world = new World()
  nodes = []
})

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

async function open(name: string, options: NodeOptions): Promise<Node> {
  const node = await world.open(name, options)
  nodes.push(node)
  return node
}

/** Restores a backup of version 2 for each name, and returns their `peers`. */
async function restore(names: readonly string[], prepare?: (old: Node) => Promise<void>) {
  const old = await open('old', { programs: [till(2)] })
  await old.programs.call('till', 'version', null)
  await old.store.put('total', '7')
  await prepare?.(old)
  const chunks: Uint8Array[] = []
  for await (const chunk of old.admin.snapshot()) chunks.push(chunk.slice())
  const again = async function* () {
    yield* chunks
  }
  const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
  for (const name of names) {
    const files = world.disk(name)
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, file, again())
    await restoreSnapshot({ ...withoutClock, file, files, name, peers, dataDir: 'data', listen: `${name}:1` })
  }
  return peers
}

test.each([
  ['raft', ['a']],
  ['raft', ['a', 'b', 'c']],
  ['bft', ['a']],
  ['bft', ['a', 'b', 'c', 'd']],
] as const)('a newer version alone starts a backup on %s with the members %j', async (consensus, names) => {
  world.usual = { consensus }
  const peers = await restore(names)
  for (const node of await Promise.all(names.map((name) => open(name, { peers, programs: [till(3)] })))) {
    await node.ready()
    expect(await node.programs.call('till', 'version', null)).toBe(3)
    expect((await node.store.get('total'))?.text()).toBe('7')
  }
})

test('a program that is gone leaves its keys, and can be brought back', async () => {
  await restore(['a'])
  const node = await open('a', {})
  expect((await node.store.get('total'))?.text()).toBe('7')
  await expect(node.programs.call('till', 'version', null)).rejects.toMatchObject({ code: 'UnknownProgram' })
  await node.close()
  expect(await (await open('a', { programs: [till(2)] })).programs.call('till', 'version', null)).toBe(2)
})

test('an older version, or other methods under the same one, are refused without harm', async () => {
  await restore(['a'])
  await expect(open('a', { programs: [till(1)] })).rejects.toThrow(/has till 2, and this node has only version 1/)
  await expect(open('a', { programs: [{ ...till(2), methods: {} }] })).rejects.toThrow(/other methods/)
  expect(await (await open('a', { programs: [till(3)] })).programs.call('till', 'version', null)).toBe(3)
})

test('founders that would begin with different programs wait, and say why', async () => {
  world.usual = {}
  const peers = await restore(['a', 'b'])
  const a = await open('a', { peers, programs: [till(3)] })
  const b = await open('b', { peers, programs: [till(2)] })
  await expect(a.ready({ timeoutMs: 2_000 })).rejects.toThrow(/without till 2/)
  await b.close()
  await open('b', { peers, programs: [till(3)] })
  expect(await a.programs.call('till', 'version', null)).toBe(3)
})

test('the programs of a backup are listed with their newest versions, without removed modules', async () => {
  world.usual = {}
  await restore(['a'], async ({ admin }) => {
    for (const name of ['counter', 'counter', 'gone']) await admin.deployProgram(name, counterModule())
    await admin.removeProgram('gone')
  })
  const stored = new StoredPrograms()
  await verifySnapshotFile(world.disk('a'), file, nodeCrypto, (key, value) => stored.add(key, value))
  expect(stored.inCode).toMatchObject([{ name: 'till', version: 2 }])
  expect(stored.deployed).toMatchObject([{ name: 'counter', version: 2 }])
})
