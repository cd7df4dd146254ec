/** A cluster of the last release without discovery is upgraded, and then gets `discover` in place of `peers`. */
import { join } from 'node:path'
import { findReleases } from '../../../bench/budgets/release.ts'
import { installed } from '../../compat/builds.ts'
import { expect, root } from '../harness/index.ts'
import type { Case, Fleet } from './fleet.ts'
import type { Replica } from './replica.ts'
import { underLoad } from './requests.ts'

export const adoption: Case = async (report, fleet) => {
  const release = findReleases(root).find(({ version }) => version === '0.2.0')
  if (release === undefined) return report.note('left out: NITROSTATE_RELEASES names no folder with release 0.2.0')
  const { path } = await installed(join(fleet.directory, 'release'), release.archive, [])
  const old = fleet.add(3)
  const peers = Object.fromEntries(old.map(({ address }, at) => [`n${at + 1}`, address]))
  for (const [at, replica] of old.entries()) {
    replica.build = path
    replica.options = { name: `n${at + 1}`, peers, tls: 'on', foundingSecret: 'founding'.repeat(4) }
    replica.start()
  }
  const before = await fleet.settled()
  const options = { ...fleet.options, bootstrapExpect: undefined }

  await report.check('a cluster of 0.2.0 adopts discover under load, and then replaces a member by itself', () =>
    underLoad(fleet, async () => {
      await restartEach(fleet, (replica) => (replica.build = root))
      await restartEach(fleet, (replica) => (replica.options = options))
      const { clusterId, members, leader } = await fleet.settled()
      const names = members.map(({ name }) => name).join(', ')
      expect(clusterId === before.clusterId && names === 'n1, n2, n3', `the cluster ${clusterId} has ${names}`)
      await fleet.grow(1, options)
      await fleet.retire([leader])
      await fleet.settled()
    }),
  )
}

async function restartEach({ replicas }: Fleet, change: (replica: Replica) => void): Promise<void> {
  for (const replica of replicas) {
    await replica.stop()
    change(replica)
    await replica.start().ready()
  }
}
