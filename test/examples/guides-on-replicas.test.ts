/** What a program of the guides for embedding does on one node, it also does with its parts on three replicas. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { MemoryNetwork } from '../../net/index.ts'
import { openNode } from '../../src/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { World } from '../node/world.ts'
import { compile, guidePrograms } from './guide-programs.ts'

/** These serve HTTP, so each replica runs the whole program. */
const servers = ['replicas 1', 'frameworks 1', 'frameworks 2', ...[1, 2, 4].map((at) => `sessions-caches-limits ${at}`)]
/** These only show how to open and close a node. */
const settingsOnly = ['replicas 2', 'embedding 2', 'frameworks 3', 'frameworks 4']
/** These open no node. */
const withoutNode = ['sync 3']

/** Work for the programs that wait for some. It runs in the program's scope. */
const stimuli = {
  'watching 2': "node.store.put('config/mode', 'blue')",
  'streams 1': "transfers.append({ from: 'ada', to: 'bob', amount: 5 })",
  'config 1': "app.settings().set('db.poolSize', 20)",
}

const factories = new Set(['collection', 'queue', 'stream', 'records'])
const groups = new Set(['store', 'sync', 'programs', 'counters'])

/** Makes one object of the same interface of all replicas. Each call goes to the next replica. */
function spread(all, turn) {
  return new Proxy(
    {},
    {
      get(_, name) {
        if (name === 'close' || name === Symbol.asyncDispose) return async () => undefined
        if (name === 'state') return async () => spread(await Promise.all(all.map((one) => one.state())), turn)
        const values = all.map((one) => one[name])
        if (groups.has(name)) return spread(values, turn)
        if (typeof values[0] !== 'function') return values[0]
        if (!factories.has(name)) return (...args) => all[turn.next++ % all.length][name](...args)
        return (...args) =>
          spread(
            all.map((one) => one[name](...args)),
            turn,
          )
      },
    },
  )
}

/** Returns what the program prints and warns of, and the keys that it leaves. */
async function outcome(program, names: string[]) {
  const world = new World(50)
  const { time } = world
  // The job of the guide is due at 3:30 in Berlin.
  const offsetMs = Date.UTC(2030, 0, 1, 2, 29, 54) - time.wallMs()
  const clock = { monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + offsetMs }
  const lines: string[] = []
  const warn = (_, message) => void lines.push(message)
  const logger = { ...silentLogger, warn, error: warn }
  const [turn, apps, random] = [{ next: 0 }, [], seededRandom(1)]
  let nodes
  const open = async ({ programs } = {}) => {
    const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
    for (const name of names) world.clocks.set(name, clock)
    nodes ??= await Promise.all(names.map((name) => world.open(name, { peers, programs })))
    await Promise.all(nodes.map((node) => node.ready()))
    // Replicas that share a join secret have authentication.
    const { auth } = nodes[0]
    if (names.length > 1 && !auth.enabled) {
      await auth.userAdd('root', { password: 'root' })
      await auth.userGrantRole('root', 'root')
      await auth.enable()
    }
    return spread(nodes, turn)
  }
  const appOn = (cluster) => {
    const transport = new MemoryNetwork({ clock, scheduler: time, random }).transport('127.0.0.1')
    const host = { environment: {}, logger, readFile: async () => undefined, onEnd: () => () => undefined }
    return createApp({ cluster, ports: { clock, scheduler: time, random, transport, host } })
  }
  const own = {
    openNode: open,
    connect: () => open(),
    createApp: () => (apps.push(...nodes.map(appOn)), spread(apps, turn)),
    handleShutdown: () => undefined,
  }
  try {
    if (program.hasApp) await open()
    let stimulus
    const failed = (error) => lines.push(`failed: ${error.stack}`)
    program.run(own, lines, (given) => (stimulus = given)).catch(failed)
    await world.pass(4_000)
    await stimulus?.()
    await world.pass(7_000)
    const { entries } = await nodes[0].store.range({ prefix: '' })
    const keys = entries.filter(({ key }) => key[0] !== 0).map((entry) => `${entry.keyText()} = ${entry.text()}`)
    // Keyv stores the real time, and the versions of records are random.
    const steady = (text) =>
      text.startsWith('cache/') ? text.replaceAll(/\d{13}/g, '') : text.replace(/version: '\w+'/, '')
    return { lines: lines.map(steady), keys: keys.map(steady) }
  } finally {
    await Promise.all(apps.map((app) => app.close()))
    await Promise.all((nodes ?? []).map((node) => node.close({ transfer: false })))
    world.stop()
  }
}

