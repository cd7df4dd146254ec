/**
 * Tests draws (the random beacon) on three and five real servers, and verifies them in Node and in a browser. Needs
 * Debian's `chromium`, and NITROSTATE_TEST_DATA for the beacons of drand.
 *
 * Parts: three, beacons, cheat, five, closed. Name some to run only those. With `--consensus bft`, `cheat` has a member
 * that forges draws too, and `seven` takes the place of `five`.
 */
import { join } from 'node:path'
import { forged, seven } from './draws/byzantine.ts'
import { cheat, closed, five } from './draws/special-clusters.ts'
import { three } from './draws/three.ts'
import { beacons } from './draws/verifying.ts'
import { chosenParts, isBft, main } from './harness/index.ts'

const special = isBft() ? { cheat: forged, seven } : { cheat, five }
const { chosen } = chosenParts('draws', { three, beacons, ...special, closed })

await main('draws', async (context) => {
  for (const [name, part] of chosen) await part({ ...context, directory: join(context.directory, name) })
})
