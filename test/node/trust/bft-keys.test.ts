/** How users of a BFT cluster get keys that no member can forge: by invites, as identities and as devices. */
import { describe, expect, test } from 'vitest'
import { ByteWriter, NitroError, decodeInvite, hex, latin1, newSigningSecret, utf8 } from '../../../base/index.ts'
import type { DeviceKeys } from '../../../base/index.ts'
import { encodeCommand, encodeSignatureRule, signFuelOrder } from '../../../execution/index.ts'
import { Identity, enter } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { proveDevice } from '../../../src/client/login/device.ts'
import { submitFuelOrder } from '../../../src/client/verify/fuel-order.ts'
import { signingKeyOf } from '../../../src/identity/index.ts'
import { changeText, withSignatures } from '../../../src/proofs/signed-change.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { keyFor } from '../../support/signers.ts'
import { key as operatorKey } from '../signed-members.ts'
import { BftWorld, certificates, encrypted, names } from './bft-world.ts'
import type { Member } from './bft-world.ts'

class KeysWorld extends BftWorld {
  members: Member[] = []

  /** Founds an encrypted cluster, and connects its administrator, who signs. */
  async begin(): Promise<Client> {
    const a = await this.foundWith(encrypted)
    return this.client(names, { identity: await this.identity(a, { user: 'admin', role: 'root' }), verify: true })
  }

  /** The same without TLS, for devices. */
  async beginPlain(): Promise<Client> {
    const a = await this.foundWith({})
    const signer = await keyFor(a, 'root', { role: 'root' })
    await a.auth.enable()
    await this.until(() => this.members.every(({ nodeTrust }) => nodeTrust.authority.secret() !== undefined))
    return this.client(names, { verify: { signer } })
  }

  private async foundWith(options: object): Promise<Member> {
    this.members = await this.found(options)
    await this.until(() => this.members.every((one) => one.status().active.includes('flag 15')))
    return this.members[0]
  }

  async redeem(invite: string, ports = {}): Promise<Identity> {
    const content = await enter(decodeInvite(invite), certificates, { ...this.clientPorts, ...ports })
    return new Identity(content, { certificates, wallMs: () => this.time.wallMs() })
  }

  async requireSignatures(): Promise<void> {
    const [a] = this.members
    const { clusterId, epoch } = await a.admin.card()
    const order = new ByteWriter()
    encodeCommand(order, {
      program: 'auth',
      method: 'requireSignatures',
      args: encodeSignatureRule({ isRequired: true }),
    })
    const text = changeText({ clusterId, epoch, leaving: [], joining: [], orders: [order.take()] })
    const signature = { key: operatorKey.publicKeys.subarray(0, 32), signature: operatorKey.sign(text) }
    await a.admin.changeMembers(withSignatures(text, [signature]))
  }

  /** Records all that members are told in calls about trust and devices. */
  overhear(): string[] {
    const heard: string[] = []
    for (const member of this.members) {
      const { auth } = member
      const add = auth.devices.add.bind(auth.devices)
      auth.devices.add = (invite, ...rest) => (heard.push(invite), add(invite, ...rest))
      onTrustCalls(member, (answer, method) => (heard.push(method), answer()))
    }
    return heard
  }
}

/** Gives a member's calls about trust to `intercept`, with the function that answers them honestly. */
function onTrustCalls({ calls }, intercept) {
  const answer = calls.answer.bind(calls)
  calls.answer = (call) =>
    call.connection && call.method.startsWith('trust.') ? intercept(() => answer(call), call.method) : answer(call)
}

function newDevice(seed: number): DeviceKeys & { enrolment?: string } {
  const pair = signingKeyOf(newSigningSecret(seededRandom(seed)))
  const device = {
    enrolment: undefined as string | undefined,
    key: async () => ({ publicKey: pair.publicKey, sign: async (message: Uint8Array) => pair.sign(message) }),
    loadEnrolment: async () => device.enrolment,
    saveEnrolment: async (text: string) => void (device.enrolment = text),
  }
  return device
}

const failureOf = (work: Promise<unknown>) =>
  work.then(
    () => 'succeeded',
    ({ code, message }: NitroError) => `${code}: ${message}`,
  )

test('a logout reaches all members and removes its device, unless signatures are required', async () => {
  await using world = new KeysWorld()
  const admin = await world.beginPlain()
  const [a] = world.members
  const enrol = async (seed: number) => {
    const { publicKey } = await newDevice(seed).key()
    return (await a.auth.devices.add((await a.trust.invite({ user: 'ada' })).invite, publicKey)).token
  }
  const [laptop, desktop] = [await enrol(1), await enrol(2)]
  const anonymous = await world.client(names)
  await anonymous.call('auth.logout', { token: laptop })
  await world.until(() => world.members.every(({ auth }) => auth.holderOf(laptop) === undefined))
  expect(await admin.trust.devices('ada')).toHaveLength(1)
  expect(a.auth.holderOf(await enrol(1))).toBe('ada')
  await world.requireSignatures()
  expect(await failureOf(anonymous.call('auth.logout', { token: desktop }))).toMatch(/^SignatureRequired/)
  expect(a.auth.holderOf(desktop)).toBe('ada')
})

