/** Certificate logins at a member that lags behind. */
import { expect, test } from 'vitest'
import { ConnectionLogin } from '../../../src/node/auth/login.ts'
import type { LocalAuth } from '../../../src/node/auth/node-auth.ts'
import type { Session } from '../../../net/index.ts'

test('whoever was refused elsewhere for an old revision is logged in at one that is no older', async () => {
  let revision = 27
  const auth = {
    reach: async (atLeast: number) => void (revision = Math.max(revision, atLeast)),
    certified: (user: string) => ({ user, authRevision: revision }),
  } as unknown as LocalAuth
  const login = new ConnectionLogin(auth, {} as Session, { user: 'ada', holder: 'user/ada', serial: 1, epoch: 1 })
  expect(await login.logIn({ token: null, atLeast: 29 })).toEqual({ user: 'ada', authRevision: 29 })
})
