import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { runServer } from '../../src/server/daemon.ts'
import { resolveServerOptions } from '../../src/server/index.ts'
import type { NodeOptions } from '../../src/node/index.ts'
import { serverExit } from '../../src/server/explain.ts'
import { FakeHost, FakeNode, ManualScheduler, settled } from './fixtures.ts'

const flags = { name: 'n1', dataDir: 'data/n1', peers: 'n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403' }

function start(more: Record<string, unknown> = {}) {
  const node = new FakeNode()
  const host = new FakeHost()
  const scheduler = new ManualScheduler()
  const opened: NodeOptions[] = []
  const open = async (options: NodeOptions): Promise<FakeNode> => {
    opened.push(options)
    return node
  }
  const code = runServer(resolveServerOptions({ flags: { ...flags, ...more } }), host, { open, scheduler })
  return { node, host, scheduler, opened, code }
}

test('a signal hands leadership over and ends with 0', async () => {
  const { node, host, code } = start()
  await settled()
  host.signal('SIGTERM')
  expect(await code).toBe(0)
  expect(node.closes).toEqual([{ transfer: true }])
  expect(host.listeners).toBe(0)
})

test('when the parent is gone nobody is asked to take leadership over', async () => {
  const { node, host, code } = start({ exitWithParent: true })
  await settled()
  host.signal('standard input closed')
  expect(await code).toBe(0)
  expect(node.closes).toEqual([{ transfer: false }])
})

test('a second signal ends at once with 1, unless it is an echo of the first', async () => {
  const { node, host, scheduler, code } = start()
  node.hangs = true
  await settled()
  host.signal('SIGINT')
  await settled()
  // The same signal, once more from npm or the terminal.
  host.signal('SIGINT')
  await settled()
  expect(host.listeners).toBe(1)
  for (const { delayMs, run } of scheduler.timers.values()) if (delayMs <= 100) run()
  host.signal('SIGINT')
  expect(await code).toBe(1)
  expect(host.listeners).toBe(0)
})

test('a stop that takes longer than the grace ends with 1', async () => {
  const { node, host, scheduler, code } = start({ shutdownGraceMs: '1234' })
  node.hangs = true
  await settled()
  host.signal('SIGTERM')
  await settled()
  expect([...scheduler.timers.values()].map(({ delayMs }) => delayMs)).toContain(1234)
  scheduler.fire()
  expect(await code).toBe(1)
})

test('a node that still waits for a successor or an archive is stopped within the grace, and ends with 0', async () => {
  const { node, host, scheduler, code } = start()
  let stopWaiting = () => {}
  node.close = async ({ transfer }) => (transfer ? new Promise((resolve) => (stopWaiting = resolve)) : stopWaiting())
  await settled()
  host.signal('SIGTERM')
  await settled()
  for (const { delayMs, run } of scheduler.timers.values()) if (delayMs === 7_000) run()
  await settled()
  scheduler.fire()
  expect(await code).toBe(0)
})

test('a signal while the node is being opened ends with 0', async () => {
  const host = new FakeHost()
  const open = (): Promise<FakeNode> => new Promise(() => {})
  const code = runServer(resolveServerOptions({ flags }), host, { open, scheduler: new ManualScheduler() })
  await settled()
  host.signal('SIGINT')
  expect(await code).toBe(0)
})

test('a fatal error is explained with its code and the exact next commands', async () => {
  const { node, host, code } = start()
  await settled()
  host.written = ''
  node.fail(new NitroError('IdentityLost', 'the cluster knows n1 under another incarnation'))
  expect(await code).toBe(6)
  expect(host.written).toBe(
    'error: IdentityLost: the cluster knows n1 under another incarnation\n' +
      'hint: Next, while the other members have a quorum:\n' +
      '  mv data/n1 data/n1.lost\n' +
      '  nitrostate member replace n1 --endpoints 127.0.0.1:7402,127.0.0.1:7403\n' +
      '  nitrostate server --name n1 --data-dir data/n1 --listen 127.0.0.1:7401 --join 127.0.0.1:7402,127.0.0.1:7403\n',
  )
})

test('an invited machine whose name is taken is told to take another, and keeps its invite out of the log', async () => {
  const host = new FakeHost()
  const error = new NitroError('IdentityLost', 'another member is called n1 already', { details: { isTaken: true } })
  const options = { ...resolveServerOptions({ flags }), invite: 'nsi1.secret' }
  await runServer(options, host, { open: () => Promise.reject(error) })
  expect(host.written.split('\n').filter((line) => line.startsWith('  '))).toEqual([
    '  mv data/n1 data/n1.unused',
    '  nitrostate server --name n1-2 --data-dir data/n1 --listen 127.0.0.1:7401 --invite INVITE',
  ])
})

test('a directory with a space is one word in the commands of advice', async () => {
  const host = new FakeHost()
  const options = { ...resolveServerOptions({ flags }), dataDir: 'my data' }
  await runServer(options, host, { open: () => Promise.reject(new NitroError('IdentityLost', 'no')) })
  expect(host.written).toContain("  mv 'my data' 'my data.lost'\n")
  expect(host.written).toContain(" --data-dir 'my data' ")
})

test('errors while opening end with the code of their kind', async () => {
  const expected = {
    AddressInUse: 1,
    DataCorrupt: 1,
    InsecureAddress: 2,
    Unavailable: 5,
    NotBootstrapped: 5,
    IdentityLost: 6,
    LogDamaged: 6,
    Removed: 6,
    StateDiverged: 6,
    ReplayRefused: 6,
  } as const
  for (const [name, wanted] of Object.entries(expected)) {
    const host = new FakeHost()
    const open = async (): Promise<FakeNode> => {
      throw new NitroError(name as keyof typeof expected, 'no')
    }
    expect(await runServer(resolveServerOptions({ flags }), host, { open }), name).toBe(wanted)
    expect(host.written).toContain(`error: ${name}: no\n`)
  }
})

