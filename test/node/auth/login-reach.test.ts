/** Certificate logins at a member that lags behind. */
import { expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import type { Connection } from '../../../src/client/connection.ts'
import { ClientLogin } from '../../../src/client/login/login.ts'
import { ConnectionLogin } from '../../../src/node/auth/login.ts'
import type { LocalAuth } from '../../../src/node/auth/node-auth.ts'
import type { Session } from '../../../net/index.ts'
import { VirtualTime } from '../../net/schedulers.ts'

test('whoever was refused elsewhere for an old revision is logged in at one that is no older', async () => {
  let revision = 27
  const auth = {
    reach: async (atLeast: number) => void (revision = Math.max(revision, atLeast)),
    certified: (user: string) => ({ user, authRevision: revision }),
  } as unknown as LocalAuth
  const login = new ConnectionLogin(auth, {} as Session, { user: 'ada', holder: 'user/ada', serial: 1, epoch: 1 })
  expect(await login.logIn({ token: null, atLeast: 29 })).toEqual({ user: 'ada', authRevision: 29 })
})

test('whoever was refused elsewhere for lack of a user is logged in only once the member knows of authentication', async () => {
  const asked: unknown[] = []
  const connection = {
    call(_method, params, owner) {
      asked.push(params.atLeast)
      owner.failed(0, new NitroError('Unavailable', 'no leader', { retryable: true }))
    },
  } as unknown as Connection
  const settings = { timeoutMs: 1_000, ports: { scheduler: new VirtualTime() } }
  const login = new ClientLogin(settings as never, { identity: true })
  await login.renewAfter(new NitroError('InvalidAuthToken', 'the token has expired'), connection)
  await login.renewAfter(new NitroError('UserEmpty', 'the request names no user'), connection)
  expect(asked).toEqual([0, 1])
})
