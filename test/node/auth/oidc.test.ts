/** Logins with the tokens of an OIDC provider. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { OidcVerifier } from '../../../src/identity/index.ts'
import type { OidcProvider } from '../../../src/identity/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { checkAccess } from '../../../src/platform/service/auth/access-check.ts'
import { startIssuer } from '../../support/issuer.ts'
import type { Issuer } from '../../support/issuer.ts'
import { codeOf } from './users.ts'

let issuer: Issuer
const nodes: Node[] = []
beforeEach(async () => {
  issuer = await startIssuer()
})
afterEach(async () => {
  await issuer.stop()
  await Promise.all(nodes.splice(0).map((node) => node.close()))
})

/** A node with the user ada, who may read and write `app/`. */
const open = async (more: Partial<OidcProvider> = {}): Promise<Node> => {
  const companyLogins = { issuer: issuer.url, audience: 'nitro', ...more }
  const node = await openNode({ listen: '127.0.0.1:0', companyLogins })
  nodes.push(node)
  await node.ready()
  const { auth } = node
  for (const user of ['root', 'ada']) await auth.userAdd(user, { noPassword: true })
  await auth.userGrantRole('root', 'root')
  await auth.roleAdd('app')
  await auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
  await auth.userGrantRole('ada', 'app')
  await auth.enable()
  return node
}

test('a token of the service logs its user in, also through a client, and while the service is down', async () => {
  const node = await open()
  const token = await issuer.token('ada')
  const principal = await node.auth.principalOf(token)
  expect(principal.user).toBe('ada')
  expect(await node.auth.principalOf(token)).toBe(principal)
  await issuer.stop()
  await using client = await connect({ endpoints: [node.address], token: await issuer.token('ada') })
  expect(await codeOf(client.store.put('app/x', '1'))).toBe('ok')
  expect(await codeOf(client.store.put('x', '1'))).toBe('PermissionDenied')
})

test('a token is refused with a wrong audience, signature, algorithm or end, and one that names root, a service or nobody', async () => {
  const node = await open()
  const wrong = {
    audience: issuer.token('ada', { audience: 'other' }),
    signature: issuer.token('ada', { by: 'a stranger' }),
    algorithm: issuer.token('ada', { by: 'a shared secret' }),
    end: issuer.token('ada', { endsIn: -60 }),
    root: issuer.token('root'),
    service: issuer.token('shop/billing'),
    nobody: issuer.token('eve'),
    unsigned: issuer.token('ada').then((token) => `${btoa('{"alg":"none"}')}.${token.split('.')[1]}.`),
  }
  for (const [what, token] of Object.entries(wrong)) {
    expect(await codeOf(node.auth.principalOf(await token)), what).toBe('InvalidAuthToken')
  }
  expect(await codeOf(node.auth.principalOf(await issuer.token('ada')))).toBe('ok')
})

test('groups that are roles are those of the user, who is made at the first login', async () => {
  const node = await open({ user: 'email', roles: 'groups' })
  const login = async (groups: unknown, more = {}): Promise<string> => {
    const token = await issuer.token('4711', { claims: { email: 'eve@a.example', groups, ...more } })
    return (await node.auth.principalOf(token)).user
  }
  expect(await login(['app', 'staff', 'root'])).toBe('eve@a.example')
  expect((await node.auth.userGet('eve@a.example')).roles).toEqual(['app'])
  await login('staff')
  expect((await node.auth.userGet('eve@a.example')).roles).toEqual([])
  expect(await codeOf(login(['app'], { email_verified: false }))).toBe('InvalidAuthToken')
  expect(await codeOf(login(['app'], { email: undefined }))).toBe('InvalidAuthToken')
})

const logIn = async (node: Node, claims: Record<string, unknown>) =>
  node.auth.principalOf(await issuer.token('eve', { claims }))
const rolesOfEve = async (node: Node) => (await node.auth.userGet('eve')).roles

test.each([
  ['realm_access.roles', { realm_access: { roles: ['offline_access', 'app'] } }],
  ['resource_access.db.example.roles', { resource_access: { db: {}, 'db.example': { roles: ['app'] } } }],
  ['https://a.example/roles', { 'https://a.example/roles': ['app'] }],
  ['a.b', { a: { b: [] }, 'a.b': ['app'] }],
])('roles are found in the claim %s', async (roles, claims) => {
  const node = await open({ roles })
  await logIn(node, claims)
  expect(await rolesOfEve(node)).toEqual(['app'])
})

test('email_verified counts as a boolean and as a string, and may be absent', async () => {
  const node = await open({ user: 'email' })
  const outcome = (verified: unknown) => codeOf(logIn(node, { email: 'ada', email_verified: verified }))
  for (const verified of [true, 'true', 'True', undefined]) expect(await outcome(verified)).toBe('ok')
  for (const verified of [false, 'false', 'False', 0, '']) expect(await outcome(verified)).toBe('InvalidAuthToken')
})

