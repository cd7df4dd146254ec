/** Keys and ids often come from files and secrets, with a line end. */
import { expect, test } from 'vitest'
import { replaceFile, utf8 } from '../../base/index.ts'
import { encryptionByName } from '../../src/client/index.ts'
import { checkVerify } from '../../src/client/verify-options.ts'
import { nodeCertificates } from '../../src/identity/index.ts'
import { backupPlanOf } from '../../src/node/backups/options.ts'
import { allowSecret } from '../../src/node/backups/with-secret.ts'
import { openNode } from '../../src/node/index.ts'
import { MemoryFiles, MemoryKvFactory, generateBackupKey } from '../../src/disk/index.ts'
import { joinSecret } from './replicas/world.ts'

const { privateKey, publicKey } = await generateBackupKey()

test.each(['\n', '\r\n'])('a public key for backups may end in %j', async (end) => {
  const plan = await backupPlanOf({ dir: 'backups', encryptTo: [publicKey + end] }, 0)
  expect(plan.encryptTo).toEqual([publicKey])
  expect(await allowSecret([publicKey + end], (_act, run) => run())).toEqual([publicKey])
})

test('such a key is recognized as that of the key file', async () => {
  const files = new MemoryFiles()
  await files.makeDirectory('keys')
  await replaceFile(files, 'keys', 'own', utf8(privateKey))
  const archive = { continuousMs: 1_000, fetch: async () => {}, ship: async () => {}, keyFile: 'keys/own' }
  const backup = { dir: 'backups', encryptTo: [`${publicKey}\n`], ...archive }
  const ports = { files, kv: new MemoryKvFactory(files), resolve: async () => [] }
  const opening = openNode({
    discover: 'dns:peers:1',
    joinSecret,
    listen: '127.0.0.1:0',
    dataDir: 'data',
    ports,
    backup,
  })
  await expect(opening.then((node) => node.close())).resolves.toBeUndefined()
})

test("the operator's key may have a line end", async () => {
  const opening = openNode({ consensus: 'bft', operator: `58${'66'.repeat(31)}\n` })
  await expect(opening.then((node) => node.close())).resolves.toBeUndefined()
})

test('the ids of a cluster and of its authority may have a line end', () => {
  const settings = checkVerify({ verify: { clusterId: `${'ab'.repeat(32)}\n` }, identity: {} })
  expect(settings.clusterId).toEqual(new Uint8Array(32).fill(0xab))
  expect(() => encryptionByName(`${'ab'.repeat(16)}\n`, nodeCertificates)).not.toThrow()
})
