/** Discovery through a Consul server and a client agent, with TLS and ACLs. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts, until } from '../../harness/index.ts'
import { background, run } from '../../kubernetes/programs.ts'
import type { Part } from '../part.ts'
import {
  checkConformance,
  checkUnderLoad,
  discoveryAt,
  instancesAt,
  makeCertificate,
  withOtherServer,
} from './checks.ts'
import { checkLimits } from './consul-limits.ts'

async function startConsul(directory: string) {
  const { cert, key, parameters } = await makeCertificate(directory)
  const master = randomUUID()
  const agents = []
  for (const name of ['client', 'server']) {
    const [http, https, serf_lan, server] = await freePorts(4)
    agents.push({ name, ports: { http, https, serf_lan, server, serf_wan: -1, dns: -1 }, data: join(directory, name) })
  }
  const launch = ({ name, ports, data }, limits: object) => {
    const config = {
      node_name: name,
      data_dir: data,
      bind_addr: '127.0.0.1',
      client_addr: '127.0.0.1',
      ports,
      disable_update_check: true,
      ca_file: cert,
      cert_file: cert,
      key_file: key,
      verify_incoming_https: true,
      acl: { enabled: true, default_policy: 'deny', tokens: { master, agent: master } },
      ...(name === 'server'
        ? { server: true, bootstrap: true, performance: { raft_multiplier: 1 } }
        : { retry_join: [`127.0.0.1:${agents[1].ports.serf_lan}`], retry_interval: '1s', limits }),
    }
    writeFileSync(`${data}.json`, JSON.stringify(config))
    return background('consul', ['agent', `-config-file=${data}.json`], `${data}.log`)
  }
  const put = async (path: string, body: object, agent = agents[0]) => {
    const request = { method: 'PUT', headers: { 'x-consul-token': master }, body: JSON.stringify(body) }
    const response = await fetch(`http://127.0.0.1:${agent.ports.http}/v1/${path}`, request)
    const text = await response.text()
    assert.ok(response.ok, text)
    return text === '' ? undefined : JSON.parse(text)
  }
  const hosts = agents.map(({ ports }) => `127.0.0.1:${ports.https}`).join()
  const addressWith = (token: string) => `consul://${hosts}?${parameters}&token=${token}`
  const servers = {
    address: addressWith(master),
    addressWith,
    hosts,
    put,
    tokenFor: async (Rules: string) => {
      const { ID } = await put('acl/policy', { Name: randomUUID(), Rules })
      return (await put('acl/token', { Policies: [{ ID }] })).SecretID
    },
    killFirst: () => agents[0].process.kill(),
    kill: async () => void (await Promise.all(agents.map(({ process }) => process.kill()))),
    /** `limits` are those of the client agent. */
    async start(limits = {}) {
      // A client agent of Consul 1.7 sometimes panics as it starts, so each look launches those that don't run.
      const isReady = () => {
        for (const agent of agents) if (agent.process?.isRunning() !== true) agent.process = launch(agent, limits)
        return Promise.all(agents.map((agent) => put('kv/ready', {}, agent)))
      }
      await until('Consul has a leader', isReady, { why: () => agents.map(({ process }) => process.tail()).join('\n') })
    },
    wipe: () => agents.forEach(({ data }) => rmSync(data, { recursive: true })),
    signal: (name) => agents.forEach(({ process }) => process.signal(name)),
  }
  await servers.start()
  return servers
}

const leastRights = `service "greeter" { policy = "write" } node_prefix "" { policy = "read" }`

export const consul: Part = {
  programs: ['consul', 'openssl'],
  source: 'conda-forge has consul.',
  async run(context) {
    const { report, directory, examples } = context
    report.note((await run('consul', 'version')).stdout.split('\n')[0])
    const servers = await startConsul(directory)
    const apps = examples({ NITROSTATE_APP_NAMESPACE: 'rights' })
    const refusal = (address: string) => apps.refusal('greeter', { NITROSTATE_APP_DISCOVERY: address })
    try {
      await report.check('the rights that the manual names are enough', async () => {
        const address = servers.addressWith(await servers.tokenFor(leastRights))
        const greeter = await apps.start('greeter', { NITROSTATE_APP_DISCOVERY: address })
        await (await apps.load(['calls'], { NITROSTATE_APP_DISCOVERY: address })).app.kill()
        await greeter.stop()
      })
      await report.check('a wrong token and a token without rights are refused, and not shown', async () => {
        const [wrong, weak] = [randomUUID(), await servers.tokenFor('node_prefix "" { policy = "read" }')]
        const told = (await refusal(servers.addressWith(wrong))) + (await refusal(servers.addressWith(weak)))
        assert.match(told, /does not know the token: correct token.*a token with service:write/s)
        assert.ok(!told.includes(wrong) && !told.includes(weak))
      })
      await report.check('an unknown authority, missing TLS and another kind of server are explained', async () => {
        assert.match(await refusal(`consul://${servers.hosts}?tls=true`), /TLS with Consul .* check tls, ca/)
        assert.match(
          await refusal(`consul://${servers.hosts}`),
          /Error: .*the port and tls in NITROSTATE_APP_DISCOVERY/,
        )
        await withOtherServer(async (host) => assert.match(await refusal(`consul://${host}`), /not answer as Consul/))
      })
      await report.check('a service of another tool is found if it has our tag and is not in maintenance', async () => {
        const addresses = async () =>
          (await instancesAt(servers.address, 'legacy')).map(({ address }) => address).join()
        await servers.put('agent/service/register', { ID: 'a', Name: 'legacy', Port: 1 })
        await servers.put('agent/service/register', { ID: 'b', Name: 'legacy', Port: 2, Tags: ['nitrostate-default'] })
        await until('it is found', async () => (await addresses()) === '127.0.0.1:2')
        await servers.put('agent/service/maintenance/b?enable=true', {})
        await until('it is left out', async () => (await addresses()) === '')
      })
      const fixture = { discovery: await discoveryAt(servers.address), stop: servers.kill, start: servers.start }
      await checkConformance(report, () => fixture, {})
      await checkUnderLoad(context, servers)
      await checkLimits(context, servers)
    } finally {
      await servers.kill()
    }
  },
}
