/** Replicas found exactly one cluster. */
import { nodeFiles, readIdentity } from '../../../src/disk/index.ts'
import { expect } from '../harness/index.ts'
import { checkRepeatedly } from '../harness/wait.ts'
import type { Case } from './fleet.ts'
import type { Replica } from './replica.ts'
import { expectMarker, writeMarker } from './requests.ts'

/** Three times as long as replicas wait before they found a cluster. */
const foundingMs = 15_000

/** Fails if one of these replicas ends, or founds or joins a cluster, within `ms`. */
export async function expectNoCluster(replicas: readonly Replica[], ms = foundingMs): Promise<void> {
  await checkRepeatedly(ms, async () => {
    for (const replica of replicas) {
      expect(replica.process.running, () => `a replica has ended: ${replica.tail()}`)
      const identity = await readIdentity(nodeFiles, replica.dataDir)
      expect(identity?.clusterId === undefined, () => `a replica has a cluster: ${replica.tail()}`)
    }
  })
}

export const founding: Case = async (report, fleet, isShort) => {
  const rounds = isShort ? 2 : 20
  await report.check(
    `seven replicas with differing DNS answers form one cluster with three voters, ${rounds} times`,
    async () => {
      for (let round = 0; round < rounds; round++) {
        const replicas = fleet.add(7)
        // Each sees three to five replicas of a ring. Three may found, so without pooled answers there could be two clusters.
        for (const [at, replica] of replicas.entries()) {
          fleet.publish([...replicas, ...replicas].slice(at, at + 3 + ((at * round) % 3)), replica)
          replica.start()
        }
        const { members } = await fleet.settled()
        expect(members.length === 7, `round ${round + 1} has ${members.length} members`)
        await fleet.destroy(replicas)
      }
    },
  )
}

export const frozen: Case = async (report, fleet) => {
  await fleet.grow(3)
  const old = fleet.replicas
  await writeMarker(old[0])
  for (const replica of old) replica.process.pause()
  const empty = fleet.add(3).map((replica) => replica.start())
  await report.check('an empty replica says whom it waits for', () =>
    empty[0].waitsFor(new RegExp(old.map(({ address }) => address).join('|'))),
  )
  await report.check('three empty replicas found nothing beside frozen members', () => expectNoCluster(empty, 35_000))
  await report.check('they join once the members run again', async () => {
    for (const replica of old) replica.process.resume()
    await fleet.settled()
    await expectMarker(fleet)
  })
}
