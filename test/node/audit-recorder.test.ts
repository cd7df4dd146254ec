/** The actor that audit events (acts) name for changes of users, permissions, invites, members and encryption. */
import { afterEach, describe, expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import type { LogFields, Logger } from '../../base/index.ts'
import { encodeAuthArgs } from '../../execution/codec.ts'
import { connect } from '../../src/client/index.ts'
import type { ConnectOptions } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { codeOf } from './auth/users.ts'
import { TrustWorld } from './trust/world.ts'
import { World } from './world.ts'

const world = new TrustWorld()
afterEach(() => world.close())

/** A logger that collects the audit events. */
function auditLogger(acts: LogFields[]): Logger {
  const say = (fields: LogFields, message: string): void => {
    if (message.startsWith('administrative act')) acts.push(fields)
  }
  const logger: Logger = { ...silentLogger, info: say, warn: say, child: () => logger }
  return logger
}

test('a member that passes an act on to the leader tells of it, and the leader does not', async () => {
  const simulated = new World()
  const { time, network } = simulated
  const acts: LogFields[] = []
  const peers = { a: 'a:1', b: 'b:1', c: 'c:1' }
  const nodes = await Promise.all(
    Object.keys(peers).map((name) => simulated.open(name, { peers, logger: auditLogger(acts) })),
  )
  await Promise.all(nodes.map((node) => node.ready()))
  const [first] = nodes as [Node]
  await first.auth.userAdd('root', { password: 'secret' })
  await first.auth.userGrantRole('root', 'root')
  await first.auth.enable()
  acts.length = 0
  const follower = nodes.find((node) => node.status().role === 'follower') as Node
  const ports = { clock: time, scheduler: time, random: seededRandom(3), transport: network.transport('client') }
  const login = { user: 'root', password: 'secret', followLeader: false, ports }
  const client = await connect({ endpoints: [follower.address], ...login })
  await client.admin.addMember('d', 'd:1')
  expect(acts).toMatchObject([{ user: 'root', by: 'token', address: 'client', act: 'addMember', object: 'd d:1' }])
  await client.close()
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  simulated.stop()
})

/** A node, and the administrative acts in its log. */
async function start(): Promise<{ readonly node: Node; readonly acts: LogFields[]; readonly lines: string[] }> {
  const acts: LogFields[] = []
  const lines: string[] = []
  const say = (fields: LogFields, message: string): void => {
    lines.push(JSON.stringify([fields, message]))
    if (message.startsWith('administrative act')) acts.push(fields)
  }
  const logger: Logger = { ...silentLogger, debug: say, info: say, warn: say, error: say, child: () => logger }
  return { node: await world.node({ logger }), acts, lines }
}

const from = { address: '127.0.0.1' }

describe('an administrative act is told', () => {
  test('with who did it, how that was known, and what came of it', async () => {
    const { node, acts } = await start()
    await node.auth.roleAdd('app')
    expect(acts).toEqual([
      {
        user: '',
        by: 'process',
        address: '',
        act: 'auth.roleAdd',
        object: 'app',
        outcome: 'done',
        index: expect.any(Number),
      },
    ])
    const identity = await world.identity(node, { user: 'ada', role: 'app' })
    acts.length = 0
    const ada = await world.client(node, identity)
    expect(await codeOf(ada.auth.userAdd('eve', { password: 'sesame' }))).toBe('PermissionDenied')
    expect(await codeOf(ada.admin.removeMember('n1'))).toBe('PermissionDenied')
    expect(await codeOf(ada.trust.revoke('root'))).toBe('PermissionDenied')
    const refused = { user: 'ada', by: 'certificate', ...from, outcome: 'PermissionDenied', index: undefined }
    expect(acts).toEqual([
      { ...refused, act: 'auth.userAdd', object: 'eve' },
      { ...refused, act: 'removeMember', object: 'n1' },
      { ...refused, act: 'trust.revoke', object: 'root' },
    ])
  })

  test('once, and reading is none', async () => {
    const { node, acts } = await start()
    await node.auth.userChangePassword('root', 'secret').catch(() => undefined)
    await node.auth.userAdd('admin', { password: 'secret' })
    await node.auth.userGrantRole('admin', 'root')
    acts.length = 0
    const identity = await world.identity(node, { user: 'ada' })
    acts.length = 0
    const login: ConnectOptions = { endpoints: [node.address], identity, user: 'admin', password: 'secret' }
    await using admin = await connect(login)
    await admin.auth.userList()
    await admin.admin.members()
    await admin.trust.status()
    await admin.store.put('a', '1')
    expect(acts).toEqual([])
    await admin.auth.userGrantRole('ada', 'root')
    await admin.auth.roleAdd('app')
    await admin.auth.roleGrantPermission('app', { access: 'read', key: 'a', rangeEnd: 'b' })
    await admin.trust.invite({ service: 'shop/billing' })
    const done = { user: 'admin', by: 'token', ...from, outcome: 'done', index: expect.any(Number) }
    expect(acts).toEqual([
      { ...done, act: 'auth.userGrantRole', object: 'ada root' },
      { ...done, act: 'auth.roleAdd', object: 'app' },
      { ...done, act: 'auth.roleGrantPermission', object: 'app read "a" "b"' },
      { ...done, act: 'trust.invite', object: 'shop/billing' },
    ])
  })

  test('also if a client has encoded it itself', async () => {
    const { node, acts } = await start()
    const ada = await world.client(node, await world.identity(node, { user: 'ada' }))
    acts.length = 0
    expect(await codeOf(ada.engine.command('auth', 'roleAdd', encodeAuthArgs(['app'])))).toBe('PermissionDenied')
    await node.auth.userGrantRole('ada', 'root')
    expect(await codeOf(ada.engine.command('auth', 'roleAdd', encodeAuthArgs(['app'])))).toBe('ok')
    const told = { user: 'ada', by: 'certificate', ...from, act: 'auth.roleAdd', object: '' }
    expect(acts.filter(({ by }) => by === 'certificate')).toMatchObject([
      { ...told, outcome: 'PermissionDenied' },
      { ...told, outcome: 'done' },
    ])
  })

  test('without any secret', async () => {
    const { node, lines } = await start()
    const identity = await world.identity(node, { user: 'ada' })
    const { invite } = await node.trust.invite({ user: 'bob' })
    await node.auth.userGrantRole('ada', 'root')
    const ada = await world.client(node, identity)
    await ada.auth.userAdd('eve', { password: 'open-sesame' })
    await ada.auth.userChangePassword('eve', 'open-barley')
    await using eve = await connect({ endpoints: [node.address], identity, user: 'eve', password: 'open-barley' })
    expect(await codeOf(eve.auth.userChangePassword('ada', 'open-wheat'))).toBe('PermissionDenied')
    const all = lines.join('\n')
    expect(all).toContain('eve')
    expect(all).not.toMatch(/open-/)
    expect(all).not.toContain(invite)
  })
})
