/** NATS servers that others manage: the limits of shared accounts, full storage, and renewed certificates. */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@nats-io/transport-node'
import { silentLogger } from '../../../../base/index.ts'
import { createApp } from '../../../../src/platform/service/index.ts'
import { until } from '../../harness/index.ts'
import { makeCertificate } from '../discovery/checks.ts'
import type { PartContext } from '../part.ts'
import { NatsServers } from './servers.ts'

/** Clients without a login get this account. */
const account = (jetStream: string, limits = '', user = '') => `no_auth_user: ada
  accounts { shop { jetstream { ${jetStream} }, limits { ${limits} }, users: [{ user: ada, password: secret, ${user} }] } }`

function appWith(options: object, warnings: string[] = []) {
  const warn = ({ reason }, message) => void warnings.push(`${message}: ${reason}`)
  const logger = { ...silentLogger, warn, child: () => logger }
  return createApp({ logger, timeoutMs: 60_000, ...options })
}

async function makeGroup(jobs) {
  const stopped = jobs.consume('working', () => {}, { from: 'earliest', order: 'key' })
  await stopped.ready()
  await stopped.close()
}

/** Appends numbered jobs for a group that does not run, until NATS is full. Returns the numbers of those that it took. */
async function fill(jobs, bytes: number, options = {}) {
  await makeGroup(jobs)
  const waiting = new Set<number>()
  const appendAll = async () => {
    for (let number = 0; number < 20_000; waiting.add(number++))
      await jobs.append({ number, load: new Uint8Array(bytes) }, options)
  }
  await assert.rejects(appendAll, { code: 'NoSpace' })
  assert.ok(waiting.size > 3)
  return waiting
}

async function drain(app, waiting: Set<number>, failEvery = Infinity, jobs = jobsOf(app)) {
  const handle = ({ value }) => {
    if (value.number % failEvery === failEvery - 1) throw new Error('this job fails')
    waiting.delete(value.number)
  }
  jobs.consume('working', handle, { from: 'earliest', order: 'key', attempts: 1 })
  const isDone = async () => {
    if (failEvery < Infinity)
      for await (const { value } of app.stream('jobs.dead.working').read({ from: 'earliest' }))
        waiting.delete(value.number)
    return waiting.size === 0
  }
  await until('every job is handled', isDone, { timeoutMs: 90_000, everyMs: 200, why: () => `${waiting.size} wait` })
  await until('appends succeed again', () => jobs.append({ load: new Uint8Array(20_000) }))
}

export async function checkLimits({ report, directory }: PartContext) {
  let count = 0
  const check = (name: string, { config = '', jetStream, isCluster = false }, steps) =>
    report.check(name, async () => {
      const folder = join(directory, `limited-${++count}`)
      await using servers = await (isCluster
        ? NatsServers.startCluster(folder, config, jetStream)
        : NatsServers.start(folder, 1, config, jetStream))
      await steps(servers)
    })
  await checkAccounts(check)
  await checkConnections(check, report, directory)
  await checkFullStorage(check)
}

const strict = {
  config: account(
    'max_file: 1GB, max_bytes_required: true, max_streams: 4, max_consumers: 1, max_ack_pending: 1',
    'max_payload: 64KB',
  ),
  jetStream: 'max_file_store: 8GB, limits { duplicate_window: "60s" }',
}

