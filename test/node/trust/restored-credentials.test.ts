/** Tokens, identities and invites in a cluster and in the copies that are restored from its backups. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { replaceFile, utf8 } from '../../../base/index.ts'
import { Identity } from '../../../src/client/index.ts'
import { restoreSnapshot } from '../../../src/node/index.ts'
import { generateBackupKey, saveBackup } from '../../../src/disk/index.ts'
import { withoutClock } from '../../support/restoring.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { BftWorld, certificates, encrypted } from './bft-world.ts'

const dayMs = 86_400_000
const { publicKey, privateKey } = await generateBackupKey()
const codeOf = (work) =>
  work.then(
    () => 'ok',
    (error) => error.code,
  )
const tokenOf = async (node, password = 'old') => (await node.auth.authenticate('root', password)).token
const logins = (node, ...tokens) => Promise.all(tokens.map((token) => codeOf(node.auth.principalOf(token))))

/** All members share one disk, so that a restore can read the backups and keys of the others. */
class Restores extends BftWorld {
  size = 1
  members = new Map()
  private restores = 0

  disk() {
    return super.disk('shared')
  }

  async open(name, options) {
    const node = await super.open(name, { dataDir: name, ...options })
    this.members.set(name, node)
    return node
  }

  peersOf(cluster) {
    return Object.fromEntries(Array.from({ length: this.size }, (_, at) => [cluster + at, `${cluster}${at}:1`]))
  }

  async start(cluster, optionsOf = () => ({})) {
    const peers = this.peersOf(cluster)
    const nodes = await Promise.all(Object.keys(peers).map((name) => this.open(name, { peers, ...optionsOf(name) })))
    await Promise.all(nodes.map((node) => node.ready()))
    return nodes[0]
  }

  async original({ flagsUpTo, consensus = 'raft', size = consensus === 'bft' ? 4 : 1, ...options } = {}) {
    this.usual = { consensus, ...options }
    this.size = size
    const node = await this.start('original', () => ({ flagsUpTo }))
    await this.pass(1_000)
    if (node.auth.enabled) await node.auth.userChangePassword('root', 'old')
    else {
      await node.auth.userAdd('root', { password: 'old' })
      await node.auth.userGrantRole('root', 'root')
      await node.auth.enable()
    }
    await tokenOf(node)
    return node
  }

  /** Returns the options that restore the backup, with the cluster secret if there is one. */
  async backUp(node, encryptTo) {
    const { name } = node.status()
    const file = `backups/${name}`
    await this.disk().makeDirectory('backups')
    await saveBackup(this.disk(), file, node.admin.snapshot({ secretFor: encryptTo }), { encryptTo })
    if (encryptTo === undefined) return { file, keys: (await node.trust.status()).trust === '' ? undefined : name }
    await replaceFile(this.disk(), 'backups', 'key', utf8(privateKey))
    return { file, keyFile: 'backups/key' }
  }

  async restore(cluster, backup, optionsOf) {
    const peers = this.peersOf(cluster)
    for (const [name, listen] of Object.entries(peers)) {
      const ports = { files: this.disk(), random: seededRandom(100 + this.restores++) }
      await restoreSnapshot({ ...withoutClock, ...backup, ...ports, dataDir: name, name, listen, peers })
    }
    return this.start(cluster, optionsOf)
  }

  async writes(node, identity) {
    const write = async () => {
      await using client = await this.client([node.status().name], { identity })
      await client.store.put('k', 'v')
    }
    return codeOf(write())
  }
}

test.each([
  ['without an authority', {}],
  ['from a backup with flag 1 alone', { flagsUpTo: 1 }],
  ['with three members, from a backup without flag 18', { size: 3, flagsUpTo: 17 }],
  ['with an authority', encrypted],
  ['with an authority, from a backup without flag 18', { ...encrypted, flagsUpTo: 17 }],
  ['on BFT', { consensus: 'bft' }],
  ['on BFT, from a backup without flag 18', { consensus: 'bft', flagsUpTo: 17 }],
])('%s, tokens pass only from the original to the copy, and a new password ends them', async (_, options) => {
  await using world = new Restores()
  const original = await world.original(options)
  const before = await tokenOf(original)
  const backup = await world.backUp(original)
  for (const role of ['a', 'b', 'c']) await original.auth.roleAdd(role)
  const after = await tokenOf(original)

  const copy = await world.restore('copy', backup)
  const own = await tokenOf(copy)
  expect(await logins(original, after, own)).toEqual(['ok', 'InvalidAuthToken'])
  expect([copy, original].map(({ auth }) => auth.isMember(copy.auth.memberToken()))).toEqual([true, false])
  expect(await logins(copy, before, after, own)).toEqual(['ok', 'ok', 'ok'])

  await copy.auth.userChangePassword('root', 'new')
  expect(await logins(copy, before, after, own)).toEqual(Array(3).fill('InvalidAuthToken'))
  expect(await logins(copy, await tokenOf(copy, 'new'))).toEqual(['ok'])
})

