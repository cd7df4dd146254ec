import { expect, test, vi } from 'vitest'
import { NitroError, checksum32, silentLogger, silentMetrics } from '../../base/index.ts'
import { backup } from '../../src/replica/snapshots/backup.ts'
import { StateDamage } from '../../src/replica/snapshots/state-damage.ts'
import type { Flusher } from '../../src/replica/data/flusher.ts'
import { decodeChunk } from '../../src/replica/snapshots/snapshot-frames.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { frameKinds } from '../../src/wire/index.ts'
import { SnapshotPeer, senderAndReceiver } from './snapshot-peers.ts'
import { ManualClock, settled } from './support.ts'

const noDamage = () => new StateDamage({ logger: silentLogger, metrics: silentMetrics }, () => undefined)

async function backupOf(end: SnapshotPeer, damage = noDamage()): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = []
  for await (const chunk of backup(nodeCrypto, end.flusher as unknown as Flusher, damage)) chunks.push(chunk)
  return chunks
}

test('a node that waits for its first state gives no empty one', async () => {
  const end = await SnapshotPeer.make(1, new ManualClock(), 0)
  end.flusher.durable.index = 0
  await expect(backupOf(end)).rejects.toMatchObject({ code: 'Unavailable' })
})

test('a node that can write no state gives none', async () => {
  const end = await SnapshotPeer.make(1, new ManualClock(), 5)
  end.flusher.isIntact = false
  await expect(backupOf(end)).rejects.toMatchObject({ code: 'Unavailable' })
})

test('damage that a backup finds is reported for repair, and the next backup does not read the state', async () => {
  const end = await SnapshotPeer.make(1, new ManualClock(), 5)
  const pages = () => {
    throw new NitroError('StateDamaged', 'a wrong checksum')
  }
  const snapshot = vi.spyOn(end.state, 'snapshot').mockReturnValue({ ...end.state.snapshot(), pages })
  const damage = noDamage()
  await expect(backupOf(end, damage)).rejects.toMatchObject({ code: 'StateDamaged' })
  expect(damage.description).toBe('a wrong checksum. It is being repaired.')
  snapshot.mockClear()
  await expect(backupOf(end, damage)).rejects.toMatchObject({ code: 'StateDamaged' })
  expect(snapshot).not.toHaveBeenCalled()
})

test('a backup is the same chunks that a peer would get', async () => {
  const [from, to] = await senderAndReceiver(5)
  const saved = await backupOf(from)
  from.snapshots.start(2)
  for (let i = 0; i < 30; i++) await settled()
  const chunks = from.out
    .filter(({ kind }) => kind === frameKinds.snapshotChunk)
    .map(({ payload }) => decodeChunk(payload).chunk)
  expect(chunks.map((chunk) => checksum32(chunk))).toEqual(saved.map((chunk) => checksum32(chunk)))
  to.snapshots.stop()
})
