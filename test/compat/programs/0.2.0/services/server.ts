/** The app that `caller.ts` calls: `server.js NODE_ADDRESS PORT`. It writes the hooks of its plugin to standard error. */
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { Logger } from 'nitrostate'
import { ServiceError, createApp } from 'nitrostate/service'
import type { Plugin } from 'nitrostate/service'
import { codecs, created, greeter } from './contract.ts'

const [address = '', port = ''] = process.argv.slice(2)
const received: string[] = []
const errors: string[] = []
const counters = new Set<string>()

const plugin: Plugin = {
  name: 'hooks',
  start: () => console.error('start'),
  ready: () => console.error('ready'),
  drain: () => console.error('drain'),
  stop: () => console.error('stop'),
  handle: (call, next) =>
    call.headers.has('intercept') ? Promise.resolve(`${call.service}.${call.endpoint}`) : next(),
}

const logger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error: (_fields, message) => void errors.push(message),
  child: () => logger,
}

const app = createApp({
  name: 'shop',
  version: '1.2.3',
  namespace: 'store',
  cluster: [address],
  listen: Number(port),
  advertise: 'localhost:0',
  metadata: { zone: 'north' },
  drainMs: 1,
  codecs,
  plugins: [plugin],
  allowOrigin: ['https://shop.example'],
  limits: { messageBytesMax: 50_000 },
  logger,
  metrics: { add: (name) => void counters.add(name), set() {}, observe() {} },
})

app.handle(greeter, {
  hello: ({ name }) => ({ greeting: `Hello ${name}` }),
  async *count(to) {
    for (let at = 1; at <= to; at++) yield at
  },
  async *chat(lines) {
    for await (const line of lines) yield line.toUpperCase()
  },
})

app.handle({
  echo: (input) => input,
  context: (_, { service, endpoint, headers, remainingMs }) => ({
    called: `${service}.${endpoint}`,
    headers: [headers.get('tenant'), headers.get('added')],
    deadlineHours: Math.round(remainingMs / 3_600_000),
  }),
  Orders: {
    refuse() {
      throw new ServiceError('OutOfStock', 'only 3 are left', { status: 409, details: { left: 3 } })
    },
    crash() {
      throw new Error('a mistake')
    },
  },
  hang: (_, { signal }) => once(signal, 'abort'),
  received: () => received.toSorted(),
  observed: () => ({ hasLogged: errors.length > 0, hasCounted: counters.size > 0 }),
  /** Ends the app. The call is aborted only if `drainMs` is honoured, since it would end within the default. */
  async terminate(_, { signal }) {
    process.kill(process.pid, 'SIGTERM')
    await setTimeout(9_000, undefined, { signal })
  },
})

app.subscribe(created, ({ id }) => received.push(`all ${id}`))
app.subscribe(created, ({ id }) => received.push(`queue ${id}`), { queue: 'mailers' })
app.subscribe(created, ({ id }) => received.push(`queue ${id}`), { queue: 'mailers' })

await app.run()
