/** `connect({ dataDir })` and the option `dataDir` of a node, with real directories and sockets. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { connect as connectAlone } from '../../src/client/public.ts'
import { connect, openNode } from '../../src/index.ts'
import { createApp } from '../../src/platform/service/public.ts'
import { freePorts } from '../e2e/harness/ports.ts'
import { operator } from '../support/operator.ts'

let room: string
let dataDir: string
beforeEach(() => {
  room = fs.mkdtempSync(join(tmpdir(), 'directory-'))
  dataDir = join(room, 'data')
})
afterEach(() => {
  vi.unstubAllEnvs()
  fs.rmSync(room, { recursive: true })
})

async function readyNode(options = {}) {
  const node = await openNode({ dataDir, ...options })
  await node.ready()
  return node
}

describe('connect with dataDir', () => {
  test.each([
    ['no port', {}],
    ['a port', { listen: '127.0.0.1:0' }],
    ['TLS and logins', { listen: '127.0.0.1:0', tls: 'on' }],
    ['logins and no port', { tls: 'on' }],
    ['BFT', { listen: '127.0.0.1:0', consensus: 'bft', operator }],
  ])('reaches a node with %s, whatever the environment names', async (_, options) => {
    vi.stubEnv('NITROSTATE_IDENTITY', join(room, 'missing.json'))
    await using node = await readyNode(options)
    await using client = await connect({ dataDir })
    await client.store.put('a', 'b')
    expect((await node.store.get('a'))?.text()).toBe('b')
  })

  test('takes a long relative path, and follows a node that restarts', async () => {
    dataDir = relative(process.cwd(), join(room, 'long'.repeat(40)))
    const first = await readyNode()
    await using client = await connect({ dataDir })
    await client.store.add('count', 1)
    await first.close()
    await using _second = await readyNode()
    expect((await client.store.add('count', 1)).value).toBe(2)
  })

  test("gives a client for an app's option cluster", async () => {
    await using node = await readyNode()
    await using cluster = await connect({ dataDir })
    await using script = createApp({ cluster })
    await using service = createApp({ cluster: node })
    await script.queue('mails').add({ to: 'ada' })
    const done = new Promise((resolve) => service.queue('mails').work(({ data }) => resolve(data)))
    await service.start()
    expect(await done).toEqual({ to: 'ada' })
  })

  test('says that nothing runs there, and waits only if it is given time', async () => {
    await expect(connect({ dataDir })).rejects.toThrow('is not the data directory of a member')
    await (await readyNode()).close()
    await expect(connect({ dataDir })).rejects.toThrow(`no node of ${dataDir} answers`)
    const waiting = connect({ dataDir, connectTimeoutMs: 60_000 })
    await using _node = await readyNode()
    await (await waiting).close()
  })

  test('waits for the first start of a node if it is given time, and then says what the directory lacks', async () => {
    await expect(connect({ dataDir, connectTimeoutMs: 250 })).rejects.toThrow('is not the data directory of a member')
    await expect(connect({ dataDir, connectTimeoutMs: 60_000, signal: AbortSignal.abort() })).rejects.toThrow('aborted')
    const [client, node] = await Promise.all([connect({ dataDir, connectTimeoutMs: 60_000 }), readyNode()])
    await client.close()
    await node.close()
  })

  test('never reaches another node that has taken the port', async () => {
    const first = await readyNode({ listen: '127.0.0.1:0' })
    await first.close()
    await using _other = await readyNode({ dataDir: join(room, 'other'), listen: first.address })
    await expect(connect({ dataDir })).rejects.toMatchObject({
      code: expect.stringMatching(/AuthFailed|PermissionDenied/),
    })
  })

  test.skipIf(process.platform === 'win32')('fails for a user who cannot read the files', async () => {
    await using _node = await readyNode({ dataDir: join(dataDir, '7411') })
    for (const folder of [room, dataDir]) fs.chmodSync(folder, 0o755)
    // File modes do not stop root, which therefore becomes another user.
    const isRoot = process.geteuid() === 0
    const keys = join(dataDir, '7411/keys')
    await (await connect({ dataDir })).close()
    if (isRoot) process.seteuid(65_534)
    else fs.chmodSync(keys, 0)
    const failure = await connect({ dataDir }).catch((error) => error)
    if (isRoot) process.seteuid(0)
    expect(failure).toMatchObject({ code: 'DirectoryUnusable' })
  })

  test.each([
    [{ dataDir: undefined }, 'dataDir is undefined'],
    [{ dataDir: '' }, 'dataDir is empty'],
    [{ endpoints: [] }, 'dataDir and endpoints exclude each other'],
    [{ user: 'ada', password: 'secret' }, 'dataDir and user exclude each other'],
    [{ verify: true }, 'dataDir and verify exclude each other'],
  ])('refuses %j', async (options, message) => {
    await expect(connect({ dataDir, ...options })).rejects.toThrow(message)
  })

  test('is refused by the entry that has only the client', async () => {
    await expect(connectAlone({ dataDir })).rejects.toThrow("only the connect of 'nitrostate' in Node")
  })

  test('goes on when its replica is replaced, and when the others then stop', { timeout: 60_000 }, async () => {
    const discover = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
    const open = () => readyNode({ discover, joinSecret: 'a secret of more than thirty-two characters' })
    const nodes = await Promise.all(discover.map(open))
    try {
      await using client = await connect({ dataDir })
      const replaced = client.endpoint
      const at = nodes.findIndex(({ address }) => address === replaced)
      await nodes[at].close()
      expect((await client.store.add('count', 1)).value).toBe(1)
      fs.rmSync(join(dataDir, replaced.split(':')[1]), { recursive: true })
      nodes[at] = await open()
      await Promise.all(nodes.toSpliced(at, 1).map((node) => node.close({ transfer: false })))
      expect((await client.admin.status()).name).toBe(nodes[at].status().name)
    } finally {
      await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    }
  })

  test('reaches a replica that had not yet joined when the client connected', { timeout: 60_000 }, async () => {
    const [early, late] = await freePorts(2)
    const shared = {
      discover: `127.0.0.1:${early}`,
      joinSecret: 'a secret of more than thirty-two characters',
      voters: 1,
    }
    const open = (port: number) =>
      readyNode({ ...shared, dataDir: join(dataDir, `${port}`), listen: `127.0.0.1:${port}` })
    await using first = await open(early)
    for (const folder of [late, 20_270_105]) fs.mkdirSync(join(dataDir, `${folder}`))
    await using client = await connect({ dataDir })
    const second = await open(late)
    try {
      await first.close({ transfer: false })
      expect((await client.admin.status()).name).toBe(second.status().name)
    } finally {
      await second.close({ transfer: false })
    }
  })
})

test.each([
  [{ dataDir: undefined }, 'dataDir is undefined'],
  [{ dataDir: undefined, thread: true }, 'dataDir is undefined'],
  [{ dataDir: '', thread: true }, 'dataDir is empty'],
  [Object.create({ dataDir: undefined }), 'dataDir is undefined'],
])('a node does not run in memory because a variable is unset: %#', async (options, message) => {
  await expect(openNode(options)).rejects.toThrow(message)
})
