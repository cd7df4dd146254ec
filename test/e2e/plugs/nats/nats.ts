/** Broadcasts and streams on a cluster of three NATS servers, which are killed and frozen under load. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { silentLogger, systemClock, systemRandom, systemScheduler } from '../../../../base/index.ts'
import { parseAdapterAddress } from '../../../../src/platform/service/adapters/address.ts'
import { testBroadcasts, testStreams } from '../../../../src/platform/service/conformance/index.ts'
import { systemHost } from '../../../../src/platform/service/host.ts'
import { createApp } from '../../../../src/platform/service/index.ts'
import { natsBroadcasts } from '../../../../src/platform/service/nats/broadcasts.ts'
import { natsStreams } from '../../../../src/platform/service/nats/streams.ts'
import { until } from '../../harness/index.ts'
import type { Report } from '../../harness/index.ts'
import type { Part, PartContext } from '../part.ts'
import { checkLimits } from './limits.ts'
import { NatsServers, natsVersion } from './servers.ts'
import { checkSetups } from './setups.ts'

const recovery = { timeoutMs: 180_000, everyMs: 250 }
const source = 'Debian 13 has nats-server 2.10; ".ci/full plugs" installs it.'

export const nats: Part = {
  programs: ['nats-server', 'openssl'],
  source,
  async run(context) {
    const { report, directory, examples } = context
    const version = natsVersion()
    const isOld = /^2\.\d\./.test(version)
    report.note(`nats-server ${version}`)
    const servers = await NatsServers.startCluster(join(directory, 'three'))
    try {
      await checkConformance(report, servers, testBroadcasts, natsBroadcasts)
      if (isOld) {
        report.note(`left out: streams, which need a later nats-server. ${source}`)
        await report.check('streams refuse this server', async () => {
          const told = await examples({ NITROSTATE_APP_STREAMS: servers.address }).refusal('biller', {})
          assert.match(told, /streams need 2\.10 or later/)
        })
        return
      }
      await checkConformance(report, servers, testStreams, natsStreams)
    } finally {
      await servers.kill()
    }
    await checkSetups(context)
    await using fresh = await NatsServers.startCluster(join(directory, 'under-load'))
    // Both mostly wait, for servers of their own.
    await Promise.all([checkUnderLoad(context, fresh), checkLimits(context)])
  },
}

/** Each adapter connects to the next server. */
async function checkConformance(report: Report, { hosts }: NatsServers, suite, factory) {
  const ports = { clock: systemClock, scheduler: systemScheduler, random: systemRandom, logger: silentLogger }
  const context = { ...ports, environment: {}, readFile: systemHost.readFile }
  let count = 0
  const adapter = () => factory(parseAdapterAddress(`nats://${hosts[count++ % hosts.length]}`, 'a test'), context)
  const tests = []
  suite(
    (name, run) => tests.push([name, run]),
    () => ({ adapter }),
  )
  for (const [name, run] of tests) await report.check(`conformance: ${name}`, run)
}

async function checkUnderLoad({ report, examples, isShort }: PartContext, servers: NatsServers) {
  const { address } = servers
  const apps = examples({ NITROSTATE_APP_BROADCASTS: address, NITROSTATE_APP_STREAMS: address })
  const [listener, biller] = [await apps.start('listener'), await apps.start('biller'), await apps.start('biller')]
  const load = await apps.load(['broadcasts', 'events'])
  await using app = createApp({ streams: address, logger: silentLogger, timeoutMs: recovery.timeoutMs })
  const expectRecovery = async () => {
    const heard = listener.out.length
    await load.goesOn()
    await until('broadcasts are heard', () => listener.out.length > heard, { ...recovery, why: () => listener.told })
    const { last } = await app.stream('orders').status()
    await until(
      'the billers catch up',
      async () => (await app.stream('orders').status()).groups[0].position > last,
      recovery,
    )
  }
  const jobs = app.stream<number>('jobs')
  const done = new Set<number>()
  let jobCount = 0
  jobs.consume('working', ({ value }) => done.add(value), { from: 'earliest' })
  const small = app.stream('small', { retainBytes: 50_000 })
  const fillSmall = async () => {
    for (let count = 0; count < 30; count++) await small.append(new Uint8Array(5_000))
  }
  const disturb = (name: string, steps: () => Promise<unknown>) =>
    report.check(name, async () => {
      await Promise.all([100, 3_000, 15_000].map((delayMs) => jobs.append(jobCount++, { delayMs })))
      await fillSmall()
      await steps()
      await servers.start()
      await expectRecovery()
    })
  await disturb('broadcasts and events flow, and each stream has three replicas', async () =>
    assert.equal((await servers.api('STREAM.INFO.nitrostate_default_orders')).config.num_replicas, 3),
  )
  for (const [what, stream] of [
    ['events', 'nitrostate_default_orders'],
    ['offsets', 'nitrostate_default'],
  ]) {
    await disturb(`the leader of the ${what} is killed, and work goes on without it`, async () => {
      await servers.kill([await servers.leaderOf(stream)])
      await expectRecovery()
    })
  }
  await disturb('a consumer is killed, and the other takes over', () => biller.kill())
  await disturb('all servers are killed at once, and apps recover by themselves', async () => {
    await servers.leaderOf('nitrostate_default_orders')
    await servers.kill()
    const told = await apps.refusal('biller', {})
    assert.match(told, /can't be reached.*check that NATS runs there, and the address in NITROSTATE_APP_/)
  })
  if (!isShort) {
    await disturb('a server freezes, and apps move to the others', async () => {
      const leader = await servers.leaderOf('nitrostate_default_orders')
      servers.signal(leader, 'SIGSTOP')
      await expectRecovery().finally(() => servers.signal(leader, 'SIGCONT'))
    })
  }
  await report.check('no acknowledged event is lost, and keys keep their order', () => apps.expectEveryEvent(load))
  await report.check('no delayed event is lost, and no repeated request has stored an event twice', async () => {
    await until('all jobs are done', () => done.size === jobCount, recovery)
    const numbers = []
    for await (const { value } of app.stream<{ number: number }>('orders').read({ from: 'earliest' }))
      numbers.push(value.number)
    assert.equal(new Set(numbers).size, numbers.length)
  })
  await report.check('a stream that was trimmed before each failure has kept its newest events', async () => {
    const { first, last, bytes } = await small.status()
    assert.ok(first > last / 2 && bytes >= 50_000, `it has ${bytes} bytes, from ${first} to ${last}`)
  })
  await report.check('no broadcast is heard twice', () => {
    const lines = listener.out.match(/^heard \d+\n/gm)
    assert.equal(new Set(lines).size, lines.length)
  })
  await report.check('a stream that an operator removes comes back, and its group begins anew', async () => {
    assert.equal((await servers.api('STREAM.DELETE.nitrostate_default_jobs')).success, true)
    await jobs.append(-1)
    await until('the new event is handled', () => done.has(-1), recovery)
  })
  await apps.close()
}
