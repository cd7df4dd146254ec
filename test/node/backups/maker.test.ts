/** One scheduled backup: its file, the command that ships it, and the pruning of the folder. */
import { mkdtemp, rm } from 'node:fs/promises'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { silentLogger, utf8 } from '../../../base/index.ts'
import { runShellCommand } from '../../../src/node/backups/command.ts'
import { BackupFolder } from '../../../src/node/backups/folder.ts'
import { makeBackup } from '../../../src/node/backups/maker.ts'
import { changesName } from '../../../src/node/backups/names.ts'
import { decodeRecord, encodeRecord } from '../../../src/node/backups/record.ts'
import { MemoryFiles, SnapshotSender, nodeCrypto } from '../../../src/disk/index.ts'

const clusterId = 'ab'.repeat(32)
const never = new AbortController().signal
const nameAt = (hour: number, ending = '.snap') => `backup-abababababababab-19700101T0${hour}0000Z${ending}`
let files: MemoryFiles

beforeEach(async () => {
  files = new MemoryFiles()
  await files.makeDirectory('b')
})

async function* snapshot() {
  async function* pages() {
    yield [[utf8('k'), new Uint8Array(10_000)]]
  }
  const head = { clusterId: new Uint8Array(32), index: 5, term: 1, revision: 7, configuration: new Uint8Array(0) }
  yield* new SnapshotSender({ view: { pages }, head, crypto: nodeCrypto }).stream()
}

function make(hour: number, { failure, dataDisk = { totalBytes: 1 } } = {}) {
  const plan = { dir: 'b', keep: 2, command: 'ship' }
  const runCommand = async () => ({ failure, output: 'a password' })
  const parts = { plan, files, crypto: nodeCrypto, logger: silentLogger, runCommand, dataDisk, snapshot }
  return makeBackup(parts, clusterId, hour * 3_600_000, never)
}

async function touch(...names: string[]): Promise<void> {
  for (const name of names) await (await files.open(`b/${name}`, { create: true })).close()
}

test('pruning keeps the newest files, and touches none that are not backups of this cluster', async () => {
  const foreign = ['backup-cdcdcdcdcdcdcdcd-19700101T000000Z.snap', nameAt(0, '.snap.keep'), 'backup.snap', 'x.tmp']
  await touch(...foreign, nameAt(0, '.snap.age'), nameAt(0, '.snap.tmp'))
  for (const hour of [1, 2, 3]) expect(await make(hour)).toBe(nameAt(hour))
  expect(await files.list('b')).toEqual([...foreign, nameAt(2), nameAt(3)].toSorted())
})

test('the new backup stays although the clock has gone back', async () => {
  await touch(nameAt(7), nameAt(8))
  await make(1)
  expect(await files.list('b')).toEqual(['.order-abababababababab', nameAt(1), nameAt(8)])
})

test('backups are pruned in the order in which they were made, whatever the clock said', async () => {
  for (const hour of [1, 9, 2, 3]) await make(hour)
  expect(await files.list('b')).toEqual([nameAt(2), nameAt(3)])
})

test('restarts neither push the chains of earlier times out, nor gather without a bound', async () => {
  const folder = new BackupFolder(files, 'b', clusterId)
  const times = [1, 100, ...Array.from({ length: 12 }, (_, at) => 200 + at)]
  const bases = times.map((seconds) => folder.nameFor(seconds * 1000, false, String(seconds).padStart(12, '0')))
  const withChanges = (base) => [base, changesName(base, 0, 1)]
  await touch(...bases.flatMap(withChanges))
  await folder.prune(bases.at(-1), { keep: 2, next: (ms) => Math.floor(ms / 100_000) })
  expect(await files.list('b')).toEqual([bases[1], bases[2], ...bases.slice(-8)].flatMap(withChanges).toSorted())
})

test('the latest chains stay although the clock stands still', async () => {
  const folder = new BackupFolder(files, 'b', clusterId)
  const bases = Array.from({ length: 12 }, (_, at) => folder.nameFor(0, false, String(at).padStart(12, '0')))
  await touch(...bases)
  await folder.prune(bases.at(-1), { keep: 12, next: (ms) => ms + 1 })
  expect(await files.list('b')).toEqual(bases)
})

