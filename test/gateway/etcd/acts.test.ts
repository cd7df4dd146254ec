/** The audit events that a node logs for administrative calls of etcd clients. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import type { LogFields, Logger } from '../../../base/index.ts'
import { without } from '../../support/protocol.ts'
import { openWorld } from './world.ts'

test.skipIf(without('users'))(
  'whoever changes users or members is named, by gRPC and by JSON, and so is whoever may not',
  async () => {
    const acts: LogFields[] = []
    const say = (fields: LogFields, message: string): void => {
      if (message.startsWith('administrative act')) acts.push(fields)
    }
    const logger: Logger = { ...silentLogger, info: say, warn: say, child: () => logger }
    const world = await openWorld({ logger })
    const { auth } = world.node
    await auth.userAdd('root', { password: 'secret' })
    await auth.userGrantRole('root', 'root')
    await auth.userAdd('ada', { password: 'lovelace' })
    await auth.enable()
    const login = (name: string, password: string) => world.time.until(auth.authenticate(name, password))
    const root = { token: (await login('root', 'secret')).token }
    const ada = { authorization: (await login('ada', 'lovelace')).token }
    acts.length = 0
    await world.caller.call('etcdserverpb.Auth/RoleAdd', 'AuthRoleAddRequest', { name: 'app' }, root)
    const grant = { user: 'ada', role: 'app' }
    await world.caller.call('etcdserverpb.Auth/UserGrantRole', 'AuthUserGrantRoleRequest', grant, root)
    await world.caller.call('etcdserverpb.Auth/RoleList', 'AuthRoleListRequest', {}, root)
    await world.caller.call('etcdserverpb.Auth/AuthDisable', 'AuthDisableRequest', {}, { token: 'wrong' })
    const post = (path: string, body: object, headers = {}) =>
      fetch(`http://${world.address}${path}`, { method: 'POST', body: JSON.stringify(body), headers })
    await post('/v3/auth/user/add', { name: 'eve', password: 'sesame' }, ada)
    await post('/v3/cluster/member/remove', { ID: 7 })
    const done = { user: 'root', by: 'token', address: '127.0.0.1', outcome: 'done', index: expect.any(Number) }
    const refused = { address: '127.0.0.1', index: undefined }
    expect(acts).toEqual([
      { ...done, act: 'auth.roleAdd', object: 'app' },
      { ...done, act: 'auth.userGrantRole', object: 'ada app' },
      { ...refused, user: '', by: 'token', act: 'auth.disable', object: '', outcome: 'InvalidAuthToken' },
      { ...refused, user: 'ada', by: 'token', act: 'auth.userAdd', object: 'eve', outcome: 'PermissionDenied' },
      { ...refused, user: '', by: 'nothing', act: 'removeMember', object: '7', outcome: 'UserEmpty' },
    ])
    await world.close()
  },
)
