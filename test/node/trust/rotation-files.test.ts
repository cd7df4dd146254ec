/** Identity files, runners and backups during a rotation of the authority, with real sockets and files. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { connect, ensureIdentity, identityAt } from '../../../src/client/environment/index.ts'
import { RotationCalls } from '../../../src/client/rotation.ts'
import type { Identity } from '../../../src/client/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { Credentials } from '../../../src/platform/runner/prepare/credentials.ts'
import { nodeFiles, saveSnapshotFile } from '../../../src/disk/index.ts'
import { TrustWorld } from './world.ts'

const world = new TrustWorld()
const { signal } = new AbortController()
let directory: string
let node: Node
let admin: Identity
let calls: RotationCalls

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'nitrostate-rotation-'))
  node = await world.node({ dataDir: join(directory, 'data') })
  admin = await world.identity(node, { user: 'admin', role: 'root' })
  calls = new RotationCalls(await world.client(node, admin))
})

afterEach(async () => {
  await world.close()
  await rm(directory, { recursive: true })
})

test('a runner renews the files of services that never connect, also of one that it starts during the rotation', async () => {
  const runnerIdentity = await world.identity(node, { service: 'nitro/runner' })
  const runner = await world.client(node, runnerIdentity)
  const pathOf = (name: string) => join(directory, 'identities', `shop_${name}.json`)
  await ensureIdentity(runner, 'shop/early', pathOf('early'))
  const { epoch } = await calls.begin()
  await ensureIdentity(runner, 'shop/late', pathOf('late'))
  const credentials = new Credentials(runner, [node.address], join(directory, 'identities'))
  credentials.keepOnly(['early', 'late'].map((name) => ({ namespace: 'shop', name })))
  await Promise.all([calls.follow(admin), new RotationCalls(runner).follow(runnerIdentity)])

  await credentials.replaceExpired(signal)
  expect((await calls.status()).outstanding).toEqual([])
  await calls.switch(epoch, false)
  await calls.retire(epoch)
  await new RotationCalls(runner).follow(runnerIdentity)
  await credentials.replaceExpired(signal)
  expect((await identityAt(pathOf('early'))).authorityPem).toBe(runnerIdentity.authorityPem)
  await using early = await connect({ identity: pathOf('early') })
  await early.store.put('shop/a', 'after')
})

test('a backup from the middle is restored with both authorities and both keys, and the rotation ends there', async () => {
  const offline = await world.identity(node, { user: 'ada', role: 'root' })
  const key = await node.auth.namespaceKey('shop')
  const { epoch } = await calls.begin()
  await calls.follow(admin)
  const [file, dataDir, listen] = [join(directory, 'backup'), join(directory, 'restored'), node.address]
  await saveSnapshotFile(nodeFiles, file, node.admin.snapshot())
  await world.close()

  const { isRotating } = await restoreSnapshot({ file, dataDir, name: 'n1', listen, keys: join(directory, 'data') })
  expect(isRotating).toBe(true)
  const restored = await world.node({ dataDir, listen })
  expect(await restored.auth.namespaceKey('shop')).toEqual(key)
  await world.client(restored, admin)
  const again = new RotationCalls(await world.client(restored, offline))
  await again.follow(offline)
  await again.switch(epoch, false)
  expect(await again.retire(epoch)).toMatchObject({ phase: 'none' })
  expect(await restored.auth.namespaceKey('shop')).not.toEqual(key)
  expect(await restored.auth.namespaceKey('shop', { earlier: 1 })).toEqual(key)
})
