/** Renders the Compose file with `docker-compose config`, and runs its services as processes from the image folder. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ctl } from '../etcd/ctl.ts'
import { freePorts, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { entrypoint } from './image.ts'
import type { Image } from './image.ts'
import { asOwner, networkOf } from './pods.ts'
import { RunningProcess, deployFile, hasProgram, output } from './processes.ts'

/** Volumes become folders, and the published port of each service becomes a free port of 127.0.0.1. */
async function containersOf(image: Image, services) {
  const names = Object.keys(services)
  const free = await freePorts(names.length)
  const network = networkOf(image.volume('compose/names'))
  return names.map((name, at) => {
    const { command, environment, healthcheck, ports, volumes } = services[name]
    assert.equal(ports[0].host_ip, '127.0.0.1')
    assert.equal(environment.NITROSTATE_LISTEN, `0.0.0.0:${ports[0].target}`)
    writeFileSync(join(image.volume('compose/names'), name), '')
    const address = `127.0.0.1:${free[at]}`
    const placed = (text: string) =>
      text
        .replace(volumes[0].target, image.volume(`compose/${volumes[0].source}`))
        .replaceAll(/([\w.]+):(\d+)/g, (_, host, port) => {
          assert.equal(Number(port), ports[0].target)
          return host === '0.0.0.0' ? address : `${host}:${free[names.indexOf(host)]}`
        })
    const env = Object.fromEntries(Object.entries<string>(environment).map(([key, value]) => [key, placed(value)]))
    const launch = (words: string[]) => image.launch(words.map(placed), { ...env, ...network })
    return {
      address,
      start: () =>
        new RunningProcess(launch([...entrypoint, ...command]), join(image.directory, `compose/${name}.log`)),
      owner: (line: string) => output(launch(`nitrostate ${line} ${asOwner}`.split(' '))),
      checkHealth: () => output(launch(healthcheck.test.slice(1))),
    }
  })
}

export async function compose(report: Report, image: Image): Promise<void> {
  report.section('Compose: the rendered services as processes')
  if (!hasProgram('docker-compose')) return report.note('left out: PATH lacks docker-compose, which conda-forge has')
  const cwd = image.volume('compose/host')
  copyFileSync(deployFile('compose/compose.yaml'), join(cwd, 'compose.yaml'))
  // Rendering needs no engine, and must not find this machine's.
  const env = { PATH: process.env['PATH'], HOME: cwd, DOCKER_HOST: `unix://${cwd}/none` }
  const render = () => output({ words: ['docker-compose', 'config', '--format=json'], cwd, env })
  await report.check('it asks for a join secret', () => assert.rejects(render(), /random characters into JOIN_SECRET/))
  writeFileSync(join(cwd, '.env'), `JOIN_SECRET=${randomBytes(32).toString('hex')}\n`)
  const containers = await containersOf(image, JSON.parse(await render()).services)
  const [first] = containers
  let running: RunningProcess[] = []
  const up = async () => {
    running = containers.map((one) => one.start())
    for (const [at, one] of containers.entries())
      await until('it is healthy', one.checkHealth, { everyMs: 2_000, why: () => running[at].log })
  }

  await report.check('three voters form a cluster, and pass their health checks', async () => {
    await up()
    assert.equal((await first.owner('member list')).match(/ voter /g).length, 3)
  })
  await report.check("nitrostate and etcdctl work on the host, where the members' names do not resolve", async () => {
    const addresses = containers.map(({ address }) => address)
    const host = { ...networkOf(cwd), HOME: cwd, NITROSTATE_ENDPOINTS: addresses.join() }
    const invite = await first.owner('invite --user admin --role root -o value')
    await image.ok(`login ${invite} --endpoints ${addresses.join()} --etcd ${cwd}/certs`, host)
    const files = [`--cacert=${cwd}/certs/ca.crt`, `--cert=${cwd}/certs/admin.crt`, `--key=${cwd}/certs/admin.key`]
    for (const address of addresses) {
      await image.ok(`put last ${address}`, { ...host, NITROSTATE_ENDPOINTS: address })
      assert.equal(await new Ctl([`https://${address}`], files).ok('get last --print-value-only'), address)
    }
  })
  await report.check('the data outlives the containers', async () => {
    await first.owner('put mode blue')
    for (const { code } of await Promise.all(running.map((one) => one.stop()))) assert.equal(code, 0)
    await up()
    assert.equal(await first.owner('get mode'), 'blue')
  })
  await report.check('a member without a majority fails its health check', async () => {
    await Promise.all(running.slice(1).map((one) => one.stop('SIGKILL')))
    await assert.rejects(first.checkHealth(), /ended with 5/)
  })
  await Promise.all(running.map((one) => one.stop('SIGKILL')))
}
