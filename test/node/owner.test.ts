/** The owner's login, with real directories and sockets. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import { connect, openNode, ownerOf } from '../../src/index.ts'
import type { Node } from '../../src/index.ts'
import type { LocalAuth } from '../../src/node/auth/node-auth.ts'
import { ConnectionLogin } from '../../src/node/auth/login.ts'
import { CallDispatcher } from '../../src/node/calls/dispatcher.ts'
import type { OtherEnd, Session } from '../../net/index.ts'
import { runInHarness } from '../cli/harness.ts'

let directory: string
let nodes: Node[]
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'owner-'))
  nodes = []
})
afterEach(async () => {
  for (const node of nodes) await node.close()
  await rm(directory, { recursive: true })
})

async function start(folder: string, tls: 'on' | 'off' = 'off'): Promise<Node> {
  const node = await openNode({ name: 'n1', dataDir: join(directory, folder), listen: '127.0.0.1:0', tls })
  nodes.push(node)
  await node.ready()
  return node
}

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'ok',
    (error: unknown) => (isNitroError(error) ? `${error.code}: ${error.message}` : String(error)),
  )

describe('whoever can read the data directory of a member', () => {
  test('needs no password for the user whom the environment names', async () => {
    await start('n1')
    const args = ['put', 'k', 'v', '--data-dir', join(directory, 'n1')]
    expect(await runInHarness(args, { environment: { NITROSTATE_USER: 'ada' } })).toMatchObject({
      code: 0,
      logins: [''],
    })
  })

  test('has the rights of the owner, and can give root its first password', async () => {
    const node = await start('n1')
    await node.auth.userAdd('root', { noPassword: true })
    await node.auth.userGrantRole('root', 'root')
    await node.auth.enable()
    const owner = await ownerOf(join(directory, 'n1'))
    await using client = await connect({ endpoints: [node.address], owner })
    await client.store.put('a', '1')
    expect((await client.store.get('a'))?.text()).toBe('1')
    await client.auth.userChangePassword('root', 'secret')
    await using root = await connect({ endpoints: [node.address], user: 'root', password: 'secret' })
    expect(await root.auth.userList()).toEqual(['root'])
    let bytes = 0
    for await (const chunk of client.admin.snapshot()) bytes += chunk.length
    expect(bytes).toBeGreaterThan(0)
    await using stranger = await connect({ endpoints: [node.address] })
    expect(await codeOf(stranger.store.put('a', '2'))).toMatch(/^UserEmpty/)
  })

  test('can give a first password also before permissions are in force, and others cannot', async () => {
    const node = await start('n1')
    const owner = await ownerOf(join(directory, 'n1'))
    await using client = await connect({ endpoints: [node.address], owner })
    await using anybody = await connect({ endpoints: [node.address] })
    await node.auth.userAdd('ada', { noPassword: true })
    await anybody.auth.userChangePassword('ada', 'secret')
    expect((await node.auth.userGet('ada')).noPassword).toBe(true)
    await client.auth.userChangePassword('ada', 'secret')
    expect((await node.auth.userGet('ada')).noPassword).toBe(false)
  })

  test('of another cluster is refused, even if its member has the same name', async () => {
    const node = await start('n1')
    await start('other')
    const owner = await ownerOf(join(directory, 'other'))
    const refused = /^PermissionDenied: this member does not know the keys .* as those of n1$/
    expect(await codeOf(connect({ endpoints: [node.address], owner }))).toMatch(refused)
  })

  test('of another cluster is told so on an encrypted link, which proves no member to it', async () => {
    const node = await start('n1', 'on')
    await start('other', 'on')
    const owner = await ownerOf(join(directory, 'other'))
    expect(await codeOf(connect({ endpoints: [node.address], owner }))).toMatch(
      /^WrongCluster: .*n1 belongs to another cluster than this data directory/,
    )
    const proof = await ownerOf(join(directory, 'n1'))
    const unsigned = { hello: { name: 'n1', clusterId: proof.clusterId }, security: {} } as OtherEnd
    expect(proof.refusalOf(unsigned)?.code).toBe('CertificateInvalid')
  })

  test('must have one: anything else is refused with its reason', async () => {
    expect(await codeOf(ownerOf(join(directory, 'nothing')))).toMatch(/^InvalidArgument: .*nothing is not the data dir/)
    expect(await codeOf(connect({ endpoints: ['127.0.0.1:1'], owner: {} as never }))).toMatch(
      /^InvalidArgument: owner is not what .*await missing/,
    )
    await start('n2')
    expect(await codeOf(ownerOf(directory))).toContain(`of a member; ${directory}/n2 is one`)
    const owner = await ownerOf(join(directory, 'n2'))
    expect(await codeOf(connect({ endpoints: ['127.0.0.1:1'], owner, token: 't' }))).toMatch(
      /^InvalidArgument: owner is given beside/,
    )
  })
})

describe('a login of the owner', () => {
  const challenge = new Uint8Array(32).fill(1)
  const auth = {
    newChallenge: () => challenge,
    isOwner: (_member: string, _challenge: Uint8Array, signature: Uint8Array) => signature[0] === 1,
    credentials: { owner: () => ({}) },
    mustCheck: () => false,
    ownerToken: () => '',
  } as unknown as LocalAuth
  const loginFrom = (remoteAddress: string) =>
    new ConnectionLogin(auth, { remoteAddress, otherEnd: {} } as Session, undefined)
  const right = { member: 'n1', signature: Uint8Array.of(1) }

  test('answers a challenge of its own connection, once', async () => {
    const login = loginFrom('127.0.0.1:5')
    const asOwner = (params: object) => codeOf(login.logInOwner({ ...params }))
    expect(await asOwner(right)).toMatch(/^PermissionDenied: .*challenge/)
    login.newChallenge()
    expect(await asOwner({ member: 'n1', signature: Uint8Array.of(2) })).toMatch(/^PermissionDenied: .*keys/)
    expect(await asOwner(right)).toMatch(/^PermissionDenied: .*challenge/)
    login.newChallenge()
    expect([await asOwner(right), login.caller]).toEqual(['ok', 'owner'])
  })

  test.each([
    ['10.0.0.7:5', 'PermissionDenied'],
    ['[2001:db8::1]:5', 'PermissionDenied'],
    ['[::1]:5', 'ok'],
    ['[::ffff:127.0.0.1]:5', 'ok'],
  ])('from %s: %s', async (remote, code) => {
    const login = loginFrom(remote)
    login.newChallenge()
    expect((await codeOf(login.logInOwner(right))).split(':')[0]).toBe(code)
  })

  test('the key of a namespace never travels in plain text from one machine to another', async () => {
    const login = loginFrom('10.0.0.7:5')
    const call = {
      method: 'auth.namespaceKey',
      params: { namespace: 'shop' },
      options: {},
      caller: login.caller,
      connection: { login },
    }
    expect(await codeOf(new CallDispatcher({ auth, replica: {} }).answer(call))).toMatch(/^EncryptionRequired: .*key/)
  })
})
