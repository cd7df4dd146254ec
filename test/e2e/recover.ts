/**
 * Tests the ways back from the worst days, with real servers. Each part starts its own clusters.
 *
 * Name parts to run only those. `--short` is the quick run for every change, with fewer rounds.
 */
import { join } from 'node:path'
import { main } from './harness/index.ts'
import type { Report } from './harness/index.ts'
import { chosenParts } from './harness/parts.ts'
import { addresses } from './recover/addresses.ts'
import { archive } from './recover/archive.ts'
import { backups } from './recover/backups.ts'
import { clients } from './recover/clients.ts'
import { identities } from './recover/identities.ts'
import { interruptions } from './recover/interruptions.ts'
import { mistake } from './recover/mistake.ts'
import { procedures } from './recover/procedures.ts'
import { rotation } from './recover/rotation.ts'
import { scrubbing } from './recover/scrubbing.ts'
import { survivors } from './recover/survivors.ts'

type Part = (report: Report, directory: string, isShort: boolean) => Promise<void>

const parts: Readonly<Record<string, Part>> = {
  survivors,
  identities,
  addresses,
  clients,
  backups,
  archive,
  interruptions,
  mistake,
  scrubbing,
  rotation,
  procedures,
}

const { chosen, isShort } = chosenParts('recover', parts)
await main('recover', async ({ report, directory }) => {
  for (const [name, run] of chosen) await run(report, join(directory, name), isShort)
})
