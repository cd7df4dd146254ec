/** Logins of a company's own service. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { CompanyTokens } from '../../../src/identity/index.ts'
import type { CompanyService } from '../../../src/identity/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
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
const open = async (more: Partial<CompanyService> = {}): Promise<Node> => {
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

test('a service that was never reached, and a package that is missing or too old, are told as that', async () => {
  const service = { issuer: issuer.url, audience: 'nitro' }
  let laterMs = 0
  const now = (): number => systemClock.wallMs() + laterMs
  const lacking = new CompanyTokens(service, now, () => Promise.reject(new Error('Cannot find package')))
  const token = await issuer.token('ada')
  await expect(lacking.check(token)).rejects.toThrow('npm install jose')
  // Version 4 gives a bare function for a set of keys, and version 2 has no such sets.
  for (const old of [{ createRemoteJWKSet: () => () => undefined }, {}]) {
    const unfit = new CompanyTokens(service, now, () => Promise.resolve(old))
    await expect(unfit.check(token)).rejects.toThrow('a newer jose: run "npm install jose@6"')
  }
  const early = new CompanyTokens(service, now)
  await early.check(token)
  await issuer.stop()
  await expect(new CompanyTokens(service, now).check(token)).rejects.toMatchObject({ code: 'Unavailable' })
  // Keys that are known count on, although they would be fetched again by now.
  laterMs = 3_600_000
  expect(await early.check(await issuer.token('ada', { endsIn: 7_200 }))).toMatchObject({ user: 'ada' })
  for (const wrong of ['http://login.example', 'login.example', 'file:///keys']) {
    expect(() => new CompanyTokens({ ...service, issuer: wrong }, now), wrong).toThrow('begins with https://')
  }
})
