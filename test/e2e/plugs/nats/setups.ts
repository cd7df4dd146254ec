/** Single NATS servers with logins, TLS, permissions and limits, and what apps say when these don't fit. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { MsgHdrsImpl, connect, nkeys } from '@nats-io/transport-node'
import { silentLogger } from '../../../../base/index.ts'
import type { NitroError } from '../../../../base/index.ts'
import { createApp } from '../../../../src/platform/service/index.ts'
import { root, until } from '../../harness/index.ts'
import { makeCertificate } from '../discovery/checks.ts'
import type { PartContext } from '../part.ts'
import { NatsServers } from './servers.ts'

const appAt = (address: string, logger = silentLogger) =>
  createApp({ broadcasts: address, streams: address, logger, timeoutMs: 60_000 })

/** Starts an app, and sends itself a broadcast and an event. */
async function use(address: string) {
  await using app = appAt(address)
  const seen = new Set()
  app.subscribe('notices', (message) => seen.add(message))
  app.stream('orders').consume('billing', ({ value }) => seen.add(value), { from: 'latest' })
  await app.start()
  await Promise.all([app.broadcast('notices', 'notice'), app.stream('orders').append('order')])
  await until('both arrive', () => seen.has('notice') && seen.has('order'))
}

async function expectRefusal(address: string, code: string, message: RegExp) {
  await assert.rejects(use(address), (error: NitroError) => {
    assert.match(`${error.code} ${error.message}`, new RegExp(`^${code} .*${message.source}`))
    assert.doesNotMatch(error.stack, /sesame/)
    return true
  })
}

