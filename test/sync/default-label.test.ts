/** The host and the process that name the holder of a lock or a job, and who can see them. */
import { hostname } from 'node:os'
import { afterEach, expect, test } from 'vitest'
import { latin1, processLabel, systemRandom, utf8 } from '../../base/index.ts'
import { encodeAcquireArgs, syncKinds } from '../../execution/codec.ts'
import { TrustWorld } from '../node/trust/world.ts'

const here = `${hostname()}:${process.pid}`
const world = new TrustWorld()
afterEach(() => world.close())

async function runJob(host) {
  const queue = host.queue('default/mails')
  await queue.add(1, { id: 'a' })
  await new Promise((started) => queue.work(() => new Promise(() => started(undefined)), { drainMs: 0 }))
  return queue
}

test('a holder is named by its host and process unless it gives a label, and an election keeps its value', async () => {
  const { sync } = await world.bareNode()
  await sync.lock('plain')
  await sync.lock('own', { label: 'mine' })
  await sync.lock('none', { label: '' })
  await sync.leader('boss')

  const holderOf = async (name, options?) => (await sync.inspect(name, options)).holders[0]
  expect(await holderOf('plain')).toMatchObject({ label: here })
  expect(await holderOf('own')).toMatchObject({ label: 'mine' })
  expect(await holderOf('none')).toMatchObject({ label: '' })
  expect(await holderOf('boss', { kind: 'leader' })).toMatchObject({ label: here, value: new Uint8Array() })
})

test('a run with its own randomness gets no label, so that it repeats on every machine', () => {
  expect([processLabel(systemRandom), processLabel({ ...systemRandom })]).toEqual([here, ''])
})

test('a cluster whose names are shorter than the label still grants locks', async () => {
  const { sync } = await world.bareNode({ limits: { syncNameBytes: 2 } })
  await sync.lock('a')
  expect((await sync.inspect('a')).holders).toMatchObject([{ label: '' }])
  await expect(sync.lock('long')).rejects.toMatchObject({ code: 'KeyTooLarge' })
})

test('only those who may read a lock or a queue see its holder', async () => {
  const node = await world.node()
  await node.sync.lock('door')
  await runJob(node)
  const userWith = async (access) => {
    await node.auth.roleAdd(access)
    for (const key of ['door', '\0ndefault/streams/mails']) await node.auth.roleGrantPermission(access, { key, access })
    return world.identity(node, { user: access, role: access })
  }
  const identities = [await userWith('read'), await userWith('write')]
  const [reader, writer] = await Promise.all(identities.map((identity) => world.client(node, identity)))

  expect((await reader.sync.inspect('door')).holders).toMatchObject([{ label: here }])
  expect(await reader.queue('default/mails').get('a')).toMatchObject({ state: 'running', worker: here })

  const denied = { code: 'PermissionDenied' }
  await expect(writer.sync.inspect('door')).rejects.toMatchObject(denied)
  await expect(writer.queue('default/mails').get('a')).rejects.toMatchObject(denied)
  await expect(writer.queue('default/mails').jobs('running')).rejects.toMatchObject(denied)
  const none = new Uint8Array()
  const attempt = encodeAcquireArgs({
    ...{ kind: syncKinds.lock, namespace: none, name: utf8('door'), mode: 'exclusive', capacity: 1 },
    ...{ acquireId: new Uint8Array(16), wait: false, maxHoldMs: 0, label: none, value: none },
    lease: (await writer.leases.grant({ ttlMs: 60_000 })).id,
  })
  expect(latin1(await writer.engine.command('sync', 'acquire', attempt))).not.toContain(here)
})