describe('an identity', () => {
  test('that is revoked as one device loses its key, and the other one of its user signs on', async () => {
    await using world = new KeysWorld()
    const admin = await world.begin()
    await world.requireSignatures()
    const login = async () => world.redeem((await admin.trust.invite({ user: 'ada', role: 'root' })).invite)
    const laptop = await world.client(names, { identity: await login(), verify: true })
    const desktop = await world.client(names, { identity: await login(), verify: true })
    const [{ id }] = await admin.trust.devices('ada')
    await admin.trust.revokeDevice('ada', id)
    expect(await failureOf(laptop.store.put('a', '1'))).toMatch(/AuthFailed|CertificateRevoked/)
    await desktop.store.put('a', '2')
    expect(world.members[0].nodeTrust.authority.machine().trust.keys.countOf('ada')).toBe(1)
  })

  test('from the invite of an administrator who signs can write while signatures are required, until it is revoked', async () => {
    await using world = new KeysWorld()
    const admin = await world.begin()
    const old = await world.members[0].trust.invite({ user: 'bob' })
    await world.requireSignatures()
    const heard = world.overhear()
    await admin.auth.roleAdd('app')
    await admin.auth.roleGrantPermission('app', { access: 'readwrite', key: 'a', rangeEnd: 'b' })
    const { invite } = await admin.trust.invite({ user: 'ada', role: 'app' })
    const ada = await world.client(['d'], { identity: await world.redeem(invite), verify: true })
    await ada.store.put('a', '1')
    expect(heard.filter((method) => method !== 'trust.authorities')).toEqual(['trust.certify'])

    expect(await failureOf(world.redeem(invite))).toMatch(/InviteInvalid: the invite is used up.*--user ada/)
    const unsigned = /InviteInvalid: the cluster requires signatures, and a member has made this invite/
    expect(await failureOf(world.redeem(old.invite))).toMatch(unsigned)
    expect(await failureOf(world.redeem(old.invite.split('.nsi1.')[0]))).toMatch(unsigned)
    expect((await admin.trust.invites()).map(({ state }) => state)).toEqual(['used up', 'revoked', 'used up'])

    expect(await failureOf(admin.trust.revoke('adda'))).toMatch(/NotFound: there is no user or service "adda"/)
    await admin.trust.revoke('ada')
    expect(await failureOf(ada.store.put('a', '2'))).toMatch(/AuthFailed/)
    expect((await admin.store.get('a'))?.text()).toBe('1')
  })

  test('gets its certificate although all members but one refuse it or answer with another', async () => {
    await using world = new KeysWorld()
    const admin = await world.begin()
    const [a, b, c] = world.members
    const { content: other } = await world.identity(a, { user: 'eve' })
    const { invite } = await admin.trust.invite({ user: 'ada' })
    onTrustCalls(a, () => Promise.reject(new NitroError('AuthFailed', 'no')))
    for (const liar of [b, c]) onTrustCalls(liar, async () => ({ ...other, signing: null }))
    expect((await world.redeem(invite)).user).toBe('ada')
  })

  test('gets its certificate although the members are away for a while after they have used up its invite', async () => {
    await using world = new KeysWorld()
    const admin = await world.begin()
    const { invite } = await admin.trust.invite({ user: 'ada' })
    const backAtMs = world.time.wallMs() + 30_000
    for (const member of world.members) {
      onTrustCalls(member, (answer) =>
        world.time.wallMs() < backAtMs ? Promise.reject(new NitroError('Unavailable', 'away')) : answer(),
      )
    }
    expect((await world.redeem(invite)).user).toBe('ada')
  })

  test('keeps its key through a renewal, and stores the newest epoch', async () => {
    await using world = new KeysWorld()
    await world.begin()
    const identity = await world.identity(world.members[0], { user: 'ada', role: 'root' })
    const { key, signing } = identity.content
    await world.requireSignatures()
    const ada = await world.client(names, { identity, verify: true })
    await identity.renew((publicKey) => ada.call('trust.renew', { publicKey }))
    await ada.store.put('a', '1')
    expect(identity.content.key).not.toEqual(key)
    expect(identity.content.signing).toMatchObject({ secret: signing.secret, epoch: signing.epoch + 1 })
  })

  test('of a service adds no key however often it starts, and ends with its invite', async () => {
    await using world = new KeysWorld()
    const admin = await world.begin()
    await world.requireSignatures()
    const { invite, number } = await admin.trust.invite({ service: 'shop/cart' })
    await world.redeem(invite)
    const cart = await world.client(names, { identity: await world.redeem(invite), verify: true })
    await cart.store.put('shop/a', '1')
    expect(world.members[0].nodeTrust.authority.machine().trust.keys.countOf('shop/cart')).toBe(0)
    await admin.trust.revoke(number)
    expect(await failureOf(cart.store.put('shop/a', '2'))).toMatch(/AuthFailed/)
    expect(await failureOf(world.redeem(invite))).toMatch(/InviteInvalid: the invite is revoked/)
  })
})

