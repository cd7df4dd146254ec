/** The options with which replicas fetch their archive. `../replicas/archive.test.ts` has the restores. */
import { expect, test } from 'vitest'
import { replaceFile, utf8 } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { MemoryFiles, generateBackupKey } from '../../../src/disk/index.ts'
import { joinSecret } from '../replicas/world.ts'

const files = new MemoryFiles()
await files.makeDirectory('keys')
await replaceFile(files, 'keys', 'other', utf8((await generateBackupKey()).privateKey))
const encryptTo = [(await generateBackupKey()).publicKey]

test.each([
  ['not both', { fetch: async () => {} }, {}],
  ['into "$1"', { fetchCommand: 'cp -R archive/. ""' }, {}],
  ['named in "$2"', { listCommand: 'ls archive' }, {}],
  ['goes together', { fetchCommand: 'copy --files-from "$2" "$1"' }, {}],
  ['listCommand is empty', { listCommand: ' ' }, {}],
  ['needs continuousMs', { continuousMs: undefined }, {}],
  ['keyFile has no use', { fetchCommand: undefined, keyFile: 'keys/other' }, {}],
  ['mustExist has no use', { fetchCommand: undefined, mustExist: true }, {}],
  ['must have a private key', { encryptTo }, {}],
  ['a private key for encryptTo', { encryptTo, keyFile: 'keys/other' }, {}],
  ['with discover', {}, { discover: undefined, joinSecret: undefined }],
])('a start whose archive could not be restored is refused: %s', async (message, changes, options) => {
  const backup = { dir: 'b', continuousMs: 1_000, fetchCommand: 'cp -R archive/. "$1"', ...changes }
  const ports = { files, resolve: async () => [] }
  const replica = { discover: 'dns:peers:1', joinSecret, listen: '127.0.0.1:0', dataDir: 'data', ports }
  await expect(openNode({ ...replica, backup, ...options })).rejects.toThrow(message)
})

test('a replica in memory cannot fetch the archive', async () => {
  const backup = { dir: 'b', continuousMs: 1_000, fetchCommand: 'cp -R archive/. "$1"' }
  const replica = { discover: 'dns:peers:1', joinSecret, listen: '127.0.0.1:0', ports: { files } }
  await expect(openNode({ ...replica, backup })).rejects.toThrow('and dataDir')
})
