/**
 * The child process of mutation testing, which runs one bundle: `node BUNDLE CLIMATE FROM COUNT [PROPERTY...]`. For
 * each seed it prints a line with the seed and its violations as JSON. It stops once one of the given properties is
 * violated.
 */
import { simulate } from '../../simulator/simulation.ts'
import { differingPrograms } from '../divergence/scenario.ts'
import { simulateMesh } from '../mesh/runs.ts'
import { receiptsClimate } from '../receipts/knobs.ts'
import { simulateReceipts } from '../receipts/run.ts'
import { replaysWithChangedCode } from '../replay/scenario.ts'
import { episodeNames, simulateReplicas } from '../replicas/run.ts'
import { climates } from './climates.ts'
import type { Climate } from './climates.ts'
import { usersUnderFaults } from './permissions-scenario.ts'

async function run(climate: Climate, seed: number): Promise<readonly string[]> {
  if (climate === 'differing programs') return differingPrograms(seed, 'raft')
  if (climate === 'differing programs on BFT') return differingPrograms(seed, 'bft')
  if (climate === 'mesh') return (await simulateMesh(seed)).violations
  if (climate === 'replay') return (await replaysWithChangedCode(seed, 'raft')).violations
  if (climate === 'replay-bft') return (await replaysWithChangedCode(seed, 'bft')).violations
  if (climate === 'users') return usersUnderFaults(seed)
  const knobs = receiptsClimate(climate)
  if (knobs !== undefined) return (await simulateReceipts(seed, { knobs })).violations
  const episode = episodeNames.find((name) => climate === `replicas: ${name}`)
  if (episode !== undefined) return (await simulateReplicas(seed, { episode })).violations
  return (await simulate(seed, { knobs: climates[climate as keyof typeof climates] })).violations
}

const climate = process.argv[2] as Climate
const [from = 0, count = 0] = process.argv.slice(3, 5).map(Number)
const wanted = process.argv.slice(5)

for (let seed = from; seed < from + count; seed++) {
  const violations = await run(climate, seed)
  // Put the expected violations first, because the list is truncated.
  const caught = violations.filter((text) => wanted.some((property) => text.startsWith(`${property}: `)))
  process.stdout.write(`${seed} ${JSON.stringify([...caught, ...violations].slice(0, 20))}\n`)
  if (caught.length > 0) break
}