test.each([
  ['with the keys of a member', {}],
  ['from an encrypted backup', { encryptTo: [publicKey] }],
  ['from a backup without flag 18', { flagsUpTo: 17 }],
  ['on BFT', { consensus: 'bft' }],
  ['on BFT, from a backup without flag 18', { consensus: 'bft', flagsUpTo: 17 }],
])('%s, identities from after the backup work until they are revoked', async (_, { encryptTo, ...options }) => {
  await using world = new Restores()
  const original = await world.original({ ...encrypted, ...options })
  await world.identity(original, { user: 'ada', role: 'root' })
  for (const user of ['bob', 'cy']) await original.trust.invite({ user, role: 'root' })
  const backup = await world.backUp(original, encryptTo)
  const identities = []
  for (const user of ['ada', 'bob', 'cy', 'cy', 'dan']) identities.push(await world.identity(original, { user }))
  const [device] = await original.trust.devices('cy')

  const copy = await world.restore('copy', backup)
  const codes = async () => Promise.all(identities.map((identity) => world.writes(copy, identity)))
  await copy.trust.revoke('ada')
  await world.pass(1_000)
  expect(await codes()).toEqual(['CertificateRevoked', 'ok', 'ok', 'ok', 'CertificateInvalid'])
  await copy.auth.userDelete('bob')
  await copy.trust.revokeDevice('cy', device.id)
  const invitedAgain = await world.identity(copy, { user: 'bob', role: 'root' })
  expect(await codes()).toEqual([...Array(3).fill('CertificateRevoked'), 'ok', 'CertificateInvalid'])
  expect(await world.writes(copy, invitedAgain)).toBe('ok')
  expect(await codeOf(copy.trust.revoke('nobody'))).toBe('NotFound')
  expect(await codeOf(copy.trust.revokeDevice('cy', '1'))).toBe('NotFound')
})

test('a revocation lasts as long as a certificate from long after the backup', async () => {
  await using world = new Restores()
  let aheadMs = 0
  const wallMs = world.time.wallMs.bind(world.time)
  world.time.wallMs = () => wallMs() + aheadMs
  const passDays = (days) => {
    aheadMs += days * dayMs
    return world.pass(11_000)
  }
  const original = await world.original(encrypted)
  await world.identity(original, { user: 'ada', role: 'root' })
  const backup = await world.backUp(original)
  await passDays(300)
  const identity = await world.identity(original, { user: 'ada' })
  const copy = await world.restore('copy', backup)
  await copy.trust.revoke('ada')
  await passDays(100)
  // An invite clears away the records that have expired.
  await copy.trust.invite({ user: 'bob' })
  expect(await world.writes(copy, identity)).toBe('CertificateRevoked')
})

test.each([
  ['on Raft', {}],
  ['on BFT without flag 18', { consensus: 'bft', flagsUpTo: 17 }],
])(
  '%s, a second restore of a backup repeats no number of the first, and can end all its credentials',
  async (_, options) => {
    await using world = new Restores()
    const wallMs = world.time.wallMs.bind(world.time)
    world.time.wallMs = () => wallMs() + dayMs
    const original = await world.original({ ...encrypted, ...options })
    await original.trust.invite({ user: 'ada', role: 'root' })
    const backup = await world.backUp(original)
    const first = await world.restore('first', backup)
    const identity = await world.identity(first, { user: 'ada' })
    const { number } = await first.trust.invite({ user: 'ada' })

    const second = await world.restore('second', backup)
    expect((await second.trust.invite({ user: 'ada' })).number).toBeGreaterThan(number)
    expect(await logins(second, await tokenOf(first))).toEqual(['InvalidAuthToken'])
    expect(await world.writes(second, identity)).toBe('ok')
    await second.trust.revoke('ada')
    expect(await world.writes(second, identity)).toBe('CertificateRevoked')
  },
)

