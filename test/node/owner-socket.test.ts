/** Commands reach a node without a port, with real directories and sockets. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import timers from 'node:timers'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { runCli } from '../../src/cli/index.ts'
import { connect, openNode, ownerOf } from '../../src/index.ts'
import { findSocket } from '../../src/node/socket/find-socket.ts'
import { OwnerSocket } from '../../src/node/socket/owner-socket.ts'
import { readSocketFile, writeSocketFile } from '../../src/node/socket/socket-file.ts'
import { cliHarness } from '../cli/harness.ts'

let room: string
let dataDir: string
beforeEach(() => {
  room = fs.mkdtempSync(join(tmpdir(), 'socket-'))
  dataDir = join(room, 'data')
})
afterEach(() => {
  vi.restoreAllMocks()
  fs.rmSync(room, { recursive: true })
})

async function run(line: string, directory = dataDir) {
  const { context, outcome } = cliHarness()
  const real = { ...context, connect: (options) => connect({ ...options, failFast: true }) }
  return outcome(await runCli([...line.split(' '), '--data-dir', directory], real))
}

async function openSocket(places?: string[]) {
  fs.mkdirSync(dataDir, { recursive: true })
  const warn = vi.fn()
  const socket = new OwnerSocket({ dataDir, logger: { ...silentLogger, warn }, accept() {}, places })
  await socket.refresh()
  return { socket, warn, path: readSocketFile(dataDir)?.path, [Symbol.asyncDispose]: () => socket.close() }
}

test('commands read, write and back up a node without a port, however long its path is', async () => {
  dataDir = join(room, 'long'.repeat(40))
  await using node = await openNode({ dataDir })
  await node.store.put('greeting', 'hello')
  expect((await run('get greeting')).out).toContain('hello')
  const lines = ['put a b', 'status --cluster', 'member finish-upgrade', 'service queue list']
  for (const line of [...lines, `snapshot save ${room}/saved`]) expect(await run(line)).toMatchObject({ code: 0 })
  expect((await node.store.get('a'))?.text()).toBe('b')
  expect(fs.existsSync(`${room}/saved`)).toBe(true)
  expect(node.address).toBe('')
})

test('the shared directory of replicas leads to one that runs, but never to one of two clusters', async () => {
  const [stopped, running] = [join(dataDir, '7411'), join(dataDir, '7412')]
  const found = async (folder: string) => {
    await using founder = await openNode({ dataDir: folder })
    await founder.store.put('a', 'old')
  }
  await found(stopped)
  fs.cpSync(stopped, running, { recursive: true })
  expect((await run('get a')).err).toContain('the node of --data-dir does not answer')
  await using node = await openNode({ dataDir: running })
  await node.store.put('a', 'found')
  expect((await run('get a')).out).toContain('found')
  await found(join(dataDir, '7413'))
  expect(await run('get a')).toMatchObject({
    code: 2,
    err: expect.stringContaining(`several clusters: give one of ${stopped}`),
  })
})

test.each([{ thread: true }, { tls: 'on' }])('a node with %o is reached too', async (options) => {
  await using node = await openNode({ dataDir, ...options })
  await node.ready()
  expect(await run('put a b')).toMatchObject({ code: 0 })
  expect((await node.store.get('a'))?.text()).toBe('b')
})

test.each([
  ['gets a port', undefined, '127.0.0.1:0'],
  ['loses its port', '127.0.0.1:0', undefined],
])('a node that %s is reached, although its recorded address is out of date', async (_name, before, after) => {
  const first = await openNode({ dataDir, listen: before })
  await first.store.put('a', 'kept')
  await first.close()
  await using second = await openNode({ dataDir, listen: after })
  await second.ready()
  expect((await run('get a')).out).toContain('kept')
})

test('an invite of a node without a port says so where it is made, and where it is used', async () => {
  await using node = await openNode({ dataDir })
  await node.ready()
  const { out, err } = await run('invite --service shop/worker')
  expect(err).toContain('This node has no port')
  await expect(connect({ invite: out })).rejects.toMatchObject({
    code: 'InviteInvalid',
    message: expect.stringContaining('from a node without a port'),
  })
})

test('an invite works once such a node has a port', async () => {
  const first = await openNode({ dataDir })
  await first.ready()
  await first.close()
  await using node = await openNode({ dataDir, listen: '127.0.0.1:0' })
  await node.ready()
  const { out, err } = await run('invite --user ada --role root -o json')
  expect(err).not.toContain('no port')
  await using client = await connect({ invite: JSON.parse(out).invite })
  await client.store.put('a', 'b')
  expect((await node.store.get('a'))?.text()).toBe('b')
})

test('a client of the owner follows a restart, and an ended node leaves nothing behind', async () => {
  const first = await openNode({ dataDir })
  await first.store.put('a', 'kept')
  const { path } = readSocketFile(dataDir)
  const owner = await ownerOf(dataDir)
  await using client = await connect({ endpoints: [owner.address], owner })
  await first.close()
  expect([fs.existsSync(dirname(path)), readSocketFile(dataDir)]).toEqual([false, undefined])
  expect((await run('get a')).err).toContain(`no node is running in ${dataDir}`)
  await using _second = await openNode({ dataDir })
  expect((await client.store.get('a'))?.text()).toBe('kept')
})

test("a copy never leads to the original's node, and its own node leaves that one's socket alone", async () => {
  await using original = await openNode({ dataDir })
  await original.store.put('who', 'original')
  const copy = join(room, 'copy')
  fs.cpSync(dataDir, copy, { recursive: true })
  expect(await run('put who stray', copy)).toMatchObject({ code: 5, err: expect.stringContaining('may be a copy') })
  await using ofCopy = await openNode({ dataDir: copy })
  await ofCopy.store.put('who', 'copy')
  expect([(await run('get who')).out, (await run('get who', copy)).out]).toEqual(['original', 'copy'])
})

test('a second node that is refused the directory leaves the socket of the first', async () => {
  await using node = await openNode({ dataDir })
  await node.ready()
  await expect(openNode({ dataDir })).rejects.toMatchObject({ code: 'DirectoryLocked' })
  expect(await run('status')).toMatchObject({ code: 0 })
})

test('a node that listens, or is in memory, makes no socket', async () => {
  await using listening = await openNode({ dataDir, listen: '127.0.0.1:0' })
  await using inMemory = await openNode()
  expect([listening.socket, inMemory.socket, readSocketFile(dataDir)]).toEqual([undefined, undefined, undefined])
})

test('the socket keeps no process alive', async () => {
  const before = process.getActiveResourcesInfo().toSorted()
  await using opened = await openSocket([room])
  expect(opened.path).toBeDefined()
  const count = (all: string[]) => all.filter((kind) => /Pipe|Timeout/.test(kind)).length
  expect(count(process.getActiveResourcesInfo())).toBeLessThanOrEqual(count(before))
})

test('the socket of a killed process is explained, and removed at the next start', async () => {
  const ended = await openSocket([room])
  const record = readSocketFile(dataDir)
  await ended.socket.close()
  fs.mkdirSync(dirname(ended.path), { mode: 0o700 })
  const program = "net.createServer().listen(process.argv[1], () => process.kill(process.pid, 'SIGKILL'))"
  spawnSync(process.execPath, ['--eval', program, ended.path])
  writeSocketFile(dataDir, record)
  await expect(findSocket(dataDir)).rejects.toThrow('has ended')
  await using next = await openSocket([room])
  expect([await findSocket(dataDir), fs.existsSync(dirname(ended.path))]).toEqual([`unix:${next.path}`, false])
})

test('only its user can enter the folder, whatever the umask', async () => {
  const umask = process.umask(0)
  onTestFinished(() => void process.umask(umask))
  await using opened = await openSocket([room])
  expect(fs.statSync(dirname(opened.path)).mode & 0o777).toBe(0o700)
})

test("a socket in a folder of another user, or one that is open to others, is not taken for the node's", async () => {
  await using opened = await openSocket([room])
  const record = readSocketFile(dataDir)
  writeSocketFile(dataDir, { ...record, uid: record.uid + 1 })
  await expect(findSocket(dataDir)).rejects.toThrow('out of reach')
  writeSocketFile(dataDir, record)
  fs.rmSync(dirname(opened.path), { recursive: true })
  fs.mkdirSync(dirname(opened.path), { mode: 0o755 })
  const stranger = createServer().listen(opened.path)
  onTestFinished(() => void stranger.close())
  await once(stranger, 'listening')
  await expect(findSocket(dataDir)).rejects.toThrow('out of reach')
})

test('each minute the socket is marked as used, and made anew if a cleaner has removed it', async () => {
  const intervals = vi.spyOn(timers, 'setInterval')
  await using opened = await openSocket([room])
  const minute = async () => {
    intervals.mock.calls.find(([, ms]) => ms === 60_000)[0]()
    await opened.socket.refreshing
  }
  fs.lutimesSync(opened.path, 0, 0)
  await minute()
  expect(fs.lstatSync(opened.path).mtimeMs).toBeGreaterThan(0)
  fs.rmSync(dirname(opened.path), { recursive: true })
  await expect(findSocket(dataDir)).rejects.toThrow('within a minute')
  await minute()
  expect(await findSocket(dataDir)).toMatch(`unix:${room}/nitrostate-`)
})

test('folders that are missing, too long or within the directory are passed over; without any, the command says why', async () => {
  const useless = [join(room, 'missing'), join(room, 'long'.repeat(20)), dataDir]
  {
    await using opened = await openSocket([...useless, room])
    expect([dirname(dirname(opened.path)), opened.warn.mock.calls]).toEqual([room, []])
  }
  await using failed = await openSocket(useless)
  await failed.socket.refresh()
  expect(failed.warn).toHaveBeenCalledOnce()
  await expect(findSocket(dataDir)).rejects.toThrow(/ENOENT.*too long.*within the data directory.*the option listen/)
})

test('a node starts although the file cannot be written', async () => {
  fs.mkdirSync(join(dataDir, 'socket-path'), { recursive: true })
  await using node = await openNode({ dataDir })
  await node.store.put('a', 'b')
  expect((await run('get a')).err).toContain('its log says why')
})

test('a file that names another path makes a start remove nothing', async () => {
  const ended = await openSocket([room])
  const record = readSocketFile(dataDir)
  await ended.socket.close()
  const path = join(room, 'precious')
  fs.writeFileSync(path, '')
  writeSocketFile(dataDir, { ...record, path })
  await using _next = await openSocket([room])
  expect(fs.existsSync(path)).toBe(true)
})
