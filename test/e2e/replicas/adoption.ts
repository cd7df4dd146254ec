/** A cluster without discovery gets `discover` in place of `peers`. */
import { expect } from '../harness/index.ts'
import type { Case, Fleet } from './fleet.ts'
import type { Replica } from './replica.ts'
import { underLoad } from './requests.ts'

export const adoption: Case = async (report, fleet) => {
  const old = fleet.add(3)
  const peers = Object.fromEntries(old.map(({ address }, at) => [`n${at + 1}`, address]))
  for (const [at, replica] of old.entries()) {
    replica.options = { name: `n${at + 1}`, peers, tls: 'on', foundingSecret: 'founding'.repeat(4) }
    replica.start()
  }
  const before = await fleet.settled()
  const options = { ...fleet.options, bootstrapExpect: undefined, foundUntil: undefined }

  await report.check('a cluster with peers adopts discover under load, and then replaces a member by itself', () =>
    underLoad(fleet, async () => {
      await restartEach(fleet, options)
      const { clusterId, members, leader } = await fleet.settled()
      const names = members.map(({ name }) => name).join(', ')
      expect(clusterId === before.clusterId && names === 'n1, n2, n3', `the cluster ${clusterId} has ${names}`)
      await fleet.grow(1, options)
      await fleet.retire([leader])
      await fleet.settled()
    }),
  )
}

async function restartEach({ replicas }: Fleet, options: Replica['options']): Promise<void> {
  for (const replica of replicas) {
    await replica.stop()
    replica.options = options
    await replica.start().ready()
  }
}