async function checkAccounts(check) {
  await check(
    'jobs, delays and dead letters work in a strict account, and its limits are named',
    strict,
    async (servers) => {
      await using app = appWith({ streams: servers.address })
      const jobs = app.stream('jobs', { retainBytes: 1 << 20, retainMs: 50_000 })
      await jobs.append({ number: 0 }, { delayMs: 1 })
      await jobs.append({ number: 1 })
      await drain(app, new Set([0, 1]), 2, jobs)
      await assert.rejects(jobs.append(new Uint8Array(70_000)), { code: 'ValueTooLarge' })
      await assert.rejects(app.stream('fifth').append(1), { message: /raise the account's max_streams/ })
      for (const retainBytes of [20 << 20, 1 << 20]) {
        await using later = appWith({ streams: servers.address })
        await later.stream('jobs', { retainBytes, retainMs: 600_000 }).append({})
        const { config } = await servers.api('STREAM.INFO.nitrostate_default_jobs')
        assert.deepEqual([config.max_bytes, config.discard, config.duplicate_window], [60 << 20, 'new', 60e9])
      }
    },
  )

  const small = { config: account('max_bytes_required: true'), jetStream: 'max_file_store: 10MB' }
  await check('a stream that gets less storage than it should is made with a warning', small, async ({ address }) => {
    const warnings = []
    await using app = appWith({ streams: address }, warnings)
    await app.stream('orders').append(1)
    assert.match(warnings.join(), /too little storage.*lower retainBytes/)
  })

  const fewSubscriptions = { config: account('', 'max_subscriptions: 3') }
  await check(
    'beyond max_subscriptions, a subscriber is refused and consumers poll',
    fewSubscriptions,
    async ({ address }) => {
      await using listener = appWith({ broadcasts: address })
      for (const topic of ['a', 'b', 'c']) listener.subscribe(topic, () => {})
      await assert.rejects(listener.start(), { code: 'LimitExceeded', message: /raise max_subscriptions/ })
      const [warnings, seen] = [[], new Set()]
      await using app = appWith({ streams: address }, warnings)
      app.stream('orders').consume('billing', ({ value }) => seen.add(value), { from: 'earliest' })
      await until('the limit is logged', () => /poll.*max_subscriptions/.test(warnings.join()))
      for (let number = 0; number < 8; number++) await app.stream('orders').append(number)
      await until('all partitions are read', () => seen.size === 8)
    },
  )

  const ownInbox = {
    config: account(
      '',
      '',
      'permissions { subscribe: ["nitrostate.>", "_INBOX_ada.>"], publish: { deny: "nitrostate.values.>" } }',
    ),
  }
  await check(
    'a producer works with its own inboxes, and without the right to write offsets',
    ownInbox,
    async ({ address }) => {
      await using refused = appWith({ streams: address })
      await assert.rejects(refused.start(), { code: 'PermissionDenied', message: /\?inbox-prefix=/ })
      await using app = appWith({ streams: `${address}?inbox-prefix=_INBOX_ada` })
      await app.stream('orders').append(1)
    },
  )
}

async function checkConnections(check, report, directory: string) {
  for (const [what, config] of [
    ['a server', 'max_connections: 1'],
    ['an account', account('', 'max_connections: 1')],
  ]) {
    await check(
      `the max_connections of ${what} is named, and an app waits for a free one`,
      { config },
      async ({ address }) => {
        await using first = appWith({ streams: address })
        await first.start()
        await using second = appWith({ streams: address, timeoutMs: 2_000 })
        await assert.rejects(second.start(), { code: 'Unavailable', message: /max_connections/ })
        await using third = appWith({ streams: address })
        await Promise.all([third.start(), first.close()])
      },
    )
  }

  const [own, served] = ['own', 'served'].map((name) => join(directory, name))
  for (const folder of [own, served]) mkdirSync(folder)
  const [client, server] = [await makeCertificate(own), await makeCertificate(served)]
  const tls = (ca: string) =>
    `tls { cert_file: "${server.cert}", key_file: "${server.key}", ca_file: "${ca}", verify: true, timeout: 30 }`
  await check(
    'a refused certificate is named, a renewed one is read, and a missing one is remembered',
    { config: tls(client.cert) },
    async (servers) => {
      await using app = appWith({
        streams: `${servers.address}?ca=${server.cert}&cert=${client.cert}&key=${client.key}`,
      })
      const append = () => app.stream('orders').append(1)
      const restart = async (ca: string) => {
        await servers.kill()
        servers.configure(tls(ca))
        await servers.start()
      }
      await append()
      await makeCertificate(served)
      await restart(server.cert)
      await assert.rejects(append, { code: 'CertificateInvalid' })
      await makeCertificate(own)
      await restart(client.cert)
      await until('the app is back', append)
      rmSync(client.key)
      await restart(client.cert)
      await append()
    },
  )

  await check('an app moves to a server that its address does not name', { isCluster: true }, async (servers) => {
    await using app = appWith({ broadcasts: `nats://${servers.hosts[0]}` })
    const heard = []
    await app.subscribe('notices', (message) => heard.push(message)).start()
    await servers.kill([0])
    await until('it hears again', () => app.broadcast('notices', 1).then(() => heard.length > 0))
  })

  await report.check('a wrong password is named, although an announced server does not answer', async () => {
    const config = 'authorization { user: ada, password: secret }'
    await using servers = await NatsServers.start(join(directory, 'announced'), 2, config, false)
    await using client = await connect({ servers: servers.hosts[0], user: 'ada', pass: 'secret' })
    await until('the other server is announced', () => client.info.connect_urls?.includes(servers.hosts[1]))
    servers.signal(1, 'SIGSTOP')
    await using app = appWith({ broadcasts: `nats://ada:wrong@${servers.hosts[0]}`, timeoutMs: 4_000 })
    await assert.rejects(app.start(), { code: 'AuthFailed' })
  })
}

const smallServer = { jetStream: 'max_file_store: 4MB' }
const smallCluster = { ...smallServer, isCluster: true }
const jobsOf = (app) => app.stream('jobs', { retainBytes: 200_000 })

async function checkFullStorage(check) {
  for (const [what, setup, bytes] of [
    ['server', smallServer, 4_000],
    ['server with large jobs', smallServer, 500_000],
    ['account', { config: account('max_file: 1MB') }, 100],
    ['stream with a required max_bytes', { config: account('max_file: 16MB, max_bytes_required: true') }, 20_000],
    ['cluster', smallCluster, 20_000],
    ['cluster with large jobs', smallCluster, 500_000],
    ['stream in a cluster', { config: account('max_file: 48MB, max_bytes_required: true'), isCluster: true }, 20_000],
    ['account in a cluster', { config: account('max_file: 120MB'), isCluster: true }, 20_000],
  ] as const) {
    await check(`a full ${what} is drained while producers keep trying`, setup, async (servers) => {
      const { address } = servers
      await using producer = appWith({ streams: address })
      await using neighbour = appWith({ streams: address, namespace: 'other' })
      await using worker = appWith({ streams: address })
      await jobsOf(neighbour).append({})
      const waiting = await fill(jobsOf(producer), bytes)
      const keepTrying = (app) =>
        until(
          'the producer gets through',
          () =>
            jobsOf(app)
              .append({ load: new Uint8Array(bytes) })
              .then(() => waiting.size === 0),
          { timeoutMs: 120_000, everyMs: 20 },
        )
      await Promise.all([keepTrying(producer), keepTrying(neighbour), drain(worker, waiting, 50)])
    })
  }

  for (const [what, setup] of [
    ['servers', { jetStream: 'max_file_store: 16MB' }],
    ['account', { config: account('max_file: 48MB') }],
  ] as const) {
    await check(`a burst does not overrun the ${what} of a cluster`, { ...setup, isCluster: true }, async (servers) => {
      const { address } = servers
      await using worker = appWith({ streams: address })
      await makeGroup(jobsOf(worker))
      const waiting = new Set<number>()
      const burst = async (first: number) => {
        await using producer = appWith({ streams: address })
        const append = (number: number) =>
          jobsOf(producer)
            .append({ number, load: new Uint8Array(50_000) })
            .then(
              () => waiting.add(number),
              ({ code }) => assert.equal(code, 'NoSpace'),
            )
        await Promise.all(Array.from({ length: 200 }, (_, at) => append(first + at)))
      }
      await Promise.all([0, 200, 400, 600].map(burst))
      const { config, state } = await servers.api('STREAM.INFO.nitrostate_default_jobs')
      assert.ok(state.bytes > 13 << 20 && state.bytes < 15 << 20, `the stream has ${state.bytes} bytes`)
      assert.deepEqual([config.max_bytes, config.placement], [-1, undefined])
      await drain(worker, waiting, 50)
    })
  }

  await check(
    'a cluster that unchecked appends have stopped is explained, and loses no job',
    smallCluster,
    async (servers) => {
      const streams = `${servers.address}?check-storage=false`
      await using app = appWith({ streams })
      const waiting = await fill(jobsOf(app), 20_000)
      await using hasty = appWith({ streams, timeoutMs: 4_000 })
      await assert.rejects(jobsOf(hasty).append({}), { message: /max_file_store|more storage/ })
      await servers.kill()
      servers.configure('')
      await servers.start()
      await drain(app, waiting)
    },
  )

  for (const [what, setup] of [
    ['server', smallServer],
    ['cluster', smallCluster],
  ] as const)
    await check(`a ${what} that is full of delayed jobs is drained`, setup, async (servers) => {
      const { address } = servers
      await using producer = appWith({ streams: address })
      const waiting = await fill(jobsOf(producer), 20_000, { delayMs: 3_000 })
      await producer.close()
      await using worker = appWith({ streams: address })
      await drain(worker, waiting)
    })
}