test('a token without the roles claim neither removes the roles of its user nor gets them', async () => {
  const node = await open({ roles: 'groups' })
  expect(await codeOf(logIn(node, {}))).toBe('ok')
  await logIn(node, { groups: ['app'] })
  await expect(logIn(node, { jti: 'later' })).rejects.toThrow('has no claim groups')
  for (const overage of [{ _claim_names: { groups: 'src1' } }, { hasgroups: true }]) {
    await expect(logIn(node, overage)).rejects.toThrow('too many groups')
  }
  expect(await rolesOfEve(node)).toEqual(['app'])
})

test('an older token does not restore a withdrawn role, on any member', async () => {
  const node = await open({ roles: 'groups' })
  const { invite } = await node.trust.invite({})
  const companyLogins = { issuer: issuer.url, audience: 'nitro', roles: 'groups' }
  const other = await openNode({ name: 'other', listen: '127.0.0.1:0', invite, companyLogins })
  nodes.push(other)
  await other.ready()
  await logIn(node, { iat: 100, groups: ['app'] })
  await logIn(node, { iat: 200, groups: [] })
  await logIn(node, { iat: 400, groups: [] })
  for (const member of [node, other]) {
    for (const iat of [100, 300]) {
      expect(await rolesOfEve(member)).toEqual([])
      await logIn(member, { iat, groups: ['app'] })
    }
  }
  expect(await rolesOfEve(node)).toEqual([])
  await logIn(other, { iat: 500, groups: ['app'] })
  expect(await rolesOfEve(node)).toEqual(['app'])
})

test('of concurrent logins, the newest token decides the roles', async () => {
  const node = await open({ roles: 'groups' })
  await Promise.all([1, 5, 2, 3, 4].map((iat) => logIn(node, { iat, groups: iat === 5 ? [] : ['app'] })))
  expect(await rolesOfEve(node)).toEqual([])
})

test('a token that is dated in the future does not outrank the tokens that follow it', async () => {
  const tokens = new OidcVerifier({ issuer: issuer.url, audience: 'nitro' }, () => 100_000)
  expect(await tokens.check(await issuer.token('ada', { claims: { iat: 9_000 } }))).toMatchObject({ issuedMs: 105_000 })
})

test('the subject of GitHub Actions is a user, without the privileges of a service', async () => {
  const node = await open()
  const subject = 'repo:acme/shop:ref:refs/heads/main'
  await node.auth.userAdd(subject, { noPassword: true })
  const principal = await node.auth.principalOf(await issuer.token(subject))
  expect(principal.user).toBe(subject)
  expect(await codeOf(node.as(principal).auth.allows('ada', 'read', 'app/x'))).toBe('PermissionDenied')
  await expect(logIn(node, { sub: 'nitro/a:b' })).rejects.toThrow('an OIDC login cannot be used for')
})

test('a new signing key gives a retryable error until the keys are fetched again, and a retired key is refused', async () => {
  let nowMs = 0
  const tokens = new OidcVerifier({ issuer: issuer.url, audience: 'nitro' }, () => nowMs)
  const before = await issuer.token('ada')
  await tokens.check(before)
  await issuer.rotate()
  const after = await issuer.token('ada')
  await expect(tokens.check(after)).rejects.toMatchObject({ code: 'Unavailable', retryable: true })
  nowMs += 2_000
  expect(await Promise.all([tokens.check(after), tokens.check(after)])).toMatchObject([
    { user: 'ada' },
    { user: 'ada' },
  ])
  nowMs += 2_000
  await expect(tokens.check(before)).rejects.toMatchObject({ code: 'InvalidAuthToken' })
})

test('a service that was never reached is told as that', async () => {
  const service = { issuer: issuer.url, audience: 'nitro' }
  let laterMs = 0
  const now = (): number => systemClock.wallMs() + laterMs
  const token = await issuer.token('ada')
  const early = new OidcVerifier(service, now)
  await early.check(token)
  await issuer.stop()
  await expect(new OidcVerifier(service, now).check(token)).rejects.toMatchObject({ code: 'Unavailable' })
  // Cached keys stay valid, although they are due to be fetched again.
  laterMs = 3_600_000
  expect(await early.check(await issuer.token('ada', { endsIn: 7_200 }))).toMatchObject({ user: 'ada' })
  for (const wrong of ['http://login.example', 'login.example', 'file:///keys']) {
    expect(() => new OidcVerifier({ ...service, issuer: wrong }, now), wrong).toThrow('begins with https://')
  }
})