test.each([
  ['a new password', ({ auth }) => auth.userChangePassword('root', 'new')],
  ['enabling authentication again', ({ auth }) => auth.disable().then(() => auth.enable())],
])(
  'a restore of a restore takes the tokens of both earlier clusters, also after a restart, until %s',
  async (_, end) => {
    await using world = new Restores()
    const original = await world.original()
    const first = await world.restore('first', await world.backUp(original))
    const backup = await world.backUp(first)
    for (const role of ['a', 'b', 'c']) await first.auth.roleAdd(role)
    const tokens = [await tokenOf(original), await tokenOf(first)]
    const second = await world.restart(await world.restore('second', backup))
    await second.ready()
    expect(await logins(second, ...tokens)).toEqual(['ok', 'ok'])
    expect(await logins(first, await tokenOf(second))).toEqual(['InvalidAuthToken'])
    await end(second)
    expect(await logins(second, ...tokens)).toEqual(['InvalidAuthToken', 'InvalidAuthToken'])
  },
)

test('the original refuses an identity that a copy has issued, since it could not revoke it', async () => {
  await using world = new Restores()
  const original = await world.original(encrypted)
  await original.trust.invite({ user: 'ada', role: 'root' })
  const copy = await world.restore('copy', await world.backUp(original))
  expect(await world.writes(original, await world.identity(copy, { user: 'ada' }))).toBe('CertificateInvalid')
})

test('without the cluster secret, neither cluster takes the tokens of the other, and no invite number is repeated', async () => {
  await using world = new Restores()
  const original = await world.original(encrypted)
  const { file } = await world.backUp(original)
  const { number } = await original.trust.invite({ user: 'ada' })
  const copy = await world.restore('copy', { file })
  expect(await logins(original, await tokenOf(copy))).toEqual(['InvalidAuthToken'])
  expect(await logins(copy, await tokenOf(original))).toEqual(['InvalidAuthToken'])
  expect((await copy.trust.invite({ user: 'ada' })).number).toBeGreaterThan(number)
})

test('the upgrade of a cluster that was never restored changes neither its keys nor its numbers', async () => {
  await using world = new Restores()
  const original = await world.original({ ...encrypted, flagsUpTo: 17 })
  const keys = original.auth.loginKeys()
  const upgraded = await world.restart(original)
  await world.until(() => upgraded.replica.group.machine.activation.flagOn(18))
  expect((await upgraded.trust.invite({ user: 'ada' })).number).toBe(1)
  expect(upgraded.auth.loginKeys()).toEqual(keys)
})

test('an identity that was renewed at a copy still works at the original, and at the copy', async () => {
  await using world = new Restores()
  const original = await world.original(encrypted)
  const identity = await world.identity(original, { user: 'ada', role: 'root' })
  const copy = await world.restore('copy', await world.backUp(original))
  await using client = await world.client(['copy0'], { identity })
  for (const _ of 'ab') await identity.renew((key) => client.calls.change('trust.renew', { publicKey: key }))
  const loaded = (changes = {}) => new Identity({ ...identity.content, ...changes }, identity.ports)
  expect(await world.writes(original, loaded({ former: undefined }))).not.toBe('ok')
  expect([await world.writes(original, loaded()), await world.writes(copy, loaded())]).toEqual(['ok', 'ok'])
})

test.each([
  ['on', true],
  ['both', true],
  ['both', false],
])('with tls %s and authentication %s, a restored node is ready only with its certificate', async (tls, hasAuth) => {
  await using world = new Restores()
  const original = await world.original({ ...encrypted, tls })
  const identity = await world.identity(original, { user: 'ada', role: 'root' })
  if (!hasAuth) await original.auth.disable()
  const backup = await world.backUp(original)
  const issue = certificates.issue.bind(certificates)
  const slow = vi
    .spyOn(certificates, 'issue')
    .mockImplementation((...args) => world.pass(3_000).then(() => issue(...args)))
  onTestFinished(() => slow.mockRestore())
  expect(await world.writes(await world.restore('copy', backup), identity)).toBe('ok')
})
