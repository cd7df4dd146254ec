/**
 * Tests membership changes on real servers: joining under load, removing the leader, and rejecting a founder that
 * returns with an empty disk. With BFT, the operator signs each change. Also tests a rolling restart, and a leader whose
 * disk hangs.
 *
 * Parts: grow, wiped, intent, signed, rolling, stalled. Name some to run only those.
 */
import { join } from 'node:path'
import { main } from './harness/index.ts'
import type { ScenarioContext } from './harness/index.ts'
import { growUnderLoad } from './membership/grow.ts'
import { crashedFounder } from './membership/intent.ts'
import { rollingRestart } from './membership/rolling.ts'
import { signedChanges } from './membership/signed.ts'
import { stalledLeader } from './membership/stalled.ts'
import { wipedFounder } from './membership/wiped.ts'

const parts: Readonly<Record<string, (context: ScenarioContext) => Promise<void>>> = {
  grow: growUnderLoad,
  wiped: wipedFounder,
  intent: crashedFounder,
  signed: signedChanges,
  rolling: rollingRestart,
  stalled: stalledLeader,
}

await main('membership', async (context) => {
  for (const [name, part] of Object.entries(parts)) {
    if (context.only.length > 0 && !context.only.includes(name)) continue
    await part({ ...context, directory: join(context.directory, name) })
  }
})
