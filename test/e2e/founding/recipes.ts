/** Makes a first deploy of the example service with the variables of each recipe in the manual that uses DNS. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ScenarioContext, TestProcess, expect, root, until } from '../harness/index.ts'
import type { Network } from '../partitions/network.ts'
import { resolverUrl } from '../replicas/replica.ts'

type Variables = Readonly<Record<string, string>>

const titles = ['Kubernetes Deployment', 'Amazon ECS', 'Fly.io', 'Docker Compose']
const sections = readFileSync(join(root, 'docs/deploy/replicas.md'), 'utf8').split(/^## /m)
const assignment = /\b(DISCOVER|BOOTSTRAP_EXPECT|FOUND_UNTIL|PEER_LISTEN)(?:, value: |: | = |=)['"]?([^\s'"]*)/g

function variablesOf(title: string): Variables {
  const section = sections.find((one) => one.startsWith(title)) ?? ''
  return Object.fromEntries([...section.matchAll(assignment)].map(([, name, value]) => [name, value]))
}

export async function recipes({ report, directory }: ScenarioContext, network: Network): Promise<void> {
  for (const title of titles) {
    const hosts = await network.addHosts(3)
    await report.check(`${title}: the replicas ask for a time, and found one cluster with it`, () =>
      deployFirst(variablesOf(title), network, hosts, directory),
    )
  }
}

async function deployFirst(recipe: Variables, network: Network, hosts: readonly string[], directory: string) {
  const [, name] = recipe['DISCOVER'].split(':')
  writeFileSync(join(process.env['E2E_DNS'] ?? '', name), hosts.join('\n'))
  const start = (host: string, variables: Variables): TestProcess => {
    const [command, ...words] = network.wrapper(host)
    const program = ['--import', 'tsx', '--import', resolverUrl, join(root, 'examples/replicated-service.ts')]
    const common = { HOST: '0.0.0.0', DATA_DIR: join(directory, host), JOIN_SECRET: name.padEnd(40, '-') }
    return new TestProcess(command, [...words, process.execPath, ...program], {
      environment: { ...process.env, ...common, ...variables },
    })
  }
  let replicas = hosts.map((host) => start(host, recipe))
  const why = (): string => replicas.map((replica) => replica.tail(3)).join('\n')
  try {
    const time = await until('a time is suggested', () => /FOUND_UNTIL=([\w:-]+)/.exec(replicas[0].out)?.[1], { why })
    await Promise.all(replicas.map((replica) => replica.kill()))
    replicas = hosts.map((host) => start(host, { ...recipe, FOUND_UNTIL: time }))
    for (const [at, host] of hosts.entries()) {
      await until(`${host} is ready`, async () => (await fetch(`http://${host}:3000/readyz`)).ok, { why })
      const answer = await (await fetch(`http://${host}:3000/tickets`, { method: 'POST' })).text()
      expect(answer === `{"ticket":${at + 1}}`, `${host} has answered ${answer}`)
    }
  } finally {
    await Promise.all(replicas.map((replica) => replica.kill()))
  }
}
