/** Who may ask for the cluster secret with a snapshot. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { latin1, silentLogger } from '../../../base/index.ts'
import { encryptionByName } from '../../../src/client/index.ts'
import { ownerOf } from '../../../src/node/index.ts'
import { generateBackupKey } from '../../../src/disk/index.ts'
import { decrypt, joined } from '../../../src/disk/snapshot/age.ts'
import { BftWorld, certificates, encrypted } from '../trust/bft-world.ts'
import { TrustWorld } from '../trust/world.ts'

const { publicKey, privateKey } = await generateBackupKey()
const secretFor = [publicKey]

async function lastChunk(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  let last
  for await (const chunk of chunks) last = chunk
  return last
}

const opened = (chunk: Uint8Array) => joined(decrypt([chunk], { path: 'key', privateKeys: [privateKey] }, 'secret'))
const audited = (log) => log.mock.calls.map(([fields]) => fields).filter(({ act }) => act === 'snapshot.secret')

test('on Raft root gets the secret, encrypted and audited, and other users do not', async () => {
  const world = new TrustWorld()
  onTestFinished(() => world.close())
  const info = vi.fn()
  const node = await world.node({ logger: { ...silentLogger, info } })
  const root = await world.client(node, await world.identity(node, { user: 'ada', role: 'root' }))
  const service = await world.client(node, await world.identity(node, { service: 'shop/billing' }))

  expect(latin1(await lastChunk(root.admin.snapshot()))).not.toContain('age-encryption')
  expect(await opened(await lastChunk(root.admin.snapshot({ secretFor })))).toHaveLength(32)
  await expect(lastChunk(service.admin.snapshot({ secretFor }))).rejects.toMatchObject({ code: 'PermissionDenied' })
  await expect(lastChunk(root.admin.snapshot({ secretFor: [privateKey] }))).rejects.toThrow('this is a private key')
  expect(audited(info)).toEqual([expect.objectContaining({ user: 'ada', object: publicKey, outcome: 'done' })])
})

test('on BFT only the owner gets the secret, and the refusal of root is audited', async () => {
  await using world = new BftWorld()
  const warn = vi.fn()
  const [a] = await world.found({ ...encrypted, logger: { ...silentLogger, warn } })
  const root = await world.client(['a'], { identity: await world.identity(a, { user: 'ada', role: 'root' }) })
  await expect(lastChunk(root.admin.snapshot({ secretFor }))).rejects.toThrow('only the owner may save the cluster')
  expect(audited(warn)).toEqual([expect.objectContaining({ user: 'ada', outcome: 'PermissionDenied' })])

  const encryption = encryptionByName((await a.trust.status()).trust, certificates)
  const ports = { ...world.clientPorts, transport: world.clientPorts.transport.encrypted(encryption) }
  const owner = await world.client(['a'], { owner: await ownerOf('data', world.disk('a')), ports })
  const chunks = owner.admin.snapshot({ secretFor })[Symbol.asyncIterator]()
  expect((await chunks.next()).done).toBe(false)
  await chunks.return()
})