/** A JWT of NATS, signed with an nkey. */
function jwtOf(issuer, subject, nats: object) {
  const claims = {
    iss: issuer.getPublicKey(),
    sub: subject.getPublicKey(),
    name: 'test',
    iat: 1,
    nats: { version: 2, ...nats },
  }
  const signed = [{ typ: 'JWT', alg: 'ed25519-nkey' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${signed}.${Buffer.from(issuer.sign(Buffer.from(signed))).toString('base64url')}`
}

export async function checkSetups({ report, directory }: PartContext) {
  let count = 0
  const check = (
    name: string,
    config: string,
    run: (host: string, server: NatsServers) => Promise<unknown>,
    jetStream?: false,
  ) =>
    report.check(name, async () => {
      await using server = await NatsServers.start(join(directory, `single-${++count}`), 1, config, jetStream)
      await run(server.hosts[0], server)
    })
  const file = (name: string, content: string | Uint8Array) => {
    writeFileSync(join(directory, name), content)
    return join(directory, name)
  }

  const user = nkeys.createUser()
  const users = `authorization { users: [
    { user: ada, password: "open/sesame" }, { nkey: ${user.getPublicKey()} },
    { user: deaf, password: sesame, permissions: { subscribe: { deny: "nitrostate.topics.>" } } },
    { user: mute, password: sesame, permissions: { publish: { deny: "nitrostate.topics.>" } } },
    { user: least, password: sesame, permissions: {
      publish: ["nitrostate.*.default.>", "$JS.API.INFO", "$JS.API.STREAM.>", "$JS.API.DIRECT.GET.*"],
      subscribe: ["nitrostate.*.default.>", "_INBOX.>"] } } ] }`
  await check('passwords and nkeys log in; a refused login or subject says what to do', users, async (host) => {
    await use(`nats://ada:open%2Fsesame@${host}`)
    await use(`nats://${host}?nkey=${file('user.nk', user.getSeed())}`)
    await use(`nats://least:sesame@${host}`)
    await expectRefusal(`nats://ada:sesame@${host}`, 'AuthFailed', /refused the login.*check the user and password/)
    await expectRefusal(
      `nats://deaf:sesame@${host}`,
      'PermissionDenied',
      /subscribe to nitrostate.topics.default.notices/,
    )
    await expectRefusal(
      `nats://mute:sesame@${host}`,
      'PermissionDenied',
      /publish to nitrostate.topics.default.notices/,
    )
  })

  const [operator, account, system] = [nkeys.createOperator(), nkeys.createAccount(), nkeys.createAccount()]
  const unlimited = { subs: -1, data: -1, payload: -1 }
  const limits = { ...unlimited, conn: -1, imports: -1, exports: -1, wildcards: true }
  const storage = { disk_storage: -1, streams: -1, consumer: -1 }
  const accounts = `operator: "${jwtOf(operator, operator, { type: 'operator' })}"
    system_account: ${system.getPublicKey()}
    resolver: MEMORY
    resolver_preload {
      ${account.getPublicKey()}: "${jwtOf(operator, account, { type: 'account', limits: { ...limits, ...storage } })}"
      ${system.getPublicKey()}: "${jwtOf(operator, system, { type: 'account', limits })}"
    }`
  await check('a creds file logs in', accounts, (host) => {
    const block = (what: string, text: string) => `-----BEGIN ${what}-----\n${text}\n------END ${what}------\n\n`
    const jwt = block('NATS USER JWT', jwtOf(account, user, { type: 'user', ...unlimited }))
    return use(
      `nats://${host}?creds=${file('user.creds', jwt + block('USER NKEY SEED', Buffer.from(user.getSeed()).toString()))}`,
    )
  })

  await check(
    'a subscriber that is logged out connects again with the rotated token',
    'authorization { token: first }',
    async (host, server) => {
      const lines: string[] = []
      const logger = { ...silentLogger, warn: (fields) => void lines.push(fields.reason) }
      await using app = createApp({ broadcasts: `nats://${host}?token-file=${file('token', 'first\n')}`, logger })
      await app.subscribe('notices', (message) => lines.push(message as string)).start()
      await server.kill()
      server.configure('authorization { token: second }')
      await server.start()
      await until('the refusal is logged', () => /refused the login/.test(lines.join()))
      file('token', 'second\n')
      await using sender = appAt(`nats://second@${host}`)
      await until('it hears again', () => sender.broadcast('notices', 'again').then(() => lines.includes('again')))
    },
  )

  const { cert, key, parameters } = await makeCertificate(directory)
  await check(
    'TLS works with a client certificate, and an unknown authority is refused',
    `tls { cert_file: "${cert}", key_file: "${key}", ca_file: "${cert}", verify: true, timeout: 30 }`,
    async (host) => {
      await use(`nats://${host}?${parameters}`)
      await expectRefusal(`nats://${host}?tls=true`, 'CertificateInvalid', /check ca, server-name/)
      await expectRefusal(`nats://${host}?${parameters}&server-name=other.test`, 'CertificateInvalid', /does not match/)
    },
  )

  await check(
    'a server without JetStream, or without TLS, is refused at the start',
    '',
    async (host) => {
      await expectRefusal(`nats://${host}`, 'InvalidArgument', /start nats-server with --jetstream/)
      await expectRefusal(`nats://${host}?tls=true`, 'InvalidArgument', /does not offer TLS/)
    },
    false,
  )

  await check('what is too large is refused, and the connection lives on', 'max_payload: 256KB', async (host) => {
    await using app = appAt(`nats://${host}?split-lists=true`)
    const large = new Uint8Array(300_000)
    await assert.rejects(app.broadcast('notices', large), { code: 'RequestTooLarge', message: /raise its max_payload/ })
    await assert.rejects(app.stream('orders').append(large), { code: 'ValueTooLarge', executed: 'no' })
    assert.deepEqual(await app.broadcast('notices', 1), { delivered: 0, failed: 0 })
    assert.deepEqual(await app.stream('orders').append([1, 2]), { sequence: 2 })
  })

  const smallAccount = 'accounts { small { jetstream { max_file: 2MB }, users: [{ user: ada, password: secret }] } }'
  await check('a full storage refuses appends, until the backlog of jobs is handled', smallAccount, async (host) => {
    await using app = appAt(`nats://ada:secret@${host}`)
    const jobs = app.stream('jobs', { retainBytes: 200_000 })
    const append = () => jobs.append(new Uint8Array(50_000))
    const stopped = jobs.consume('working', () => {}, { from: 'earliest' })
    await stopped.ready()
    await stopped.close()
    await jobs.append(0, { delayMs: 3_600_000 })
    const unhandled = new Set<number>()
    const fill = async () => {
      while (unhandled.size < 100) unhandled.add((await append()).sequence)
    }
    await assert.rejects(fill, { code: 'NoSpace', message: /more storage/ })
    jobs.consume('working', ({ sequence }) => unhandled.delete(sequence), { from: 'earliest' })
    await until('every job is handled', () => unhandled.size === 0)
    await until('appends succeed again', append)
  })

  await check("a stream's max_bytes refuses jobs, and leaves room for their consumers", smallAccount, async (host) => {
    await using app = appAt(`nats://ada:secret@${host}`)
    await using client = await connect({ servers: host, user: 'ada', pass: 'secret' })
    const api = async (verb, body = '') =>
      (await client.request(`$JS.API.STREAM.${verb}.nitrostate_default_jobs`, body)).json()
    const jobs = app.stream('jobs', { retainBytes: 20_000 })
    const stopped = jobs.consume('working', () => {}, { from: 'earliest', order: 'key' })
    await stopped.ready()
    await stopped.close()
    await api('UPDATE', JSON.stringify({ ...(await api('INFO')).config, max_bytes: 100_000, discard: 'new' }))
    const unhandled = new Set<number>()
    const fill = async () => {
      while (unhandled.size < 2_000) unhandled.add((await jobs.append(0)).sequence)
    }
    await assert.rejects(fill, { code: 'NoSpace', message: /let its groups catch up/ })
    jobs.consume('working', ({ sequence }) => unhandled.delete(sequence), { from: 'earliest' })
    await until('every job is handled', () => unhandled.size === 0)
    await until('appends succeed again', () => jobs.append(0))
  })

  await check('other programs exchange JSON with the subscribers of a topic', '', async (host) => {
    await using app = appAt(`nats://${host}?prefix=acme`)
    await using client = await connect({ servers: host })
    const heard: unknown[] = []
    await app.subscribe('order.created', (order) => heard.push(order)).start()
    client.subscribe('acme.topics.default.order.paid', { callback: (_, message) => void heard.push(message.json()) })
    for (const text of ['no JSON', '{"id":7}']) client.publish('acme.topics.default.order.created', text)
    await until('the app has heard', () => heard.length > 0)
    await app.broadcast('order.paid', { id: 8 }, { contentType: 'application/json' })
    await until('the other program has heard', () => heard.length > 1)
    assert.deepEqual(heard, [{ id: 7 }, { id: 8 }])
  })

  await check('a message with a header that the client refuses does not cost the connection', '', async (host) => {
    const warnings: string[] = []
    const logger = { ...silentLogger, warn: (_, message) => void warnings.push(message), child: () => logger }
    await using app = appAt(`nats://${host}`, logger)
    await using client = await connect({ servers: host })
    const seen = new Set()
    app.subscribe('notices', (message) => seen.add(message))
    app.stream('orders', { partitions: 1 }).consume('billing', ({ value }) => seen.add(value), { from: 'earliest' })
    await app.start()
    // The client's own methods would refuse the name.
    const headers = Object.assign(new MsgHdrsImpl(), { headers: new Map([['my name', ['ada']]]) })
    client.publish('nitrostate.topics.default.notices', '1', { headers })
    client.publish('nitrostate.events.default.orders.1.0', Uint8Array.of(2), { headers })
    await until('both arrive', () => seen.has(1) && seen.has(2))
    assert.deepEqual(warnings, [])
  })

  await check('a process exits once its app is closed, although the server is frozen', '', (host, server) => {
    server.signal(0, 'SIGSTOP')
    const program = `import { createApp } from 'nitrostate/service'
      const app = createApp({ streams: 'nats://${host}', timeoutMs: 7_000 })
      await app.start().catch(() => app.close())`
    const options = { cwd: root, env: {}, timeout: 60_000, killSignal: 'SIGKILL' } as const
    assert.equal(spawnSync(process.execPath, ['--input-type=module', '-e', program], options).status, 0)
    return Promise.resolve()
  })

  await report.check('without the client package, an app says what to install', () => {
    const project = join(directory, 'project')
    for (const name of ['package.json', 'dist'])
      cpSync(join(root, name), join(project, 'node_modules/nitrostate', name), { recursive: true })
    for (const name of Object.keys(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).dependencies)) {
      mkdirSync(dirname(join(project, 'node_modules', name)), { recursive: true })
      symlinkSync(join(root, 'node_modules', name), join(project, 'node_modules', name))
    }
    const program = `import { createApp } from 'nitrostate/service'
      await createApp().start()
      console.log('started without')
      await createApp({ streams: 'nats://127.0.0.1:1' }).start()`
    const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
      cwd: project,
      env: {},
      encoding: 'utf8',
    })
    assert.match(stdout + stderr, /^started without\n[^]*run "npm install @nats-io\/transport-node"/)
  })
}
