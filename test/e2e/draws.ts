/**
 * Tests draws (the random beacon) on three and five real servers, and verifies them in Node and in a browser. Needs
 * Debian's `chromium`, and NITROSTATE_TEST_DATA for the beacons of drand.
 *
 * Parts: three, beacons, cheat, five, closed. Name some to run only those.
 */
import { join } from 'node:path'
import { cheat, closed, five } from './draws/special-clusters.ts'
import { three } from './draws/three.ts'
import { beacons } from './draws/verifying.ts'
import { chosenParts, main } from './harness/index.ts'

const { chosen } = chosenParts('draws', { three, beacons, cheat, five, closed })

await main('draws', async (context) => {
  for (const [name, part] of chosen) await part({ ...context, directory: join(context.directory, name) })
})