test('advice leads on: to another directory, and around the one that a removed member leaves', async () => {
  const explained = async (code: 'DirectoryUnusable' | 'Removed'): Promise<string> => {
    const host = new FakeHost()
    const open = (): Promise<FakeNode> => Promise.reject(new NitroError(code, 'no'))
    await runServer(resolveServerOptions({ flags }), host, { open })
    return host.written
  }
  expect(await explained('DirectoryUnusable')).toMatch(
    /another directory with --data-dir.*\n {2}ls -ld data data\/n1 && ls -l data\/n1\n$/,
  )
  expect(await explained('Removed')).toMatch(/\n {2}mv data\/n1 data\/n1.removed\n {2}nitrostate member add n1 /)
})

test('a node with a damaged log is told how to save its state if no quorum can replace it', async () => {
  const host = new FakeHost()
  const open = (): Promise<FakeNode> => Promise.reject(new NitroError('LogDamaged', 'no'))
  await runServer(resolveServerOptions({ flags }), host, { open })
  expect(host.written).toContain('"nitrostate member recover data/n1" can save its state')
})

test('the old directory of a replaced member is told that it is not needed, and never how to take the successor out', async () => {
  const explained = async (message: string): Promise<string> => {
    const host = new FakeHost()
    const open = (): Promise<FakeNode> => Promise.reject(new NitroError('Removed', message))
    await runServer(resolveServerOptions({ flags, invocation: 'npx nitrostate' }), host, { open })
    return host.written
  }
  const joined = await explained('n1 was replaced, and its successor is a member')
  expect(joined).toContain('The directory data/n1 is not needed any more.')
  expect(joined).toContain('`npx nitrostate member list`')
  expect(joined).not.toMatch(/member (?:add|replace)/)
  expect(await explained('n1 was replaced, and its successor has not joined yet')).toMatch(
    /empty directory:\n {2}mv data\/n1 data\/n1.removed\n {2}npx nitrostate server --name n1 .*\n$/,
  )
})

test.each([
  [true, 'the successor has caught up'],
  [false, 'Its place waits for a new process'],
])('the advice to a replaced member follows the details of the error: %s', async (hasSuccessorJoined, advice) => {
  const host = new FakeHost()
  const open = () => Promise.reject(new NitroError('Removed', 'other words', { details: { hasSuccessorJoined } }))
  await runServer(resolveServerOptions({ flags }), host, { open })
  expect(host.written).toContain(advice)
})

test('who starts two nodes under one name is told to change it', async () => {
  const host = new FakeHost()
  const open = (): Promise<FakeNode> => Promise.reject(new NitroError('AddressInUse', 'no'))
  await runServer(resolveServerOptions({ flags }), host, { open })
  expect(host.written).toContain('If that is "n1" itself, give this node its own --name (n2 or n3) and --data-dir.')
})

test('a broken invariant is reported as a defect with its stack', async () => {
  for (const error of [new RangeError('boom'), new NitroError('Internal', 'boom', { cause: new RangeError('boom') })]) {
    const host = new FakeHost()
    const open = async (): Promise<FakeNode> => {
      throw error
    }
    expect(await runServer(resolveServerOptions({ flags }), host, { open })).toBe(1)
    expect(host.written).toMatch(/^error: internal: RangeError: boom\n +at .*server\.test\.ts/m)
    expect(host.written).toContain('defect in NitroState')
  }
})

test('the flags for quota and history become the initial settings', async () => {
  const { host, opened, code } = start({ quotaBytes: '1M', quotaKeys: '5', historyBytes: '0' })
  await settled()
  expect(opened[0]?.initialSettings).toEqual({ quotaBytes: 1 << 20, quotaKeys: 5, historyBytes: 0 })
  host.signal('SIGTERM')
  await code
})

test('only what was given is passed to the node', async () => {
  const { host, opened, code } = start({ tickMs: '20' })
  await settled()
  const { logger, metrics, http, http2, webSocket, ...plain } = opened[0] ?? {}
  expect(plain).toEqual({
    name: 'n1',
    dataDir: 'data/n1',
    listen: '127.0.0.1:7401',
    peers: { n1: '127.0.0.1:7401', n2: '127.0.0.1:7402', n3: '127.0.0.1:7403' },
    learner: false,
    watchMemory: 'dedicated',
    insecure: false,
    tickMs: 20,
    programs: [],
  })
  expect([logger, metrics, http, http2, webSocket]).not.toContain(undefined)
  host.signal('SIGTERM')
  await code
})

test('the systemd unit of a node starts a server again after every end that another start can mend', () => {
  const unit = readFileSync(new URL('../../docs/deploy/systemd/nitrostate-node.service', import.meta.url), 'utf8')
  const { usage, final } = serverExit
  expect(/^RestartPreventExitStatus=(.*)$/m.exec(unit)?.[1]).toBe(`${usage} ${final}`)
  expect(unit).toMatch(/^StartLimitIntervalSec=0$/m)
})

test('a member that was held back for too long is told to drop the option', async () => {
  const host = new FakeHost()
  const open = (): Promise<FakeNode> => Promise.reject(new NitroError('UnsupportedVersion', 'the cluster runs flag 27'))
  await runServer(resolveServerOptions({ flags: { ...flags, flagsUpTo: '26' } }), host, { open })
  expect(host.written).toContain('without --flags-up-to 26')
})
