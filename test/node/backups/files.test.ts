/** Backups of real nodes in real files: saved by the library, piped, and shipped by a function. */
import { createWriteStream, existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { RotationCalls } from '../../../src/client/rotation.ts'
import { listArchive, mergeArchive, openNode, restoreSnapshot, saveSnapshot } from '../../../src/node/index.ts'
import { decryptSecret, generateBackupKey, nodeFiles, verifyBackup } from '../../../src/disk/index.ts'
import { freePorts } from '../../e2e/harness/ports.ts'
import { joinSecret } from '../replicas/world.ts'
import { TrustWorld } from '../trust/world.ts'

const { publicKey, privateKey } = await generateBackupKey()
const encryptTo = [publicKey]
const sizes = { logSegmentBytes: 1 << 20 }
let home: string
let world: TrustWorld
const at = (name: string) => join(home, name)

beforeEach(async () => {
  world = new TrustWorld()
  home = await mkdtemp(join(tmpdir(), 'backup-'))
  await writeFile(at('key'), privateKey)
})
afterEach(async () => {
  await world.close()
  await rm(home, { recursive: true })
})

test('a piped file restores with its secret and shows progress; a trial gets no secret, and a cut file is refused', async () => {
  const node = await world.node()
  await node.store.put('k', new Uint8Array(200_000))
  await pipeline(node.admin.snapshot({ secretFor: encryptTo }), createWriteStream(at('piped')))
  const shares = []
  const source = { file: at('piped'), keyFile: at('key') }
  await restoreSnapshot({ ...source, dataDir: at('real'), onProgress: (share) => shares.push(share) })
  await restoreSnapshot({ ...source, dataDir: at('trial'), trial: true })
  expect([existsSync(at('real/secret')), existsSync(at('trial/secret'))]).toEqual([true, false])
  expect([shares[0] < 0.5, shares.at(-1)]).toEqual([true, 1])
  await writeFile(at('cut'), (await readFile(at('piped'))).subarray(0, 100_000))
  await expect(verifyBackup(nodeFiles, at('cut'))).rejects.toThrow('the file is cut')
})

test('a backup from before the cluster had an authority restores with keys', async () => {
  await using node = await openNode({ dataDir: at('old'), sizes })
  const { revision } = await node.store.put('k', 'v')
  expect(await saveSnapshot(node, at('saved'))).not.toHaveProperty('warning')
  expect(await restoreSnapshot({ file: at('saved'), dataDir: at('new'), keys: at('old') })).toMatchObject({ revision })
})

test.each([
  ['could not confirm', () => Promise.reject(new NitroError('Timeout', ''))],
  ['is behind', async () => ({ revision: Number.MAX_SAFE_INTEGER })],
])('a member that %s still gives its backup, with a warning', async (why, range) => {
  await using node = await openNode()
  await node.ready()
  expect((await saveSnapshot({ admin: node.admin, store: { range } }, at('stale'))).warning).toContain(why)
  await verifyBackup(nodeFiles, at('stale'))
})

test('after a rotation of the authority, a merge has the new secret', async () => {
  const node = await world.node({ backup: { dir: at('b'), continuousMs: 1_000, encryptTo } })
  const archived = (revision) =>
    vi.waitUntil(
      async () =>
        (await listArchive({ folder: at('b'), keyFile: at('key') })).some(({ end }) => end?.revision >= revision),
      { timeout: 25_000, interval: 200 },
    )
  await archived(0)
  const root = await world.client(node, await world.identity(node, { user: 'ada', role: 'root' }))
  await new RotationCalls(root, {}).begin()
  await archived((await node.store.put('k', 'v')).revision)
  await saveSnapshot(node, at('saved'), { encryptTo })
  await node.close()
  await mergeArchive({ folder: at('b'), out: at('merged'), keyFile: at('key') })
  const secretIn = async (name) =>
    decryptSecret(
      nodeFiles,
      (await verifyBackup(nodeFiles, at(name), { keyFile: at('key') })).encryptedSecret,
      at('key'),
    )
  expect(await secretIn('merged')).toEqual(await secretIn('saved'))
  await expect(verifyBackup(nodeFiles, at('merged'))).rejects.toThrow('is encrypted')
  await expect(mergeArchive({ folder: at('b'), out: at('other') })).rejects.toThrow('--key-file')
}, 30_000)

test("a node in a thread ships through the application's function", async () => {
  let ship
  const base = new Promise((resolve) => (ship = async (file) => file.endsWith('.snap') && resolve(file)))
  const backup = { dir: at('b'), continuousMs: 1_000, ship }
  await using node = await openNode({ thread: true, backup })
  await node.ready()
  expect(existsSync(await base)).toBe(true)
}, 60_000)

test("a replica in a thread fetches through the application's function, and gets its cluster secret back", async () => {
  await mkdir(at('b'))
  const fetch = (folder, _, names) => Promise.all(names.map((name) => cp(at(`b/${name}`), join(folder, name))))
  const list = () => readdir(at('b'))
  const backup = { dir: at('b'), continuousMs: 1_000, encryptTo, keyFile: at('key'), fetch, list, mustExist: false }
  const secretOfNew = async (dataDir) => {
    const discover = `127.0.0.1:${(await freePorts(1))[0]}`
    await using node = await openNode({ thread: true, discover, voters: 1, joinSecret, dataDir, sizes, backup })
    await node.ready()
    await vi.waitUntil(async () => (await node.admin.status()).backup?.last, { timeout: 50_000 })
    const { file } = (await node.admin.status()).backup.last
    const { encryptedSecret } = await verifyBackup(nodeFiles, at(`b/${file}`), { keyFile: at('key') })
    return await decryptSecret(nodeFiles, encryptedSecret, at('key'))
  }
  const first = await secretOfNew(at('first'))
  expect(await secretOfNew(at('second'))).toEqual(first)
}, 120_000)

// VictoriaMetrics/VictoriaMetrics#3858
test('a save removes what killed saves of its file have left, and nothing else', async () => {
  const node = await world.node()
  const others = ['a.202701020304.tmp', 'a.b.part-0123456789ab.tmp', 'b.part-0123456789ab.tmp']
  for (const name of ['a.tmp', 'a.part-0123456789ab.tmp', ...others]) await writeFile(at(name), '')
  await saveSnapshot(node, at('a'))
  expect((await readdir(home)).sort()).toEqual(['a', ...others, 'key'])
})
