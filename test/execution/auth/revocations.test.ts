/** The times of revocations, which end the tokens of other issuers. */
import { expect, test } from 'vitest'
import { Auth } from '../../../execution/auth/auth.ts'
import { authLimits } from '../../../execution/index.ts'

test('revocations are stored, and beyond their limit a restarted member forgets the same one', () => {
  const auth = new Auth()
  auth.addRole('app')
  for (let at = authLimits.users; at > 0; at--) auth.noteRevoked(`user ${at}`, at <= 2 ? 5 : 6)
  const restarted = new Auth()
  for (const { key, value } of auth.seal().toReversed()) restarted.load(key, value)
  restarted.finishLoad(auth.standing)
  for (const one of [auth, restarted]) {
    one.noteRevoked('user 3', 7)
    one.noteRevoked('ada', 8)
    expect(['user 1', 'user 2', 'user 3', 'ada'].map((name) => one.revocations.get(name))).toEqual([undefined, 5, 7, 8])
  }
})
