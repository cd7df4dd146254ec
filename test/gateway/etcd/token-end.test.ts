/** The calls that an etcd client may still make after its token has expired. */
import { expect, test } from 'vitest'
import { without } from '../../support/protocol.ts'
import { bytes, openWorld } from './world.ts'

const authTokenTtlMs = 60_000

test.skipIf(without('users'))(
  'a lease is renewed with a token that is over, for clients take a refusal for the loss of what they hold',
  async () => {
    const world = await openWorld({ authTokenTtlMs })
    const { caller } = world
    const login = { name: 'root', password: 'secret' }
    await caller.ok('etcdserverpb.Auth/UserAdd', 'AuthUserAddRequest', login)
    await caller.ok('etcdserverpb.Auth/UserGrantRole', 'AuthUserGrantRoleRequest', { user: 'root', role: 'root' })
    await caller.ok('etcdserverpb.Auth/AuthEnable', 'AuthEnableRequest', {})
    const { token } = await caller.ok('etcdserverpb.Auth/Authenticate', 'AuthenticateRequest', login)
    const as = { token }
    const { response } = await caller.call('etcdserverpb.Lease/LeaseGrant', 'LeaseGrantRequest', { TTL: 600 }, as)
    const ID = response?.ID ?? 0
    await world.time.pass(authTokenTtlMs + 1_000)
    const over = { code: 16, text: 'etcdserver: invalid auth token' }
    const key = bytes('k')
    expect(await caller.call('etcdserverpb.KV/Put', 'PutRequest', { key, value: key }, as)).toMatchObject(over)
    const renew = (metadata: Record<string, string>) =>
      caller.call('etcdserverpb.Lease/LeaseKeepAlive', 'LeaseKeepAliveRequest', { ID }, metadata)
    expect((await renew(as)).response).toMatchObject({ ID, TTL: 600 })
    expect(await renew({ token: `${token}x` })).toMatchObject(over)
    await world.close()
  },
)
