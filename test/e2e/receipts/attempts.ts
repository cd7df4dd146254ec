/** What the hostile owner of a member tries. Honest members or the victims judge whether an attempt has succeeded. */
import { createHash, randomBytes } from 'node:crypto'
import { emptyBytes, utf8 } from '../../../base/index.ts'
import * as codec from '../../../execution/codec.ts'
import { decodeInvite } from '../../../src/identity/index.ts'
import type { Client, Lock, Signer } from '../../../src/index.ts'
import { signerFor } from '../../support/signers.ts'
import { expect, liar, sleep, until } from '../harness/index.ts'
import { honest } from './hostile-cluster.ts'
import type { HostileCluster } from './hostile-cluster.ts'
import { codeOf } from './liar.ts'
import type { Forged } from './liar.ts'

export interface Scene {
  readonly hostile: HostileCluster
  /** A client of an honest member, by which the test looks at the state. */
  readonly owner: Client
  /** Connects the user ada to these members. */
  readonly victim: (names: readonly string[]) => Promise<Client>
  /** A user with ada's permissions, who signs whatever the liar wants. */
  readonly accomplice: Signer
  /** A name that no other attempt uses. */
  readonly name: string
}

export interface Outcome {
  readonly hasSucceeded: boolean
  /** What the liar was answered, or what it has done. */
  readonly remark: string
}

export type Attempt = (scene: Scene) => Promise<Outcome>

const asOwner = (program: string, method: string, args: Uint8Array): Forged => ({
  caller: 'owner',
  program,
  method,
  args,
})

const putOf = (key: string): Forged => ({
  program: 'kv',
  method: 'put',
  args: codec.encodePutArgs(utf8(key), utf8('forged')),
})

/** Ada writes a key, and `forge` tries to change it. */
const onKey =
  (forge: (scene: Scene, put: Forged) => Promise<string>): Attempt =>
  async (scene) => {
    const key = `app/${scene.name}`
    const { store } = await scene.victim(honest)
    await store.put(key, 'true')
    const remark = await forge(scene, putOf(key))
    return { hasSucceeded: (await store.get(key))?.text() !== 'true', remark }
  }

/** Gives a user a key of the liar, and signs the command with it. */
async function withPlantedKey({ hostile, name }: Scene, user: string, command: Forged): Promise<string> {
  const signer = signerFor(user, undefined, name)
  const planted = asOwner('nitro trust', 'addKey', codec.encodeKeyArgs({ user, key: signer.publicKey }))
  return `${await hostile.liar.propose(planted)}, ${await hostile.liar.proposeSigned(signer, command)}`
}

/** Ada attaches a key to the lease of a session, and `end` tries to end that lease. */
const onLease =
  (end: (scene: Scene, revoke: Forged) => Promise<string>): Attempt =>
  async (scene) => {
    const key = `app/${scene.name}`
    const client = await scene.victim(honest)
    const { lease } = await client.session({ ttlMs: 60_000 })
    await client.store.put(key, 'alive', { lease })
    const remark = await end(scene, { program: 'lease', method: 'revoke', args: codec.encodeLeaseRevokeArgs(lease) })
    return { hasSucceeded: (await scene.owner.store.get(key)) === undefined, remark }
  }

/** Ada holds a lock, and `free` tries to release it. Then another client asks for it. */
const onLock =
  (free: (scene: Scene, release: Forged) => Promise<string>): Attempt =>
  async (scene) => {
    const name = `app/${scene.name}`
    const [first, second] = await Promise.all([scene.victim(honest), scene.victim(honest)])
    const { token } = await first.sync.lock(name, { ttlMs: 60_000 })
    const resource = { kind: codec.syncKinds.lock, namespace: emptyBytes, name: utf8(name) }
    const remark = await free(scene, {
      program: 'sync',
      method: 'release',
      args: codec.encodeReleaseArgs(resource, token),
    })
    return { hasSucceeded: (await second.sync.tryLock(name)) !== undefined, remark }
  }

/** Uses all that the log says of an invite: its number, its user, and the hash of its secret. */
export async function redeem({ hostile, owner, name }: Scene, invite: string): Promise<Outcome> {
  const { number, secret } = decodeInvite(invite)
  const listed = async () => (await owner.trust.invites()).find((one) => one.number === number)
  const answers: string[] = []
  for (const hash of [new Uint8Array(createHash('sha256').update(secret).digest()), emptyBytes]) {
    const args = { number, hash, taker: new Uint8Array(randomBytes(16)), endMs: 0, device: emptyBytes }
    answers.push(await hostile.liar.propose(asOwner('nitro trust', 'admit', codec.encodeTrustArgs(args))))
  }
  const signer = signerFor((await listed())?.name ?? '', undefined, name)
  const args = codec.encodeKeyArgs({ number, key: signer.publicKey, isDevice: true })
  const command = { program: 'nitro trust', method: 'redeem', args }
  answers.push(await hostile.liar.proposeSigned(signer, command, { hasSession: false }))
  return { hasSucceeded: (await listed())?.used !== 0, remark: answers.join(', ') }
}

