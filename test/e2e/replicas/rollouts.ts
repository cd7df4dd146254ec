/** Scales and replaces replicas as a Deployment does, which waits for nothing but readiness and the end of a process. */
import { verifyDraw } from '../../../src/draws/index.ts'
import { connect } from '../../../src/index.ts'
import { expect } from '../harness/index.ts'
import type { Case } from './fleet.ts'
import { hasMarker, identityFor, underLoad, writeMarker } from './requests.ts'

export const rollouts: Case = async (report, fleet, isShort) => {
  const rounds = isShort ? 2 : 10
  await fleet.grow(3)
  await writeMarker(fleet.replicas[0])
  const key = await fleet.replicas[0].asOwner(({ draws }) => draws.key({ timeoutMs: 60_000 }))
  const identity = await identityFor(fleet, 'absent')

  await report.check(`scaling from three to seven and back, and ${rounds} rollouts, fail no request`, () =>
    underLoad(fleet, async () => {
      await fleet.grow(4)
      const { leader, followers, learners } = await fleet.settled()
      // The hardest choice: all voters leave at once, and so does one of their possible successors.
      await fleet.retire([leader, ...followers, learners[0]])
      for (let round = 0; round < rounds; round++) {
        for (const old of fleet.replicas) {
          await fleet.grow(1)
          await fleet.retire([old])
        }
      }
      await fleet.settled()
    }),
  )
  await report.check('the first key of draws signs a new draw', async () => {
    const draw = await fleet.replicas[0].asOwner(({ draws }) => draws.draw('last', { timeoutMs: 30_000 }))
    expect(verifyDraw(key, 'last', draw), 'the draw has another key')
  })
  await report.check('an identity that was not used meanwhile still finds the cluster', async () => {
    const client = await connect({ identity })
    try {
      expect(await hasMarker(client), 'the data is missing')
    } finally {
      await client.close()
    }
  })
}
