/**
 * An application that embeds a node with careless programs. It runs the scenario that its first argument names, and prints
 * what it saw as JSON when it ends. It is a process of its own, since a test runner changes imports, `console` and uncaught errors.
 */
/* oxlint-disable no-console, unicorn/no-thenable, typescript/no-misused-promises, typescript/prefer-promise-reject-errors -- these are the mistakes under test */
import { generateKeySync, getRandomValues, randomBytes, randomUUID } from 'node:crypto'
import fs, { existsSync } from 'node:fs'
import { hrtime } from 'node:process'
import { setInterval } from 'node:timers'
import { runInNewContext } from 'node:vm'
import { pino } from 'pino'
import { silentLogger, systemClock } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { guardOf } from '../../../src/node/containment/method-guard.ts'

const [scenario, argument] = process.argv.slice(2)
const { listens, ...options } = JSON.parse(argument)
const seen = { outcomes: {}, reports: [], heard: [] }
const logger = {
  ...silentLogger,
  child: () => logger,
  warn: (fields, message) => message.includes('left behind') && seen.reports.push(fields),
}
const file = import.meta.filename
const missing = `${file}.missing`
process.on('exit', () => fs.writeSync(3, JSON.stringify(seen)))
if (listens) process.on(listens, (error) => seen.heard.push(error.message))

function fail() {
  throw new Error('careless')
}

const recurse = async () => 1 + (await recurse())

/** Calls each action from a method or a query. */
async function callAll(actions, kind = 'methods') {
  const table = Object.entries(actions).map(([name, act]) => [name, (tx) => (act(tx), 'ok')])
  const program = { name: 'p', version: 1, methods: {}, [kind]: Object.fromEntries(table) }
  const node = await openNode({ programs: [program], logger, ...options })
  for (const [name] of table)
    seen.outcomes[name] = await node.programs.p[name]().catch((error) => error.details.what ?? error.message)
  seen.hasLateKey = Boolean(await node.store.get('late'))
  await node.close()
}

const leftBehind = {
  // This comes first, so that no earlier promise has kept the tracking on.
  ioCallback: () => fs.readFile(file, fail),
  beforeAwait: () => [1, 2].forEach(async () => fail()),
  afterAwait: async () => fail(await fs.promises.readFile(file)),
  latePut: async (tx) => tx.put(await Promise.resolve('late'), 'v'),
  rejected: () => Promise.reject(null),
  unreadable: () => Promise.reject(new Proxy({}, { get: fail })),
  chain: () => Promise.resolve().then(() => void Promise.all([]).then(fail)),
  thenable: () => Promise.resolve({ then: fail }),
  dynamicImport: () => import(missing),
  missingFile: () => fs.promises.readFile(missing),
  errorEvent: () => Promise.resolve(missing).then(fs.createReadStream),
  lateTimeout: () => Promise.resolve().then(() => setTimeout(fail)),
  lateTick: () => Promise.resolve().then(() => process.nextTick(fail)),
  lateMicrotask: () => Promise.resolve().then(() => queueMicrotask(fail)),
}

const scenarios = {
  methods: () => callAll(leftBehind),
  queries: () => callAll(leftBehind, 'queries'),
  callbackAlone: () => callAll({ ioCallback: leftBehind.ioCallback }),
  recursion: () => callAll({ recurse }),
  handled: () => callAll({ handled: () => Promise.resolve().then(fail).catch(String) }),
  async rejectedElsewhere() {
    let rejectLater
    await callAll({
      byRuntime: () => WebAssembly.compile(new Uint8Array(1)),
      byApplication: () => new Promise((_, reject) => (rejectLater = reject)),
    })
    rejectLater(new Error('careless'))
  },
  async ownRejection() {
    await callAll(leftBehind)
    void Promise.reject(new Error('of the application'))
  },
  async ownException() {
    await callAll(leftBehind)
    fs.readFile(file, () => {
      throw new Error('of the application')
    })
  },
  imports: () =>
    callAll({
      randomUUID: () => randomUUID(),
      randomBytes: () => randomBytes(1),
      getRandomValues: () => getRandomValues(new Uint8Array(1)),
      generateKeySync: () => generateKeySync('aes', { length: 128 }),
      setInterval: () => setInterval(String, 1000).unref(),
      existsSync: () => existsSync(file),
      hrtime: (tx) =>
        (seen.hasLogTime = hrtime.bigint() === BigInt(tx.logTime) * 1_000_000n && hrtime(hrtime())[1] === 0),
    }),
  logging() {
    const level = 'trace'
    const sync = pino({ level, timestamp: pino.stdTimeFunctions.isoTimeNano }, pino.destination({ sync: true }))
    const buffered = pino({ level, timestamp: pino.stdTimeFunctions.isoTime }, pino.destination({ sync: false }))
    const transport = pino({ level, transport: { target: 'pino/file' } })
    return callAll({
      console: () =>
        ['log', 'error', 'trace', 'table', 'time', 'timeEnd'].forEach((name) => console[name]('by console')),
      colors: () => console.dir(new Error('by colors'), { colors: true }),
      stdout: () => process.stdout.write('by stdout\n'),
      sync: () => sync.child({ a: 1 }).debug(new Error('by sync')),
      buffered: () => (buffered.trace('by buffered'), buffered.flush()),
      transport: () => transport.info('by transport'),
    })
  },
  terminated() {
    const guard = guardOf({ programs: [{}] }, logger, systemClock)
    const flood = () => {
      guard.enter({ program: 'p', method: 'flood', times: { index: 1 }, hasProgramsFlag: true })
      for (;;) void Promise.reject(new Error('careless'))
    }
    try {
      runInNewContext('flood()', { flood }, { timeout: 2000 })
    } catch {
      guard.leave()
      guard.leave()
    }
    void Promise.reject(new Error('of the application'))
  },
}

await scenarios[scenario]()