test('the lists above name programs that exist', () => {
  expect([...guidePrograms.keys()]).toEqual(
    expect.arrayContaining([...servers, ...settingsOnly, ...withoutNode, ...Object.keys(stimuli)]),
  )
  for (const name of settingsOnly) expect(guidePrograms.get(name)).toMatch(/discover|peers|globalThis|beforeEach/)
})

test.each([...guidePrograms].filter(([name]) => ![...servers, ...settingsOnly, ...withoutNode].includes(name)))(
  'the program %s does the same on three replicas',
  async (name, code) => {
    const run = await compile(`expose(() => ${stimuli[name] ?? 'undefined'})\n${code}`)
    const program = { run, hasApp: code.includes('createApp(') }
    const alone = await outcome(program, ['a'])
    expect(alone.lines.filter((line) => line.startsWith('failed'))).toEqual([])
    expect(alone.lines.length + alone.keys.length + Number(name === 'store 1')).toBeGreaterThan(0)
    expect(await outcome(program, ['a', 'b', 'c'])).toEqual(alone)
  },
)

describe('on three replicas that each serve HTTP', () => {
  const nodes = []
  const closers = []
  beforeAll(async () => {
    nodes.push(await openNode({ name: 'a', listen: '127.0.0.1:0' }))
    await nodes[0].ready()
    for (const name of ['b', 'c']) {
      nodes.push(await openNode({ name, listen: '127.0.0.1:0', join: [nodes[0].address] }))
      await nodes.at(-1).ready()
    }
  })
  afterAll(async () => {
    for (const close of closers) close()
    await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  })

  /** Returns a function that posts to the replica with this number. `rest` completes the program. */
  async function serve(name: string, rest = '') {
    const code = guidePrograms.get(name).replace(/^app\.listen/m, 'const server = $&')
    const run = await compile(`${code}\n${rest}\nexpose(typeof server === 'object' ? server : app.server)`)
    const ports = []
    for (const node of nodes) {
      let server
      await run({ openNode: async () => node, handleShutdown: () => undefined }, [], (given) => (server = given))
      closers.push(() => server.close().closeAllConnections())
      if (!server.listening) await new Promise((resolve) => server.once('listening', resolve))
      ports.push(server.address().port)
    }
    return (at: number, path: string, headers = {}) =>
      fetch(`http://127.0.0.1:${ports[at % 3]}${path}`, { method: 'POST', headers })
  }
  const listen = "const server = app.listen(0, '127.0.0.1')"

  test('each ticket is handed out once', async () => {
    const post = await serve('replicas 1')
    const answers = await Promise.all([0, 1, 2, 3, 4, 5].map(async (at) => (await post(at, '/tickets')).json()))
    expect(answers.map(({ ticket }) => ticket).sort()).toEqual([1, 2, 3, 4, 5, 6])
  })

  test.each(['frameworks 1', 'frameworks 2'])('a visit of %s is seen by the next replica', async (name) => {
    const post = await serve(name)
    for (const at of [0, 1, 2]) {
      const { revision } = await (await post(at, '/visits')).json()
      expect(await nodes[(at + 1) % 3].store.get('visits')).toMatchObject({ modRevision: revision })
    }
  })

  test.each([
    [1, `app.post('/', ({ session }, response) => response.json(session.n = (session.n ?? 0) + 1))\n${listen}`],
    [
      2,
      "app.post('/', async ({ session }) => (session.cookie.secure = false, session.n = (session.n ?? 0) + 1))\n" +
        "await app.listen({ host: '127.0.0.1', port: 0 })",
    ],
  ])('the session of recipe %i follows its user', async (number, rest) => {
    const post = await serve(`sessions-caches-limits ${number}`, rest)
    const first = await post(0, '/')
    const cookie = first.headers.get('set-cookie').split(';')[0]
    const counts = [await first.json()]
    for (const at of [1, 2, 3]) counts.push(await (await post(at, '/', { cookie })).json())
    expect(counts).toEqual([1, 2, 3, 4])
  })

  test('the rate limit is shared', async () => {
    const post = await serve('sessions-caches-limits 4', listen)
    const remaining = []
    for (const at of [0, 1, 2]) remaining.push((await post(at, '/')).headers.get('x-ratelimit-remaining'))
    expect(remaining).toEqual(['99', '98', '97'])
  })
})
