/** Apps at a Consul agent with low limits, and with a certificate and a token that are renewed. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { silentLogger } from '../../../../base/index.ts'
import { createApp } from '../../../../src/platform/service/index.ts'
import { until } from '../../harness/index.ts'
import type { PartContext } from '../part.ts'
import { makeCertificate } from './checks.ts'

const connectionsMax = 20
const rights = 'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }'

export async function checkLimits({ report, directory }: PartContext, servers) {
  const [host, otherHost] = servers.hosts.split(',')
  const tokenFile = join(directory, 'token')
  const discovery = servers.address.replace(`,${otherHost}`, '').replace(/token=.*/, `token-file=${tokenFile}`)
  const warnings = []
  const logger = { ...silentLogger, warn: ({ reason }) => void warnings.push(reason), child: () => logger }
  const open = () => createApp({ discovery, namespace: 'limits', logger, timeoutMs: 60_000 })
  const register = (Name: string, Port: number) =>
    servers.put('agent/service/register', { Name, Port, Tags: ['nitrostate-limits'] })
  const finds = (app, name: string, port: number) =>
    until(`${name} is found`, async () => (await app.instances(name)).instances[0]?.address === `127.0.0.1:${port}`)
  const restart = async (limits: object) => {
    await servers.kill()
    await servers.start(limits)
  }
  const names = Array.from({ length: 2 * connectionsMax }, (_, at) => `service${at}`)
  writeFileSync(tokenFile, await servers.tokenFor(''))

  await report.check('a renewed token, certificate and authority are read', async () => {
    await using app = open()
    await register('renewed', 1)
    assert.deepEqual(await app.services(), [])
    writeFileSync(tokenFile, await servers.tokenFor(rights))
    await finds(app, 'renewed', 1)
    await makeCertificate(directory)
    await restart({ http_max_conns_per_client: connectionsMax })
    await register('later', 2)
    await finds(app, 'later', 2)
  })
  await report.check('an app follows more services than the agent takes connections', async () => {
    await using app = open()
    for (const port of [1, 2]) {
      for (const name of names) await register(name, port)
      await Promise.all(names.map((name) => finds(app, name, port)))
    }
    for (const name of names) assert.equal((await app.instances(name)).state, 'live')
  })
  await report.check("the agent's limit is named when other programs hold all connections", async () => {
    const sockets = names.map(() => connect(Number(host.split(':')[1]), '127.0.0.1').resume())
    try {
      await Promise.race(sockets.map((socket) => once(socket, 'close').catch(() => undefined)))
      await using app = open()
      await assert.rejects(app.services(), { code: 'Unavailable', message: /http_max_conns_per_client/ })
    } finally {
      for (const socket of sockets) socket.destroy()
    }
  })
  await report.check("the agent's rate limit is named, and services are found within it", async () => {
    await restart({ rpc_rate: 10, rpc_max_burst: 10 })
    await using app = open()
    await until('all are listed', async () => (await app.services()).length >= names.length)
    await Promise.all(names.slice(0, 25).map((name) => finds(app, name, 2)))
    assert.match(warnings.join(), /limits\.rpc_rate/)
  })
}
