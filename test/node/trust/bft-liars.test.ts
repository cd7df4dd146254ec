/** What a Byzantine member's commands of the trust program can do to honest members. */
import { expect, test } from 'vitest'
import { ByteWriter, concatBytes, emptyBytes, utf8 } from '../../../base/index.ts'
import { ClusterSecret } from '../../../src/node/trust/secret.ts'
import { signChange } from '../../../src/replica/index.ts'
import { nodeKeys } from '../../../src/disk/index.ts'
import { change, key } from '../signed-members.ts'
import { BftWorld, certificates, encrypted, lie } from './bft-world.ts'
import type { Member } from './bft-world.ts'

const keysOf = (node: Member) => node.replica.dataDirectory.keys.pair.publicKeys
const bytes = (length: number, fill = 1) => new Uint8Array(length).fill(fill)
const sealed = (node: Member, secret: Uint8Array) => ({
  keys: keysOf(node),
  secret: nodeKeys.seal(keysOf(node), secret, bytes(32)),
})

test('false copies of the secret are replaced, also that of a member that was down', async () => {
  await using world = new BftWorld()
  const [a, b, c, d] = await world.found(encrypted)
  const before = await a.auth.namespaceKey('shop')
  await a.close()
  const strangers = Array.from({ length: 100 }, (_, at) => ({ keys: bytes(64, at), secret: bytes(1) }))
  const seals = [sealed(a, bytes(32)), { keys: keysOf(b), secret: bytes(5) }, { keys: keysOf(c), secret: emptyBytes }]
  await lie(d, 'seal', { epoch: 1, seals: [...seals, ...strangers] })
  await world.until(() => d.replica.group.machine.trust.seals.size === 4)
  for (const node of [a, b, c]) {
    const again = await world.restart(node)
    await again.ready()
    expect(await again.auth.namespaceKey('shop')).toEqual(before)
  }
  const e = await world.open('e', { join: ['a:1'] })
  await change(d, { joining: [e] })
  await lie(d, 'seal', { epoch: 1, seals: [sealed(e, bytes(32))] })
  await e.ready()
  expect(await e.auth.namespaceKey('shop')).toEqual(before)
})

test('an unusable authority stops no member, and the owner can replace it', async () => {
  await using world = new BftWorld()
  const nodes = await world.found(encrypted)
  const [a, b, , d] = nodes
  const secret = new ClusterSecret(nodeKeys, 2, bytes(32))
  const authority = { epoch: 2, certificate: bytes(9), key: secret.lock(certificates.newKey().key) }
  const seals = nodes.map((node) => sealed(node, secret.bytes))
  await lie(d, 'found', { ...authority, seals, required: true, signingKey: emptyBytes })
  await d.close()
  const again = await world.restart(b)
  await again.store.put('k', 'v')
  await a.store.get('k')
  expect(a.status().waiting).toBe('waiting for the cluster secret')

  const { identity, keys } = a.replica.dataDirectory
  const owner = { member: 'a', clusterId: identity.clusterId, sign: (text) => keys.pair.sign(text), refusalOf() {} }
  const transport = world.network.transport('owner', { accepts: () => 'never', dials: () => 'never' })
  const client = await world.client(['a'], { owner, ports: { ...world.clientPorts, transport } })
  expect(await client.trust.status()).toMatchObject({ trust: '' })
  await client.trust.replaceAuthority()
  await again.ready()
  const ada = await world.client(['b'], { identity: await world.identity(a, { user: 'ada', role: 'root' }) })
  expect((await ada.store.get('k')).text()).toBe('v')
})

test('only a well-formed certificate with its own key is an authority', async () => {
  const good = await certificates.found(0, 1_000)
  const pem = utf8(certificates.pem('certificate', good.certificate))
  expect(certificates.isAuthority(good)).toBe(true)
  for (const certificate of [pem, emptyBytes, concatBytes([good.certificate, bytes(3)])])
    expect(certificates.isAuthority({ ...good, certificate })).toBe(false)
  expect(certificates.isAuthority({ ...good, key: certificates.newKey().key })).toBe(false)
})

test('requiring TLS of a plain cluster shuts out no member that was down, and ends links only once', async () => {
  await using world = new BftWorld()
  const [a, b, , d] = await world.found()
  await a.auth.roleAdd('any')
  await b.close()
  await d.trust.replaceAuthority()
  await lie(d, 'require', { required: true })
  await world.pass(100)
  const again = await world.restart(b)
  await again.store.put('k', 'v')
  await world.until(() => again.replica.links.connectedCount === 3)
  await lie(d, 'require', { required: false })
  await world.restart(a)
  await world.until(() => again.replica.links.connected('a'))
  const linked = again.replica.links.helloOf('c')
  await lie(d, 'require', { required: true })
  await again.store.put('k', 'w')
  expect(again.replica.links.helloOf('c')).toBe(linked)
})

test('revoking a member does nothing to it, and it can read the oddest records again', async () => {
  await using world = new BftWorld()
  const [a, , , d] = await world.found(encrypted)
  for (const holder of ['member/a', '\uFEFFmember/a']) await lie(d, 'issued', { holder, basis: 0, endMs: 1 })
  await lie(d, 'revoke', { holder: 'member/a' })
  const invite = { kind: 'user', name: 'eve', hash: bytes(32), uses: 1, role: '', learner: false } as const
  await lie(d, 'invite', { ...invite, ttlMs: Number.MAX_SAFE_INTEGER })
  const large = { epoch: 1, seals: [{ keys: bytes(5_000), secret: bytes(1) }] }
  await expect(lie(d, 'seal', large)).rejects.toMatchObject({ code: 'LimitExceeded' })
  await a.store.get('any')
  const again = await world.restart(a)
  expect(again.replica.group.machine?.trust.invites.size).toBe(1)
  await again.store.put('k', 'v')
  expect(again.replica.group.machine.trust.holders).toEqual(d.replica.group.machine.trust.holders)
})

test('a member whose key for sealing is a point of low order keeps nobody from getting a new secret', async () => {
  await using world = new BftWorld()
  const [a, b] = await world.found(encrypted)
  const joining = [{ name: 'e', address: 'e:1', incarnation: bytes(16), keys: concatBytes([bytes(32), bytes(32, 0)]) }]
  await a.admin.changeMembers(signChange({ ...(await a.admin.card()), leaving: [], joining }, (text) => key.sign(text)))
  await a.trust.replaceAuthority()
  await b.store.get('any')
  expect(await b.auth.namespaceKey('shop')).toEqual(await a.auth.namespaceKey('shop'))
})

test('a password whose hash would take gigabytes is not verified', async () => {
  await using world = new BftWorld()
  const [a, , , d] = await world.found(encrypted)
  const args = new ByteWriter()
  args.string('eve')
  args.blob(concatBytes([Uint8Array.of(1, 24, 8, 1), bytes(48)]))
  await d.engine.command('auth', 'userAdd', args.take())
  await expect(a.auth.authenticate('eve', 'any')).rejects.toMatchObject({ code: 'UnsupportedFormat' })
})