test('a client that signs hashes a password as a member would', async () => {
  await using world = new KeysWorld()
  const admin = await world.begin()
  await admin.auth.userAdd('ada', { password: 'sésame' })
  await world.members[0].auth.status()
  const { credential } = world.members[0].nodeTrust.authority.machine().auth.user(latin1(utf8('ada')))
  const { scryptSync } = await import('node:crypto')
  const hash = scryptSync('sésame', credential.subarray(4, 20), 32, { N: 2 ** 14, r: 8, p: 5 })
  expect(hex(credential)).toBe(`010e0805${hex(credential.subarray(4, 20))}${hex(hash)}`)
})

describe('a device', () => {
  test('can be revoked alone', async () => {
    await using world = new KeysWorld()
    const admin = await world.beginPlain()
    const enrol = async (seed: number) => {
      const { invite } = await admin.trust.invite({ user: 'ada', role: 'root' })
      return world.client(names, { device: newDevice(seed), invite, verify: true })
    }
    const phone = await enrol(1)
    const [{ id, kind }] = await admin.trust.devices('ada')
    const tablet = await enrol(2)
    await admin.trust.revokeDevice('ada', id)
    expect([kind, await failureOf(phone.store.put('a', '1'))]).toEqual(['key', expect.stringMatching(/AuthFailed/)])
    await tablet.store.put('a', '2')
    expect(await admin.trust.devices('ada')).toHaveLength(1)
  })

  test.each([true, false])(
    'with verify: %s is enrolled without showing a member the key of its invite',
    async (verify) => {
      await using world = new KeysWorld()
      const admin = await world.beginPlain()
      const heard = world.overhear()
      const { invite } = await admin.trust.invite({ user: 'ada', role: 'root' })
      const device = newDevice(1)
      await (await world.client(names, { device, invite, verify })).store.put('a', '1')
      expect(heard.filter((text) => text.includes('.key.'))).toEqual([])
      await world.requireSignatures()
      const again = await world.client(['b'], { device, verify: true })
      await again.store.put('a', '2')
      await again.store.get('a', { consistency: 'committed' })
      expect(JSON.parse(device.enrolment)).toMatchObject({ user: 'ada', epoch: 1 })
    },
  )

  test('that was enrolled without verify gets a key until signatures are required', async () => {
    await using world = new KeysWorld()
    await world.beginPlain()
    const [a] = world.members
    const { invite } = await a.trust.invite({ user: 'ada', role: 'root', uses: 3 })
    const [byId, byInvite, late] = [1, 2, 3].map(newDevice)
    for (const device of [byId, byInvite, late]) await world.client(names, { device, invite })
    const verify = { clusterId: a.status().clusterId }
    expect(await failureOf(world.client(names, { device: byId, verify: true }))).toMatch(/InvalidArgument.*clusterId/)
    await world.client(names, { device: byId, verify })
    await world.client(names, { device: byInvite, invite, verify: true })
    await world.requireSignatures()
    for (const device of [byId, byInvite])
      await (await world.client(names, { device, verify: true })).store.put('a', '1')
    expect(await failureOf(world.client(names, { device: late, verify }))).toMatch(/SignatureRequired.*invite/)
  })

  test("takes another user's invite only once its own key is revoked", async () => {
    await using world = new KeysWorld()
    const admin = await world.beginPlain()
    const [own, other] = [await admin.trust.invite({ user: 'ada' }), await admin.trust.invite({ user: 'eve' })]
    const device = newDevice(1)
    const userAfter = async ({ invite }: typeof own) => {
      await world.client(names, { device, invite, verify: true })
      return JSON.parse(device.enrolment).user
    }
    expect([await userAfter(own), await userAfter(other)]).toEqual(['ada', 'ada'])
    await admin.trust.revoke('ada')
    expect(await userAfter(other)).toBe('eve')
  })

  test('signs no challenge that could be a command', async () => {
    const challenge = '\u0012nitrostate frame 1'
    const answer = proveDevice(await newDevice(1).key(), 'auth.deviceLogin', async () => ({ challenge }))
    expect(await failureOf(answer)).toMatch(/MalformedFrame/)
  })
})

test("a client that verifies sets the rate of fuel, and does not take one member's word for it", async () => {
  await using world = new KeysWorld()
  const { admin, engine } = await world.begin()
  await world.requireSignatures()
  const { clusterId } = await admin.card()
  const order = (number) => signFuelOrder({ clusterId, number, rate: 500_000_000 }, (text) => operatorKey.sign(text))
  await expect(admin.setFuel(order(1))).resolves.toMatchObject({ rate: 500_000_000, orders: 1 })
  const dropping = { command: async () => new Uint8Array() }
  const dropped = submitFuelOrder(dropping, (...all) => engine.query(...all), order(2), undefined)
  await expect(dropped).rejects.toMatchObject({ code: 'Unavailable', executed: 'maybe' })
})
