/**
 * Tests real servers with `--tls on` and all kinds of client: users, services, etcd clients, and clients that must be
 * rejected.
 *
 * `--short` is the quick run for every change, with fewer clients and less time. Parts: lines, etcd, refusals,
 * revocation, restored, logins, renewal, failover, change, expired. Name some to run only those. The first six share
 * one cluster, which `lines` sets up in any case. With `--consensus bft` there is also the part members.
 */
import { parseArgs } from 'node:util'
import { isBft, main } from './harness/index.ts'
import type { Report } from './harness/index.ts'
import { change } from './trust/change.ts'
import { etcdClients } from './trust/etcd-clients.ts'
import { expired } from './trust/expired.ts'
import { failover } from './trust/failover.ts'
import { lines } from './trust/lines.ts'
import type { SharedSetup } from './trust/lines.ts'
import { logins } from './trust/logins.ts'
import { members } from './trust/members.ts'
import { refusals } from './trust/refusals.ts'
import { renewal } from './trust/renewal.ts'
import { restored } from './trust/restored.ts'
import { revocation } from './trust/revocation.ts'

type SharedClusterPart = (report: Report, setup: SharedSetup) => Promise<void>
type Part = (report: Report, directory: string, isShort: boolean) => Promise<void>

/** Parts that share the cluster which the part `lines` sets up. */
const sharedClusterParts: Readonly<Record<string, SharedClusterPart>> = {
  etcd: etcdClients,
  refusals,
  revocation,
  restored,
  logins: async (report, { closed: { cluster, directory } }) => {
    const { address, dataDir } = cluster.at('n1')
    await report.check('companies, devices and pages log in', () =>
      logins(address, dataDir, directory, isBft() ? cluster : undefined),
    )
  },
}
/** Parts that start their own clusters. */
const standaloneParts: Readonly<Record<string, Part>> = {
  renewal,
  failover,
  change,
  expired,
  ...(isBft() && { members }),
}

await main('trust', async ({ report, directory, only }) => {
  const { values, positionals: asked } = parseArgs({
    args: [...only],
    allowPositionals: true,
    options: { short: { type: 'boolean', default: false } },
  })
  const isAsked = (name: string): boolean => asked.length === 0 || asked.includes(name)
  if (['lines', ...Object.keys(sharedClusterParts)].some(isAsked)) {
    const setup = await lines(report, directory)
    try {
      for (const [name, run] of Object.entries(sharedClusterParts)) if (isAsked(name)) await run(report, setup)
    } finally {
      await setup.closed.cluster.close()
    }
  }
  for (const [name, run] of Object.entries(standaloneParts))
    if (isAsked(name)) await run(report, directory, values.short)
})
