/** Encryption, users and certificates in a BFT cluster. */
import { expect, test, vi } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { signToken } from '../../../src/node/auth/tokens.ts'
import { TrustService } from '../../../src/node/trust/service.ts'
import { simulatedSecrets } from '../../../src/testing/ports/secrets.ts'
import { change } from '../signed-members.ts'
import { BftWorld, encrypted, names } from './bft-world.ts'

test('an encrypted cluster has one authority, whose users a new member knows and revokes', async () => {
  await using world = new BftWorld()
  const [a, b] = await world.found(encrypted)
  expect(a.replica.group.machine.trust.authority.epoch).toBe(1)
  await expect(world.connect('a')).rejects.toMatchObject({ code: 'EncryptionRequired' })
  const identity = await world.identity(a, { service: 'shop/billing' })

  const e = await world.open('e', { join: ['a:1'] })
  await change(a, { joining: [e], leaving: ['d'] })
  await e.ready()
  const client = await world.client(['e'], { identity })
  await client.store.put('shop/k', 'v')
  await expect(client.store.put('other', 'v')).rejects.toMatchObject({ code: 'PermissionDenied' })
  expect(await client.auth.namespaceKey('shop')).toEqual(await b.auth.namespaceKey('shop'))

  await b.trust.revoke('shop/billing')
  await world.pass(1_000)
  await expect(client.store.get('shop/k')).rejects.toMatchObject({ code: 'CertificateRevoked' })
})

test.each([
  ['its secret', 'enter', { signingKey: undefined }],
  ['its key', 'issueTo', {}],
])('an invite is redeemed by %s although the first member that is asked never answers', async (_, method, without) => {
  await using world = new BftWorld()
  world.certificates = { ...world.certificates, ...without }
  const [a] = await world.found(encrypted)
  using entered = vi.spyOn(TrustService.prototype, method).mockReturnValueOnce(new Promise(() => undefined))
  const identity = await world.identity(a, { user: 'ada', role: 'root' })
  await (await world.client(['a'], { identity })).store.put('k', 'v')
  expect(new Set(entered.mock.contexts).size).toBe(2)
})

test('the audit log names the members of a signed change', async () => {
  await using world = new BftWorld()
  const info = vi.fn()
  const [a] = await world.found({ logger: { ...silentLogger, info } })
  await change(a, { joining: [await world.open('e', { join: ['a:1'] })], leaving: ['d'] })
  expect(info.mock.calls.map(([fields]) => fields.object)).toContain('remove d, add e e:1')
})

test('a member that has lost its votes is damaged, and is not taken for one of Raft', async () => {
  await using world = new BftWorld()
  const [a] = await world.found()
  await expect(a.admin.removeMember('a')).rejects.toThrow('operator')
  await a.close()
  await world.disk('a').rename('data/votes', 'data/lost')
  await expect(world.open('a').then((again) => again.ready())).rejects.toMatchObject({ code: 'LogDamaged' })
})

test('a plain cluster has logins at once, but none with a token that the key in the log has signed', async () => {
  await using world = new BftWorld()
  const [a, b] = await world.found()
  await a.auth.userAdd('root', { password: 'secret' })
  await a.auth.userGrantRole('root', 'root')
  await a.auth.enable()
  const { signingKey, revision } = a.replica.group.machine.auth
  const claims = { authRevision: revision, endMs: a.replica.group.ordering.now() + 60_000 }
  const [forged, ofMember] = ['root', ''].map((user) => signToken(simulatedSecrets, signingKey, { ...claims, user }))
  expect(() => a.auth.principalNow(forged)).toThrow(/cluster secret|invalid/)

  const { token } = await a.auth.authenticate('root', 'secret')
  expect(await b.auth.principalOf(token)).toMatchObject({ user: 'root' })
  await expect(b.auth.principalOf(forged)).rejects.toMatchObject({ code: 'InvalidAuthToken' })
  expect(b.auth.isMember(ofMember)).toBe(false)
})

test('learners and invites for machines are refused with their reasons', async () => {
  await using world = new BftWorld()
  const [a] = await world.found()
  const { invite } = await a.trust.invite({ user: 'ada' })
  await expect(world.open('e', { invite })).rejects.toThrow('has no invites for machines, because')
  await expect(world.open('e', { join: ['a:1'], learner: true })).rejects.toThrow('has no learners, because')
  await expect(a.admin.promoteMember('b')).rejects.toThrow('has no learners, because')
})

test('a client stays with the members that were chosen for it, and one that has them all learns of new ones', async () => {
  await using world = new BftWorld()
  const [a, b, c, d] = await world.found(encrypted)
  const identity = await world.identity(a, { user: 'ada', role: 'root' })
  const [choosy, easy] = await Promise.all([world.client(['a'], { identity }), world.client(names, { identity })])
  const e = await world.open('e', { join: ['a:1'] })
  await change(a, { joining: [e], leaving: [] })
  await e.ready()
  await world.pass(10_000)
  await a.close()
  await expect(choosy.store.get('k', { timeoutMs: 3_000 })).rejects.toMatchObject({ code: 'Timeout' })
  for (const node of [b, c, d]) await node.close()
  await expect(easy.store.get('k', { timeoutMs: 3_000 })).rejects.toThrow(/deadline|quorum|leader/)
  expect(easy.endpoint).toBe('e:1')
})
