/** Each kind of credential, after each event that could end it, at each way in that takes it. One cluster serves each event. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ownerOf } from '../../src/index.ts'
import { credentialOf, kinds, makers } from './credentials.ts'
import type { Credential, Kind } from './credentials.ts'
import { refused, ways } from './ways.ts'
import type { Probe } from './ways.ts'
import { AccessWorld, certificateTtlMs, role, tokenTtlMs } from './world.ts'

interface Ending {
  /** These are refused, and all that they had open ends. A kind that is in no list must go on working. */
  readonly ends?: readonly Kind[]
  /** These are refused, but what they had open goes on. */
  readonly expires?: readonly Kind[]
  /** Gateways and apps lose their own certificates too, so the ways through them do not apply. */
  readonly stopsServices?: boolean
  readonly prepare?: (world: AccessWorld) => Promise<Partial<Record<Kind, Credential>>>
  readonly run: (world: AccessWorld, users: string[]) => Promise<unknown>
}

const ofUsers = kinds.filter((kind) => kind !== 'owner')
const forEachUser = (run) => (world: AccessWorld, users: string[]) =>
  Promise.all(users.map((user) => run(world.node, user, world)))

/** A user whose credential is no device gets one to revoke. */
const revokeDevice = (isOwn: boolean) =>
  forEachUser(async ({ trust }, user, world) => {
    const [own] = await trust.devices(user)
    await makers.device(world, user)
    const other = (await trust.devices(user)).find(({ id }) => id !== own?.id)
    await trust.revokeDevice(user, (isOwn ? (own ?? other) : other).id)
  })

// Passwords and the owner's proof never expire, and neither does a device that is in use.
const endings: Record<string, Ending> = {
  'the password is changed': {
    ends: ['password', 'token'],
    run: forEachUser(({ auth }, user) => auth.userChangePassword(user, 'another')),
  },
  'the user is revoked': {
    ends: ofUsers,
    run: forEachUser(({ trust }, user) => trust.revoke(user)),
  },
  'the device is revoked': { ends: ['token', 'certificate', 'device'], run: revokeDevice(true) },
  'another device is revoked': { ends: ['token'], run: revokeDevice(false) },
  'the user is deleted': { ends: ofUsers, run: forEachUser(({ auth }, user) => auth.userDelete(user)) },
  'the role is taken': { ends: ofUsers, run: forEachUser(({ auth }, user) => auth.userRevokeRole(user, role)) },
  'authentication is disabled and enabled': {
    ends: ['token'],
    run: ({ node }) => node.auth.disable().then(() => node.auth.enable()),
  },
  'the authority is replaced': {
    ends: ['token', 'certificate'],
    stopsServices: true,
    run: ({ node }) => node.trust.replaceAuthority(),
  },
  "the owner's member is removed": {
    ends: ['owner'],
    async prepare({ directory, node, memberOptions, trust }) {
      const dataDir = join(directory, 'n2')
      const { invite } = await node.trust.invite({ learner: true })
      await trust.node({ ...memberOptions, name: 'n2', dataDir, invite })
      return { owner: { owner: await ownerOf(dataDir) } }
    },
    run: ({ node }) => node.admin.removeMember('n2'),
  },
  'tokens expire': { expires: ['token', 'oidc'], run: ({ time }) => time.skip(tokenTtlMs) },
  'tokens expire, and then the user is revoked': {
    ends: ofUsers,
    async run(world, users) {
      await world.time.skip(tokenTtlMs + noticeMs)
      await endings['the user is revoked'].run(world, users)
    },
  },
  'certificates expire': {
    // The cluster's own tokens go by log time.
    expires: ['certificate', 'oidc'],
    stopsServices: true,
    run: async ({ time }) => (time.wallAheadMs = certificateTtlMs),
  },
}

/** Apps and gateways notice within 5 s. This leaves them a second try, in case a lookup times out while time is skipped. */
const noticeMs = 10_000

async function expectAll(probes: Record<string, Probe>, works: boolean, cell = '') {
  for (const [name, probe] of Object.entries(probes)) expect(await probe(works), `${cell} ${name}`).toBe(works)
}

describe.each(Object.entries(endings))('after %s', (_, { ends, expires, stopsServices, prepare, run }) => {
  const world = new AccessWorld()
  const effectOn = (kind: Kind) => (ends?.includes(kind) ? 'ends' : expires?.includes(kind) ? 'expires' : 'goes on')
  const cells = Object.entries(ways)
    .filter(([, way]) => !(stopsServices && way.isService))
    .flatMap(([at, way]) => kinds.map((kind) => ({ at, way, kind, effect: effectOn(kind) })))
    .filter(({ way, kind }) => way.without[kind] === undefined)
  const before = new Map()

  beforeAll(async () => {
    await world.open()
    if (!stopsServices) await world.startServices()
    const prepared = await prepare?.(world)
    // Each cell has its own user, so that its refused logins delay no other.
    const users = cells.map((_cell, at) => `user-${at}`)
    const credentials = await Promise.all(
      cells.map(async ({ kind }, at) => prepared?.[kind] ?? credentialOf(world, kind, users[at])),
    )
    const openCell = async (cell, credential: Credential) => {
      const connection = await cell.way.connect(world, credential)
      const open = await connection.open()
      await expectAll({ ...open, request: connection.request }, true, `${cell.kind} at ${cell.at}`)
      before.set(cell, { credential, connection, open })
    }
    // All at once, they could keep this process busy for longer than an app waits for a lookup.
    for (const [at, cell] of cells.entries()) await openCell(cell, credentials[at])
    await run(world, users)
    await world.time.skip(noticeMs)
  }, 60_000)
  afterAll(() => world.close())

  test.each(cells)('$kind at $at $effect', async (cell) => {
    const { way, effect } = cell
    const { credential, connection, open } = before.get(cell)
    await expectAll(open, effect === 'goes on' || (effect === 'expires' && !way.endsAtExpiry))
    const anew: Probe = (shouldWork) =>
      way.connect(world, credential).then(({ request }) => request(shouldWork), refused)
    await expectAll({ 'the open connection': connection.request, 'a new connection': anew }, effect === 'goes on')
  })
})
