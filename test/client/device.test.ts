/** Devices that log in with their own key, over real sockets to an in-memory node. */
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { systemScheduler } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { deviceKeysIn } from '../../src/identity/index.ts'
import { connect, openNode } from '../../src/index.ts'
import type { Client, DeviceKeys, Node } from '../../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'devices-'))
const opened: Client[] = []
let node: Node

beforeAll(async () => {
  node = await openNode({ name: 'n1', listen: '127.0.0.1:0' })
  await node.ready()
  await node.auth.userAdd('root', { noPassword: true })
  await node.auth.userGrantRole('root', 'root')
  await node.auth.roleAdd('app')
  await node.auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
  await node.auth.enable()
})
afterEach(async () => {
  for (const client of opened.splice(0)) await client.close()
})
afterAll(async () => {
  await node.close()
  rmSync(folder, { recursive: true })
})

const invite = async (user: string): Promise<string> => (await node.trust.invite({ user, role: 'app' })).invite
const open = async (device: string | DeviceKeys, more: object = {}): Promise<Client> => {
  const client = await connect({ endpoints: [node.address], device, ...more })
  opened.push(client)
  return client
}

test('an invite is needed once, and the key in the folder from then on', async () => {
  const name = join(folder, 'notes')
  const first = await open(name, { invite: await invite('ada') })
  await first.store.put('app/x', '1')
  await expect(first.store.put('other', '1')).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect(statSync(join(name, 'device.key')).mode & 0o777).toBe(0o600)
  const later = await open(name)
  expect((await later.store.get('app/x'))?.text()).toBe('1')
})

test('two processes that begin at the same time have one key', async () => {
  const name = join(folder, 'both')
  const keys = await Promise.all([deviceKeysIn(name).key(), deviceKeysIn(name).key()])
  expect(keys[0].publicKey).toEqual(keys[1].publicKey)
})

test('a device that is not known any more is told so, and gets in again by another invite', async () => {
  const name = join(folder, 'forgotten')
  const unknown = { code: 'AuthFailed', message: expect.stringContaining('connect again with an invite') }
  await expect(open(name)).rejects.toMatchObject(unknown)
  const client = await open(name, { invite: await invite('eve') })
  await node.trust.revoke('eve')
  await expect(client.store.put('app/y', '1')).rejects.toMatchObject(unknown)
  await expect(open(name)).rejects.toMatchObject(unknown)
  await (await open(name, { invite: await invite('eve') })).store.put('app/y', '2')
})

test('the login is renewed halfway, as long as the client is open', async () => {
  const timers: { readonly delayMs: number; readonly run: () => void }[] = []
  const scheduler: Scheduler = {
    ...systemScheduler,
    after: (delayMs, run) => {
      timers.push({ delayMs, run })
      return systemScheduler.after(delayMs, run)
    },
  }
  const { key } = deviceKeysIn(join(folder, 'renewed'))
  let signed = (): void => undefined
  const keys: DeviceKeys = {
    async key() {
      const { publicKey, sign } = await key()
      return { publicKey, sign: (message) => (signed(), sign(message)) }
    },
  }
  await open(keys, { invite: await invite('joe'), ports: { scheduler } })
  const halfTime = timers.filter(({ delayMs }) => delayMs === 1_800_000)
  expect(halfTime.length).toBe(1)
  const again = new Promise<void>((resolve) => (signed = resolve))
  halfTime[0]?.run()
  await again
})

test('what does not fit together is refused', async () => {
  for (const wrong of [{ device: 'x', user: 'ada', password: 'b' }, { device: '' }, { device: 5 }]) {
    const options = { endpoints: [node.address], ...wrong } as never
    await expect(connect(options)).rejects.toMatchObject({ code: 'InvalidArgument' })
  }
})
