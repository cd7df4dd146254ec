/** The checks that the parts for service registries share. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { silentLogger, systemClock, systemRandom, systemScheduler } from '../../../../base/index.ts'
import { Adapters } from '../../../../src/platform/service/adapters/adapters.ts'
import { chooseAdapter } from '../../../../src/platform/service/adapters/choice.ts'
import { testDiscovery } from '../../../../src/platform/service/conformance/index.ts'
import { ttlMs } from '../../../../src/platform/service/discovery/registry/lease-keeper.ts'
import { discoveryKind } from '../../../../src/platform/service/discovery/schemes.ts'
import { systemHost } from '../../../../src/platform/service/host.ts'
import { createApp } from '../../../../src/platform/service/index.ts'
import { sleep, until } from '../../harness/index.ts'
import type { Report } from '../../harness/index.ts'
import { run } from '../../kubernetes/programs.ts'
import type { ExampleLoad } from '../examples.ts'
import type { PartContext } from '../part.ts'

/** A registry of several processes. */
export interface Servers {
  /** Its address, with all hosts. */
  readonly address: string
  /** Kills the process that the address names first. */
  killFirst(): Promise<void>
  kill(): Promise<void>
  /** Starts the processes that don't run. */
  start(): Promise<void>
  /** Deletes the data of the killed processes. */
  wipe(): void
  signal(name: NodeJS.Signals): void
}

/** Makes a certificate for 127.0.0.1 that serves as authority, server and client. It has no common name. */
export async function makeCertificate(directory: string) {
  const [cert, key] = [join(directory, 'cert.pem'), join(directory, 'key.pem')]
  const wishes = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /O=test'.split(' ')
  await run('openssl', ...wishes, '-addext', 'subjectAltName=IP:127.0.0.1', '-out', cert, '-keyout', key)
  return { cert, key, parameters: `ca=${cert}&cert=${cert}&key=${key}` }
}

export function discoveryAt(address: string) {
  const ports = { clock: systemClock, scheduler: systemScheduler, random: systemRandom, logger: silentLogger }
  const adapters = new Adapters({ ...ports, environment: {}, readFile: systemHost.readFile })
  return adapters.get(chooseAdapter(discoveryKind, address, {}))
}

export async function checkConformance(report: Report, factory, options) {
  const tests = []
  const declare = (name, test) => tests.push(() => report.check(`conformance: ${name}`, test))
  testDiscovery(declare, factory, { ...options, outages: true })
  for (const test of tests) await test()
}

/** The instances that an app finds which has just started. */
export async function instancesAt(discovery: string, service = 'greeter') {
  const app = createApp({ discovery, logger: silentLogger })
  try {
    return (await app.instances(service)).instances
  } finally {
    await app.close()
  }
}

export async function expectNoFailure(load: ExampleLoad) {
  await load.goesOn()
  const { failures, succeeded } = await load.report()
  assert.deepEqual(failures.slice(0, 3), [])
  return `${succeeded.calls} calls so far`
}

/** Runs a web server that is no registry. */
export async function withOtherServer(use: (host: string) => Promise<void>) {
  const server = createServer((_, response) => response.end('<html>Welcome</html>')).listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    await use(`127.0.0.1:${(server.address() as AddressInfo).port}`)
  } finally {
    server.closeAllConnections()
    server.close()
  }
}

/** Runs the example services without a cluster on a registry in which they register, and disturbs it under load. */
export async function checkUnderLoad({ report, examples, isShort }: PartContext, servers: Servers) {
  const apps = examples({ NITROSTATE_APP_DISCOVERY: servers.address })
  const [listener, first] = await Promise.all([apps.start('listener'), apps.start('greeter')])
  const load = await apps.load(['calls', 'broadcasts'])
  let greeters = 1
  const expectRecovery = async () => {
    await load.reaches(await apps.start('greeter'))
    greeters++
    await until('a new app finds all greeters', async () => (await instancesAt(servers.address)).length === greeters)
    const heard = listener.out.length
    await until('broadcasts are heard', () => listener.out.length > heard)
    return expectNoFailure(load)
  }
  await report.check('a new instance is called, and broadcasts are heard', expectRecovery)
  await report.check('an instance that stops leaves the registry, and no call fails', async () => {
    await first.stop()
    greeters--
    await until('it has left', async () => (await instancesAt(servers.address)).length === greeters)
    return expectNoFailure(load)
  })
  await report.check('when the first host dies, apps move to the next', async () => {
    await servers.killFirst()
    return expectRecovery()
  })
  await servers.kill()
  await report.check('while the registry is away, calls go on', () => expectNoFailure(load))
  await report.check('an app that cannot reach the registry at its start says what to check', async () => {
    assert.match(
      await apps.refusal('greeter', {}),
      /Error: .* does not answer \(.*ECONNREFUSED.*NITROSTATE_APP_DISCOVERY/,
    )
  })
  await report.check('after a restart, all instances are found and no call has failed', async () => {
    await servers.start()
    return expectRecovery()
  })
  await report.check('after a restart without its data, apps register again and no call has failed', async () => {
    await servers.kill()
    servers.wipe()
    await servers.start()
    return expectRecovery()
  })
  if (!isShort) {
    await report.check('after it has hung for longer than leases last, no call has failed', async () => {
      servers.signal('SIGSTOP')
      await sleep(ttlMs + 5_000)
      servers.signal('SIGCONT')
      return expectRecovery()
    })
  }
  await apps.close()
}
