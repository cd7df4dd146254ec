/** A secret that is given in place of a name reaches neither the log nor the audit events. */
import { generateKeyPairSync } from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { encodeInvite, holdsSecret, latin1 } from '../../base/index.ts'
import { Machine, encodeAuthArgs } from '../../execution/index.ts'
import { AuditRecorder } from '../../src/node/admin/audit-recorder.ts'
import { signToken } from '../../src/node/auth/tokens.ts'
import { BftWorld, encrypted, names } from './trust/bft-world.ts'

const invite = encodeInvite({ endpoints: ['a:1'], trust: 'ab'.repeat(16), number: 1, secret: new Uint8Array(16) })

test('invites, tokens and private keys are told from names', () => {
  const token = signToken({ mac: () => new Uint8Array(32) }, new Uint8Array(32), {
    user: 'ada',
    authRevision: 1,
    endMs: 9,
  })
  const secrets = [
    invite,
    `"${invite.slice(0, 20)}\n${invite.slice(20)}"`,
    `Bearer ${token}`,
    `eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJhIn0.${'x'.repeat(43)}`,
    generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
    `AGE-SECRET-KEY-1${'Q'.repeat(58)}`,
  ]
  const others = ['ada@example.com', 'nsi1.example.com:7401', `Adam-Smith.${'x'.repeat(43)}`, 'ab'.repeat(16), 7]
  expect([...secrets, ...others].filter(holdsSecret)).toEqual(secrets)
})

test('an event that other code describes is logged without its secret', () => {
  const seen = []
  const add = ({ object }) => seen.push(object)
  new AuditRecorder({ logger: { info: add }, audit: { add } }).acted({ act: 'a', object: invite, outcome: 'done' })
  expect(seen).toEqual(['[secret]', '[secret]'])
})

test('a secret in place of a name is refused before the log, unless a role already has that name', async () => {
  await using world = new BftWorld()
  const [node] = await world.found(encrypted)
  await world.until(() => node.status().active.includes('flag 15'))
  const identity = await world.identity(node, { user: 'admin', role: 'root' })
  const callers = [node, await world.client(['a'], { identity }), await world.client(names, { identity, verify: true })]
  let log = ''
  const start = Reflect.get(Machine.prototype, 'startEntry')
  using _ = vi.spyOn(Machine.prototype, 'startEntry').mockImplementation(function (index, term, bytes, isOwn) {
    log += latin1(bytes)
    start.call(this, index, term, bytes, isOwn)
  })
  for (const { admin, auth, trust } of callers) {
    const outcomes = await Promise.allSettled([
      trust.revoke(invite),
      trust.revokeDevice('admin', invite),
      trust.invite({ user: invite }),
      auth.userAdd(invite, { noPassword: true }),
      auth.userGrantRole('admin', invite),
      admin.removeMember(invite),
    ])
    const reason = { code: 'InvalidArgument', message: expect.stringContaining('in place of a name') }
    expect(outcomes).toMatchObject(outcomes.map(() => ({ reason })))
  }
  await world.pass(1000)
  expect([log.includes('admin [secret]'), log.includes(invite)]).toEqual([true, false])
  for (const { auth } of callers) {
    await node.auth.ownersEngine.command('auth', 'roleAdd', encodeAuthArgs([invite]))
    await auth.roleDelete(invite)
  }
})
