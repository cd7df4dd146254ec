/** How revocations reach a mesh, with real certificates, sockets and files. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { below, silentLogger } from '../../base/index.ts'
import { connect } from '../../src/client/environment/index.ts'
import {
  encodeRevocationList,
  encodeRevocations,
  nodeCertificates,
  readRevocationList,
  writeIdentityFile,
} from '../../src/identity/index.ts'
import type { Revocation, RevocationList } from '../../src/identity/index.ts'
import type { Node } from '../../src/node/index.ts'
import { openMesh } from '../../src/platform/mesh/index.ts'
import type { Mesh } from '../../src/platform/mesh/index.ts'
import type { PeerTrust } from '../../src/platform/mesh/links.ts'
import { Revocations } from '../../src/platform/mesh/revocations.ts'
import { seededRandom } from '../net/schedulers.ts'
import { TrustWorld, until } from '../node/trust/world.ts'

const world = new TrustWorld()
const meshes: Mesh[] = []
let directory: string
let node: Node

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'nitrostate-revocation-'))
})

afterEach(async () => {
  await Promise.all(meshes.splice(0).map((mesh) => mesh.close()))
  await world.close()
  await rm(directory, { recursive: true })
})

/** Gives ada these devices, and returns their ids. */
async function login(...names: string[]): Promise<string[]> {
  node = await world.node()
  for (const name of names)
    await writeIdentityFile(join(directory, name), (await world.identity(node, { user: 'ada' })).content)
  return (await node.trust.devices('ada')).map(({ id }) => id)
}

async function member(name: string, through?: Mesh): Promise<Mesh> {
  const identity = join(directory, name)
  const mesh = await openMesh({ name: 'home', listen: '127.0.0.1:0', identity, join: through && [through.address] })
  meshes.push(mesh)
  return mesh
}

const trustOf = (mesh: Mesh) => mesh.revocations as PeerTrust
const linksOf = (mesh: Mesh) => mesh.members()[0].links
const revoked = { code: 'CertificateRevoked' }

test('the news ends open links, passes to members without a cluster, and survives their restart', async () => {
  const [lost] = await login('laptop', 'desktop', 'phone', 'tablet')
  const phone = await member('phone')
  const [laptop, desktop] = [await member('laptop', phone), await member('desktop', phone)]
  await until(node, () => linksOf(phone).length === 2)

  await node.trust.revokeDevice('ada', lost)
  await using _ = await connect({ identity: join(directory, 'desktop'), mesh: desktop })
  await until(node, () => linksOf(laptop).length === 0)
  await until(node, () => linksOf(phone).join() === desktop.id)
  expect(trustOf(laptop).lists).toEqual([])

  await Promise.all([phone.close(), desktop.close(), laptop.close()])
  const again = await member('phone')
  await expect((await member('laptop', again)).joined()).rejects.toMatchObject(revoked)
  const tablet = await member('tablet', again)
  await until(node, () => trustOf(tablet).lists.length === 1)
  await expect((await member('laptop', tablet)).joined()).rejects.toThrow(`was revoked (device ${lost})`)
})

test('a list that the authority has not signed shuts nobody out', async () => {
  await login('laptop', 'desktop')
  const desktop = await member('desktop')
  const { trust } = await node.trust.status()
  const body = encodeRevocations(trust, [{ holder: 'user/ada', upTo: 99, devices: [], endMs: 2 ** 50 }])
  const signature = nodeCertificates.sign?.(await nodeCertificates.found(0, 1_000), body) as Uint8Array
  for (const signatures of [[signature], [Uint8Array.of(1)], []])
    trustOf(desktop).heard(encodeRevocationList(body, signatures))
  await expect((await member('laptop', desktop)).joined()).resolves.toBeUndefined()
})

test.each(['altered', 'cut off'])('a stored list that is %s shuts nobody out, and is reported', async (damage) => {
  await login('laptop', 'desktop')
  const { trust } = await node.trust.status()
  const body = encodeRevocations(trust, [{ holder: 'user/ada', upTo: 99, devices: [], endMs: 2 ** 50 }])
  const line = Buffer.from(encodeRevocationList(body, [new Uint8Array(64)])).toString('base64')
  const identity = join(directory, 'desktop')
  await writeFile(`${identity}.revoked`, damage === 'altered' ? `${line}\r\n` : line.slice(0, 40))
  const warnings: string[] = []
  const logger = { ...silentLogger, warn: (_fields: unknown, message: string) => void warnings.push(message) }
  const desktop = await openMesh({ name: 'home', listen: '127.0.0.1:0', identity, logger })
  meshes.push(desktop)
  await expect((await member('laptop', desktop)).joined()).resolves.toBeUndefined()
  expect(warnings).toEqual([expect.stringContaining('stored revocations are damaged')])
})

const entry = { holder: 'user/ada', upTo: 0, devices: [], endMs: 100 }
const listOf = (more: Partial<Revocation>) =>
  readRevocationList(encodeRevocationList(encodeRevocations('d', [{ ...entry, ...more }]), [])) as RevocationList

test('an older list lets nobody back in, and a later certificate with a revoked number is not meant', () => {
  const known = new Revocations()
  for (const more of [{ devices: [5] }, { devices: [5, 7] }, { devices: [5] }]) known.add([listOf(more)], 0)
  const certificate = { holder: 'user/ada', trust: 'd', commonName: '', serial: 9, device: 7, startMs: 0, endMs: 100 }
  const others = [{ device: 8 }, { endMs: 101 }, { trust: 'e' }, { holder: 'user/ben' }]
  expect([{}, ...others].map((more) => known.isRevoked({ ...certificate, ...more }))).toEqual([
    true,
    ...others.map(() => false),
  ])
  known.add([listOf({ upTo: 20 })], 0)
  expect(known.lists).toHaveLength(1)
  known.add([], 101)
  expect(known.lists).toEqual([])
})

test('damaged bytes are read as a list or as nothing: seed 1', () => {
  const random = seededRandom(1)
  const { bytes } = listOf({ upTo: 3, devices: [5, 7] })
  const read = Array.from({ length: 500 }, () => {
    const damaged = bytes.slice(0, bytes.length - below(random, 2))
    damaged[below(random, damaged.length)] = below(random, 256)
    return readRevocationList(damaged) === undefined
  })
  expect(new Set(read).size).toBe(2)
})
