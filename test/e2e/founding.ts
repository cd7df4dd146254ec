/**
 * Replicas whose settings never change after the first deploy, on a real network: `npm run e2e -- founding [CASE...]`.
 * Each replica has a network namespace of its own. Needs Linux with ip, nft, unshare and nsenter, and root or user namespaces.
 *
 * These cases run once with `openNode` and once with `nitrostate server`:
 *
 *   partition  a deploy while a partition hides the running replicas, from DNS too
 *   archive    the same with an automatic restore, whose archive both sides can reach
 *   vanished   all disks are lost twice: first the archive is there, and then it is empty
 *
 * The case `recipes` makes a first deploy by each recipe of the manual that uses DNS.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { archive, partition, vanished } from './founding/cases.ts'
import type { Case } from './founding/cases.ts'
import { recipes } from './founding/recipes.ts'
import { type ScenarioContext, chosenParts, main } from './harness/index.ts'
import { Network, isInOwnNamespace, runInOwnNamespace, whyUnsupported } from './partitions/network.ts'
import { Fleet } from './replicas/fleet.ts'
import { resolverUrl } from './replicas/replica.ts'

type Part = (context: ScenarioContext, network: Network) => Promise<void>

const hostsPerFleet = 9
const { chosen } = chosenParts<Part>('founding', {
  partition: withFleets('partition', partition),
  archive: withFleets('archive', archive),
  vanished: withFleets('vanished', vanished),
  recipes,
})

if (!isInOwnNamespace()) {
  const reason = whyUnsupported()
  if (reason !== undefined) process.stdout.write(`left out: ${reason}\n`)
  process.exit(reason === undefined ? await runInOwnNamespace(fileURLToPath(import.meta.url)) : 0)
}

await main('founding', async (context) => {
  const { directory } = context
  process.env['E2E_DNS'] = join(directory, 'dns')
  mkdirSync(process.env['E2E_DNS'])
  await import(resolverUrl)
  process.env['NODE_COMPILE_CACHE'] = join(directory, 'compile-cache')
  const network = await Network.make([])

  for (const [, run] of chosen) await run(context, network)
})

/** Runs a case with both kinds of replicas, side by side. */
function withFleets(name: string, run: Case): Part {
  return async ({ report, directory }, network) => {
    const runs = []
    for (const kind of ['openNode', 'server'] as const) {
      const hosts = await network.addHosts(hostsPerFleet)
      const fleet = await Fleet.make(join(directory, `${name}-${kind}`), kind, { network, hosts })
      const running = report.group(`${name}, ${kind}`, async (group) => {
        try {
          await run(group, fleet, network)
        } finally {
          await fleet.clear()
        }
      })
      runs.push(running)
    }
    await Promise.all(runs)
  }
}
