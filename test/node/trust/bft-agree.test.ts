/** Clients with the option `agree` in a BFT cluster with users. */
import { expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { BftWorld, encrypted, names } from './bft-world.ts'

test('a certificate works while users change and one member misnames its holder, until it is revoked', async () => {
  await using world = new BftWorld()
  const [a, , , d] = await world.found(encrypted)
  const identity = await world.identity(a, { service: 'shop/billing' })
  d.auth.certified = () => ({ user: 'root', authRevision: 1_000 })
  const { store, leases } = await world.client(names, { identity, agree: true })
  for (let round = 1; round <= 3; round++) {
    await store.put('shop/k', 'v')
    await a.auth.roleAdd(`role ${round}`)
    expect(await store.get('shop/k')).toMatchObject({ version: round })
  }
  await leases.timeToLive((await leases.grant({ ttlMs: 60_000 })).id)
  await expect(store.get('other')).rejects.toMatchObject({ code: 'PermissionDenied' })
  await a.trust.revoke('shop/billing')
  await world.pass(1_000)
  await expect(store.get('shop/k')).rejects.toMatchObject({ code: 'CertificateRevoked' })
})

test('a password works from before authentication is enabled, and although one member refuses it', async () => {
  await using world = new BftWorld()
  const [a, , , d] = await world.found()
  const login = { user: 'root', password: 'secret', agree: true }
  await a.auth.userAdd('root', { password: 'secret' })
  await a.auth.userGrantRole('root', 'root')
  const early = await world.client(names, login)
  await early.store.put('k', 'v')
  await a.auth.enable()
  d.auth.authenticate = () => Promise.reject(new NitroError('AuthFailed', 'a lie'))
  await early.store.put('k', 'v')
  for (let round = 0; round < 6; round++)
    expect(await (await world.client(names, login)).store.get('k')).toMatchObject({ version: 2 })
  await expect(world.client(names, { ...login, password: 'wrong' })).rejects.toMatchObject({ code: 'AuthFailed' })
  await a.auth.userChangePassword('root', 'another')
  await expect(early.store.put('k', 'v')).rejects.toMatchObject({ code: 'AuthFailed' })
})