test.each([
  ['revoking', (root) => root.trust.revoke('eve'), 'InvalidAuthToken'],
  ['deleting', (root) => root.auth.userDelete('eve'), 'ok'],
])(
  '%s a user ends its tokens, also those that no member has seen, and later ones only if it is revoking',
  async (_, end, later) => {
    const node = await open({ roles: 'groups' })
    await node.auth.userChangePassword('root', 'secret')
    await using root = await connect({ endpoints: [node.address], user: 'root', password: 'secret' })
    const claims = { groups: ['app'] }
    const [token, unseen] = [await issuer.token('eve', { claims }), await issuer.token('eve', { claims })]
    await using eve = await connect({ endpoints: [node.address], token })
    expect(await codeOf(end(eve))).toBe('PermissionDenied')
    await node.auth.userChangePassword('eve', 'unused')
    expect(await codeOf(eve.store.put('app/x', '1'))).toBe('ok')
    await end(root)
    expect(await codeOf(eve.store.put('app/x', '1'))).toBe('InvalidAuthToken')
    expect(await codeOf(node.auth.principalOf(unseen))).toBe('InvalidAuthToken')
    expect(await codeOf(logIn(node, { ...claims, iat: 2 ** 32 }))).toBe(later)
  },
)

test.each([
  ['an invite', ({ trust }) => trust.invite({ user: 'ada' })],
  ['adding it', ({ auth }) => auth.userAdd('ada', { noPassword: true })],
])('a user who was revoked and deleted stays out until %s, which revives no earlier token', async (_, readmit) => {
  const node = await open({ roles: 'groups' })
  const claims = { groups: ['app'] }
  const earlier = await issuer.token('ada', { claims })
  const later = await issuer.token('ada', { claims: { ...claims, iat: 2 ** 32 } })
  await node.trust.revoke('ada')
  await node.auth.userDelete('ada')
  await expect(node.auth.principalOf(later)).rejects.toThrow('nitrostate invite --user')
  await readmit(node)
  expect(await codeOf(node.auth.principalOf(earlier))).toBe('InvalidAuthToken')
  expect(await codeOf(node.auth.principalOf(later))).toBe('ok')
})

test('an expired token that the member has never seen keeps a call open until a revocation, and does nothing else', async () => {
  const { auth, trust } = await open({ roles: 'groups' })
  const expired = (user, more = {}) => issuer.token(user, { endsIn: -60, claims: { groups: [] }, ...more })
  const check = async (token, admitted?) =>
    (await checkAccess({ credentials: { token }, key: 'app/x', admitted }, auth)).refusal?.code ?? 'ok'
  const token = await expired('ada')
  expect(await check(token, { user: 'ada' })).toBe('ok')
  const anew = [await check(token), await codeOf(auth.principalOf(token)), await codeOf(auth.keeperOf(token))]
  expect(anew).toEqual(Array(3).fill('InvalidAuthToken'))
  for (const wrong of [expired('eve'), expired('ada', { by: 'a stranger' }), expired('ada', { audience: 'other' })])
    expect(await check(await wrong, { user: 'ada' })).toBe('InvalidAuthToken')
  expect([await auth.userList(), (await auth.userGet('ada')).roles]).toEqual([['ada', 'root'], ['app']])
  await trust.revoke('ada')
  expect(await check(token, { user: 'ada' })).toBe('InvalidAuthToken')
})

test('the refusal of a revoked token that the member knows does not wait for the thread pool', async () => {
  const { auth, trust } = await open()
  const token = await issuer.token('ada')
  const verify = vi.spyOn(crypto.subtle, 'verify')
  onTestFinished(() => verify.mockRestore())
  await auth.principalOf(token)
  await trust.revoke('ada')
  await expect(auth.who(token)).rejects.toMatchObject({ code: 'InvalidAuthToken', details: { reason: 'ended' } })
  expect(verify).toHaveBeenCalledOnce()
})

test("a connection's login outlasts the member's cache of tokens", async () => {
  const { auth, trust } = await open()
  const token = await issuer.token('ada')
  const credential = auth.credentials.token(token, await auth.principalOf(token))
  auth.oidc.known.clear()
  await auth.roleAdd('another')
  expect(credential.ended()).toBeUndefined()
  await trust.revoke('ada')
  expect(credential.ended()?.code).toBe('InvalidAuthToken')
})

test('a member that learns of a deletion during a login does not bring the user back', async () => {
  const node = await open({ roles: 'groups' })
  const update = node.store.update.bind(node.store)
  node.store.update = (...args) => node.auth.userDelete('ada').then(() => update(...args))
  const token = await issuer.token('ada', { claims: { groups: ['app'] } })
  expect(await codeOf(node.auth.principalOf(token))).toBe('InvalidAuthToken')
  expect(await node.auth.userList()).toEqual(['root'])
})
