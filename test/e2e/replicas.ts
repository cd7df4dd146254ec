/**
 * Tests identical replicas that form and heal their own cluster: `npm run e2e -- replicas [CASE...] [--short]`.
 * Each replica is a process on an address of its own in 127.0.0.0/8, which takes Linux, and looks names up in files.
 *
 * These cases run once with `openNode` and once with `nitrostate server`:
 *
 *   founding   seven replicas with differing DNS answers form one cluster, 20 times
 *   rollouts   scaling from three to seven and back, and ten rollouts onto empty directories
 *   wait       two voters lose their disks, and the cluster is recovered from the survivor
 *   reset      two voters lose their disks, and the cluster starts again empty
 *   healing    replicas are killed, wiped, damaged and removed
 *   frozen     empty replicas found nothing beside members that do not answer
 *   adoption   a cluster with `peers` adopts `discover`
 *   addresses  all replicas restart on new addresses
 *   mistakes   a wrong secret, an unknown name, two clusters behind one name, options that exclude each other
 *
 * These need `openNode`:
 *
 *   workers    workers of `node:cluster` compete for a lock
 *   thread     the leader's application blocks its event loop
 *
 * `--short` runs two foundings and two rollouts.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { chosenParts, main } from './harness/index.ts'
import { adoption } from './replicas/adoption.ts'
import { thread, workers } from './replicas/embedding.ts'
import { type Case, Fleet } from './replicas/fleet.ts'
import { founding, frozen } from './replicas/founding.ts'
import { addresses, healing } from './replicas/healing.ts'
import { mistakes } from './replicas/mistakes.ts'
import { reset, wait } from './replicas/quorum-loss.ts'
import { type Kind, resolverUrl } from './replicas/replica.ts'
import { rollouts } from './replicas/rollouts.ts'

/** The stages run in turn, each with `lanes` cases side by side. The longest cases of a stage come first. */
const stages = [
  // These have deadlines that an overloaded machine would miss.
  { lanes: 2, cases: { rollouts, healing, adoption } },
  { lanes: 1, cases: { thread } },
  { lanes: 4, cases: { founding, wait, reset, frozen, mistakes, addresses, workers } },
]
const { chosen, isShort } = chosenParts<Case>('replicas', Object.assign({}, ...stages.map(({ cases }) => cases)))

await main('replicas', async ({ report, directory }) => {
  process.env['E2E_DNS'] = join(directory, 'dns')
  mkdirSync(process.env['E2E_DNS'])
  await import(resolverUrl)
  // Hundreds of processes load the same code.
  process.env['NODE_COMPILE_CACHE'] = join(directory, 'compile-cache')

  const runCase = (name: string, run: Case, kind: Kind): Promise<void> =>
    report.group(`${name}, ${kind}`, async (group) => {
      const fleet = await Fleet.make(join(directory, `${name}-${kind}`), kind)
      try {
        await run(group, fleet, isShort)
        await group.check('no log holds the join secret', () => fleet.expectSecretHidden())
      } finally {
        await fleet.clear()
      }
    })

  for (const { lanes, cases } of stages) {
    const queue = chosen
      .filter(([name]) => name in cases)
      .flatMap(([name, run]) => {
        const kinds: Kind[] = run === workers || run === thread ? ['openNode'] : ['openNode', 'server']
        return kinds.map((kind) => () => runCase(name, run, kind))
      })
      .values()
    const runLane = async (): Promise<void> => {
      for (const next of queue) await next()
    }
    await Promise.all(Array.from({ length: lanes }, runLane))
  }
})