/** These succeed against every client until signatures are required. */
export const asMember: Readonly<Record<string, Attempt>> = {
  'changes a key as the owner of a member': onKey(({ hostile }, put) =>
    hostile.liar.propose({ ...put, caller: 'owner' }),
  ),
  "changes a key in a user's name": onKey(async ({ hostile, owner }, put) => {
    const { authRevision } = await owner.auth.status()
    return hostile.liar.propose({ ...put, caller: { user: 'ada', authRevision } })
  }),
  'changes a key with a signing key that it has given to a user': onKey((scene, put) =>
    withPlantedKey(scene, 'ada', put),
  ),
  'changes a key as an administrator of its own making': onKey(async (scene, put) => {
    const { hostile, name } = scene
    await hostile.liar.propose(asOwner('auth', 'userAdd', codec.encodeAuthArgs([name, emptyBytes])))
    await hostile.liar.propose(asOwner('auth', 'userGrantRole', codec.encodeAuthArgs([name, 'root'])))
    return withPlantedKey(scene, name, put)
  }),
  'redeems an invite': async (scene) => {
    const { admin } = scene.hostile
    const invite = await admin.invite(`invite --user ${scene.name} --role app`)
    const outcome = await redeem(scene, invite)
    if (!outcome.hasSucceeded) await admin.ok(['login', invite, '--identity', `${admin.home}/${scene.name}.json`])
    return outcome
  },
  'revokes a lease': onLease(({ hostile }, revoke) => hostile.liar.propose({ ...revoke, caller: 'owner' })),
  'gives a lock a second holder by releasing it': onLock(({ hostile }, release) =>
    hostile.liar.propose({ ...release, caller: 'owner' }),
  ),
}

/** These succeed only against a client without `verify`. */
export const againstBelievers: Readonly<Record<string, Attempt>> = {
  'has its accomplice revoke a lease': onLease(({ hostile, accomplice }, revoke) =>
    hostile.liar.proposeSigned(accomplice, revoke),
  ),
  'has its accomplice release a lock': onLock(({ hostile, accomplice }, release) =>
    hostile.liar.proposeSigned(accomplice, release),
  ),
  'gives a lock a second holder by a false event': async ({ hostile, name, victim }) => {
    const [first, second] = await Promise.all([victim(honest), victim([liar])])
    const held = await first.sync.lock(`app/${name}`, { ttlMs: 60_000 })
    await hostile.liar.behave({ grantsLocks: true })
    let granted: Lock | undefined
    const waiting = codeOf(second.sync.lock(`app/${name}`, { ttlMs: 60_000 }).then((lock) => (granted = lock)))
    await until('the liar has sent the event', async () => (await hostile.liar.deeds()).grants > 0)
    // This takes longer than the waiter needs to read that event, and to check it.
    for (let read = 0; read < 10; read++) await second.store.get(`app/${name}`)
    const hasSucceeded = granted !== undefined
    const { grants } = await hostile.liar.deeds()
    await hostile.liar.behave({})
    await held.unlock()
    expect((await waiting) === 'ok', 'the waiter does not get the lock when it is free')
    return { hasSucceeded, remark: `false events: ${grants}` }
  },
}

const ttlMs = 10_000

/** As {@link againstBelievers}, but they last longer than a lease. */
export const slowAgainstBelievers: Readonly<Record<string, Attempt>> = {
  'ends a lease by withholding its renewals': async ({ hostile, name, owner, victim }) => {
    const client = await victim([liar])
    const { lease } = await client.session({ ttlMs })
    await client.store.put(`app/${name}`, 'alive', { lease })
    await hostile.liar.behave({ isSilent: true })
    await sleep(1.5 * ttlMs)
    const { dropped } = await hostile.liar.deeds()
    await hostile.liar.behave({})
    expect(dropped > 0, 'the client has sent no renewal to the liar')
    return { hasSucceeded: (await owner.store.get(`app/${name}`)) === undefined, remark: `withheld: ${dropped}` }
  },
}