test('while the command fails, the good backups and the newest unshipped one stay', async () => {
  await make(1)
  await make(2)
  for (const hour of [3, 4, 5]) {
    await expect(make(hour, { failure: 'exit code 1' })).rejects.toThrow(/^the command ended with exit code 1$/)
  }
  expect(await files.list('b')).toEqual([nameAt(1), nameAt(2), nameAt(5, '-unshipped.snap')])
  await make(6)
  expect(await files.list('b')).toEqual([nameAt(2), nameAt(6)])
})

test('a full disk leaves the older backups, and no partial file', async () => {
  await make(1)
  await make(2)
  files.capacityBytes = 25_000
  await expect(make(3)).rejects.toMatchObject({ code: 'DiskFull' })
  expect(await files.list('b')).toEqual([nameAt(1), nameAt(2)])
})

test('a backup does not take the room that the member needs on the same disk', async () => {
  files.capacityBytes = 1 << 30
  const dataDisk = { totalBytes: 1 << 30, spareBytes: 1 << 20, refresh: async () => undefined }
  await expect(make(1, { dataDisk })).rejects.toThrow('b is on the disk of the data directory')
  expect(await files.list('b')).toEqual([])
  await make(2, { dataDisk: { ...dataDisk, totalBytes: 1 << 31 } })
})

test('the command gets the path as an argument and a variable, whatever characters it has', async () => {
  const path = `/backups/a b/"$(echo x)'; exit 9`
  const result = await runShellCommand('printf "%s\\n" "$1" "$NITROSTATE_BACKUP_FILE"', path, never)
  expect(result).toEqual({ failure: undefined, output: `${path}\n${path}` })
  expect(await runShellCommand('echo no >&2; exit 3', path, never)).toEqual({ failure: 'exit code 3', output: 'no' })
})

async function listening() {
  const directory = await mkdtemp(join(tmpdir(), 'backup-'))
  const path = join(directory, 'socket')
  const server = createServer().listen(path)
  onTestFinished(async () => {
    server.close()
    await rm(directory, { recursive: true })
  })
  return { path, server }
}

test('a child in the background may print after the command has ended', async () => {
  const { path, server } = await listening()
  const connected = once(server, 'connection')
  const script = `const socket = require("net").connect(process.argv[1])
    socket.on("data", () => (require("fs").writeSync(1, "copying"), socket.end("shipped")))`
  const result = await runShellCommand(`"${process.execPath}" -e '${script}' "$1" &`, path, never)
  const [connection] = await connected
  connection.write('go')
  expect([result.failure, (await connection.toArray()).join('')]).toEqual([undefined, 'shipped'])
})

test('a command that hangs is killed together with its children', async () => {
  const { path, server } = await listening()
  const stopping = new AbortController()
  const child = `"${process.execPath}" -e 'require("net").connect(process.argv[1])' "$1"`
  const result = runShellCommand(`${child} & wait`, path, stopping.signal)
  const [connection] = await once(server, 'connection')
  const closed = once(connection.resume(), 'close')
  stopping.abort()
  expect(await result).toMatchObject({ failure: 'signal SIGKILL' })
  await closed
})

test('a record is read as it was written, but not in another cluster', () => {
  const record = {
    last: { timeMs: 5, member: 'a', file: 'f' },
    failure: { timeMs: 6, member: 'b', reason: 'DiskFull' },
  }
  expect(decodeRecord(clusterId, utf8(encodeRecord(clusterId, record)))).toEqual(record)
  expect(decodeRecord('restored', utf8(encodeRecord(clusterId, record)))).toEqual({})
})

test('whatever a record holds, its times can be formatted and its names are texts', async () => {
  const event = fc.oneof(
    fc.jsonValue(),
    fc.record({ timeMs: fc.oneof(fc.double(), fc.jsonValue()), member: fc.jsonValue() }),
  )
  await fc.assert(
    fc.property(event, fc.uint8Array(), (last, noise) => {
      expect(decodeRecord(clusterId, noise)).toEqual({})
      const read = decodeRecord(clusterId, utf8(JSON.stringify({ clusterId, last }))).last
      expect(typeof (read?.member ?? '')).toBe('string')
      expect(new Date(read?.timeMs ?? 0).toISOString()).toMatch(/^\d{4}-/)
    }),
  )
})
