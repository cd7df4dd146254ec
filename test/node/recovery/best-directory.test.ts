/** `recoverCluster` on real directories. */
import { cpSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openNode, recoverCluster } from '../../../src/index.ts'

const open = (dataDir: string) => openNode({ name: 'n1', dataDir, sizes: { logSegmentBytes: 1 << 16 } })

async function write(dataDir: string, value: string) {
  await using node = await open(dataDir)
  const { revision } = await node.store.put('key', value)
  return { revision, clusterId: node.status().clusterId }
}

test('the directory that is furthest ahead becomes a new cluster, which gives out no revision again', async () => {
  const root = await mkdtemp(join(tmpdir(), 'recover-'))
  onTestFinished(() => rm(root, { recursive: true, force: true }))
  const [behind, ahead, dataDir] = ['behind', 'ahead', 'new'].map((name) => join(root, name))
  await write(ahead, 'older')
  cpSync(ahead, behind, { recursive: true })
  const { revision, clusterId } = await write(ahead, 'newer')

  await recoverCluster({ directories: [behind, ahead], dataDir, name: 'n1', listen: '127.0.0.1:1' })

  await using node = await open(dataDir)
  const entry = await node.store.get('key')
  expect([entry?.text(), entry?.modRevision]).toEqual(['newer', revision])
  expect((await node.store.put('key', 'newest')).revision).toBeGreaterThan(1e9)
  expect(node.status().clusterId).not.toBe(clusterId)
})
