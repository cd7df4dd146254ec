/** Login tokens as JSON Web Tokens: their claims, and when members issue and accept them. */
import { createLocalJWKSet, decodeJwt, jwtVerify } from 'jose'
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../../base/index.ts'
import { isJwt } from '../../../src/node/auth/jwt.ts'
import type { Node } from '../../../src/node/index.ts'
import { TokenIssuer } from '../../../src/node/auth/token-issuer.ts'
import type { Machine } from '../../../execution/index.ts'
import { nodeCrypto, nodeSecrets, nodeSignatures } from '../../../src/disk/index.ts'
import { UsersWorld, codeOf } from './users.ts'

const users = new UsersWorld()

/** A cluster with authentication enabled and a certificate authority, which the first invite creates. */
const founded = async (...names: string[]): Promise<[Node, ...Node[]]> => {
  const nodes = (await users.cluster(...names)) as [Node, ...Node[]]
  await nodes[0].trust.invite({ user: 'ada' })
  while (nodes.some((node) => node.auth.loginKeys().length === 0)) await users.world.pass(50)
  return nodes
}

const loginOf = async (node: Node): Promise<string> => (await node.auth.authenticate('ada', 'lovelace')).token

describe('a login', () => {
  test('is checked by others with the public key alone, and by every member', async () => {
    const [a, b, c] = (await founded('a', 'b', 'c')) as [Node, Node, Node]
    expect(b.auth.loginKeys()).toEqual(a.auth.loginKeys())
    const token = await loginOf(b)
    const currentDate = new Date(users.world.time.wallMs())
    const keys = createLocalJWKSet({ keys: [...a.auth.loginKeys()] })
    const issuer = `nitrostate:${(await a.trust.status()).trust}`
    const { payload } = await jwtVerify(token, keys, { issuer, audience: 'nitrostate', currentDate })
    expect(payload).toMatchObject({ sub: 'ada' })
    expect((payload.exp as number) - (payload.iat as number)).toBe(3_600)
    const principal = await c.auth.principalOf(token)
    expect(principal.user).toBe('ada')
    expect(await c.auth.principalOf(token)).toBe(principal)
    expect(await codeOf(c.as(principal).store.put('app/x', '1'))).toBe('ok')
  })

  test('is void when a byte of it is another one', async () => {
    const [a] = await founded('a')
    const token = await loginOf(a)
    const [head, body, signature] = token.split('.') as [string, string, string]
    const claims = Buffer.from(JSON.stringify({ ...decodeJwt(token), sub: 'root' })).toString('base64url')
    const unsigned = Buffer.from('{"alg":"none"}').toString('base64url')
    const wrong = [`${head}.${claims}.${signature}`, `${unsigned}.${body}.`, `${token}.x`, `${token}=`, 'eyJ', 'eyJ..']
    for (const one of wrong) expect(await codeOf(a.auth.principalOf(one))).toBe('InvalidAuthToken')
    expect(await codeOf(a.auth.principalOf(token))).toBe('ok')
  })

  test('is void when its time is up', async () => {
    const node = await users.world.open('a', { authTokenTtlMs: 2_000 })
    users.nodes = [node]
    await node.auth.userAdd('root', { password: 'secret' })
    await node.auth.userGrantRole('root', 'root')
    await node.auth.enable()
    await node.trust.invite({ user: 'ada' })
    const { token } = await node.auth.authenticate('root', 'secret')
    expect([isJwt(token), await codeOf(node.auth.principalOf(token))]).toEqual([true, 'ok'])
    await users.world.pass(2_000)
    expect(await codeOf(node.auth.principalOf(token))).toBe('InvalidAuthToken')
  })

  test('ends when permissions are put in force anew, which changes the key', async () => {
    const [a] = await founded('a')
    const [before] = a.auth.loginKeys()
    const token = await loginOf(a)
    await a.auth.disable()
    expect(a.auth.loginKeys()).toEqual([])
    await a.auth.enable()
    expect(await codeOf(a.auth.principalOf(token))).toBe('InvalidAuthToken')
    expect(a.auth.loginKeys()[0]?.kid).not.toBe(before?.kid)
  })

  test('has another form until there is an authority, and what is from before counts until it ends', async () => {
    const [a] = (await users.cluster('a')) as [Node]
    const old = await loginOf(a)
    expect([isJwt(old), a.auth.loginKeys()]).toEqual([false, []])
    await a.trust.invite({ user: 'ada' })
    expect((await a.auth.principalOf(old)).user).toBe('ada')
    expect(isJwt(await loginOf(a))).toBe(true)
  })
})

test('the key of the log, which backups hold, makes no more logins once there is an authority', () => {
  const [signingKey, tokenTtlMs, sinceMs] = [new Uint8Array(32).fill(7), 1_000, 5_000]
  const logins = new TokenIssuer({
    tokenTtlMs,
    secrets: nodeSecrets,
    signatures: nodeSignatures,
    crypto: nodeCrypto,
    clock: users.world.time,
    trustOf: () => 'T',
    secret: () => ({ derive: () => new Uint8Array(32) }),
  })
  const machineWith = (authority: object | undefined): Machine =>
    ({
      auth: { enabled: true, signingKey },
      trust: { authority },
      activation: { flagOn: () => true },
    }) as unknown as Machine
  const claims = { user: 'root', authRevision: 1, endMs: sinceMs + tokenTtlMs }
  const [old, forged] = [0, 1].map((more) =>
    logins.issue(machineWith(undefined), { ...claims, endMs: claims.endMs + more }, tokenTtlMs),
  ) as [string, string]
  const machine = machineWith({ sinceMs, certificate: new Uint8Array() })
  expect([logins.read(machine, old), logins.read(machine, forged)]).toEqual([claims, undefined])
})

test('signatures: the same secret gives the same key, and only what it signed is accepted', () => {
  const secret = new Uint8Array(32).fill(7)
  const [one, same, other] = [secret, secret, new Uint8Array(32)].map((bytes) => nodeSignatures.pair(bytes))
  if (one === undefined || same === undefined || other === undefined) throw new Error('three pairs are made')
  expect(same.publicKey).toEqual(one.publicKey)
  const [message, signature] = [utf8('message'), one.sign(utf8('message'))]
  expect([one.publicKey.length, signature.length]).toEqual([64, 64])
  expect(nodeSignatures.verify(one.publicKey, message, signature)).toBe(true)
  expect(nodeSignatures.verify(other.publicKey, message, signature)).toBe(false)
  expect(nodeSignatures.verify(one.publicKey, utf8('other'), signature)).toBe(false)
  expect(nodeSignatures.verify(new Uint8Array(64), message, signature)).toBe(false)
  expect(nodeSignatures.isPublicKey(one.publicKey)).toBe(true)
  expect(nodeSignatures.isPublicKey(one.publicKey.subarray(1))).toBe(false)
})
