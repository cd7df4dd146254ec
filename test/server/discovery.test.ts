/** The server with `--discover`. The node is a fake, so nothing listens and no name is looked up. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { inferOptions, runServer } from '../../src/server/daemon.ts'
import { resolveServerOptions } from '../../src/server/index.ts'
import { FakeHost, FakeNode, ManualScheduler, nodeStatus, settled } from './fixtures.ts'

const secret = 'f3a9'.repeat(8)
const older = '07be'.repeat(8)
const replica = { dataDir: 'data', listen: '0.0.0.0:7401', discover: 'dns:peers.test:7401' }
const withSecret = { NITROSTATE_JOIN_SECRET_VALUE: secret }

async function optionsOf(flags, environment = {}) {
  return inferOptions(resolveServerOptions({ flags: { ...replica, ...flags }, environment }))
}

async function fileWith(content) {
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-secret-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  await writeFile(join(directory, 'secret'), content)
  return join(directory, 'secret')
}

/** Runs a server until its node ends with an error of this code. */
async function serve(flags, code) {
  const [host, node] = [new FakeHost(), new FakeNode()]
  node.status = () => nodeStatus({ name: 'web-0a1b2c3d', address: '127.0.0.5:7401' })
  let opened, member
  const exit = runServer(await optionsOf({ logLevel: 'debug', ...flags }, withSecret), host, {
    scheduler: new ManualScheduler(),
    open: async (options) => {
      opened = options
      return node
    },
    sidecars: (given) => {
      member = given
      return async () => {}
    },
  })
  await settled()
  node.fail(new NitroError(code, 'the node has ended'))
  return { exit: await exit, written: host.written, opened, member }
}

test.each([
  ['no last newline', `${secret}\n${older}`],
  ['a BOM, CRLF, blanks and empty lines', `\uFEFF${secret} \r\n\r\n\t${older}\r\n\r\n`],
  ['comments', `${'#'.repeat(40)}\n${secret}\n#${'1c2d'.repeat(8)}\n${older}\n`],
  ['UTF-16', Buffer.from(`\uFEFF${secret}\r\n${older}\r\n`, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(`\uFEFF${secret}\r${older}\r`, 'utf16le').swap16()],
])('a file with %s gives one secret for each line', async (_, content) => {
  expect((await optionsOf({ joinSecret: await fileWith(content) })).joinSecrets).toEqual([secret, older])
})

test.each([
  ['\r\n', 'holds no join secret'],
  [`${older}\n\n${secret.slice(0, 31)}`, 'line 3: a join secret needs at least 32'],
  [`# the join secret of the production cluster\n#${secret}`, 'holds no join secret, only comments'],
])('the file %j is refused without being quoted', async (content, message) => {
  const error = await optionsOf({ joinSecret: await fileWith(content) }).catch((thrown) => thrown)
  expect(error.message).toContain(message)
  expect(inspect(error)).not.toContain('f3a9f3a9')
})

test.each([
  [{ joinSecret: secret }, {}, 'the secret itself goes into NITROSTATE_JOIN_SECRET_VALUE'],
  [{}, { NITROSTATE_JOIN_SECRET: secret }, 'That setting takes a path'],
  [{ joinSecret: [secret] }, {}, '--join-secret: expected the path of a file'],
  [{ joinSecret: secret }, withSecret, 'not both'],
  [{}, {}, '--discover: replicas need a shared secret'],
  [{ discover: undefined }, withSecret, 'NITROSTATE_JOIN_SECRET_VALUE: this setting needs --discover'],
  [{ discover: undefined, zone: 'a' }, {}, '--zone: this setting needs --discover'],
  [{ listen: undefined }, withSecret, 'such as --listen 0.0.0.0:7401'],
  [{ peers: 'a=a.test:1' }, withSecret, '--peers: with --discover'],
  [{ join: 'a.test:1' }, withSecret, '--join: with --discover'],
  [{ invite: 'nsi1.a' }, withSecret, '--invite: with --discover'],
  [{ voters: 'three' }, withSecret, '--voters: expected a whole number'],
  [{ onQuorumLoss: 'heal' }, withSecret, 'one of wait, reset'],
])('the flags %j with the environment %j are refused, and no secret is quoted', async (flags, environment, message) => {
  const error = await optionsOf(flags, environment).catch((thrown) => thrown)
  expect(error).toMatchObject({ code: 'InvalidArgument', message: expect.stringContaining(message) })
  expect(inspect(error)).not.toContain(secret)
})

test('a replica has time for its handover, unless the operator says otherwise', async () => {
  expect((await optionsOf({}, withSecret)).shutdownGraceMs).toBe(120_000)
  expect((await optionsOf({ shutdownGraceMs: 500 }, withSecret)).shutdownGraceMs).toBe(500)
})

test('the node gets the settings of discovery', async () => {
  const flags = {
    name: 'web',
    voters: 5,
    bootstrapExpect: 7,
    foundUntil: '2020-01-01',
    onQuorumLoss: 'reset',
    zone: 'a',
    removeAfterMs: 60_000,
  }
  expect((await serve(flags, 'Removed')).opened).toMatchObject({ ...replica, ...flags, joinSecret: [secret] })
})

test('the log and the sidecars get the name and the address that the node has chosen', async () => {
  const { opened, member, written } = await serve({}, 'Removed')
  expect(opened).not.toHaveProperty('name')
  expect(member).toMatchObject({ name: 'web-0a1b2c3d', address: '127.0.0.5:7401' })
  expect(written).toContain('"name":"web-0a1b2c3d"')
  expect(written).not.toContain(secret)
})

test.each(['Removed', 'LogDamaged', 'IdentityLost', 'QuorumLost'])(
  'after %s a supervisor starts the replica again',
  async (code) => {
    const { exit, written } = await serve({}, code)
    expect(exit).toBe(1)
    expect(written).toContain('hint: Start this replica again')
  },
)

test('a replica whose log differs needs a person, who is not sent to --join', async () => {
  const { exit, written } = await serve({}, 'StateDiverged')
  expect(exit).toBe(6)
  expect(written).toMatch(/mv data data\.lost\n$/)
})
