/** The packed release, as a part of the simulated cluster: its own code, over the simulator's clock, disk and network. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { flagNumbers } from '../../../base/index.ts'
import * as product from '../../../src/index.ts'
import type { SimulationOptions } from '../../../src/testing/index.ts'
import { packedRelease } from '../../compat/builds.ts'

/** The last flag that version 0.1.0 knows. */
const lastFlag = flagNumbers.auth

/** Unpacks the release, unless that was done, below `node_modules`, where it finds its dependencies. */
export async function olderRelease(): Promise<NonNullable<SimulationOptions['older']>> {
  const cache = join(process.cwd(), 'node_modules/.cache')
  const place = join(cache, 'nitrostate-released')
  if (!existsSync(place)) {
    const unpacked = join(cache, `nitrostate-released-${process.pid}`)
    mkdirSync(unpacked, { recursive: true })
    execFileSync('tar', ['-xzf', packedRelease('0.1.0'), '-C', unpacked])
    renameSync(unpacked, place)
  }
  const older = (await import(pathToFileURL(join(place, 'package/dist/src/index.js')).href)) as Pick<
    typeof product,
    'NitroError' | 'ProgramError' | 'openNode'
  >
  // Errors pass between the older code, the simulator and the programs of the workload, and each release has classes of its own for them.
  for (const name of ['NitroError', 'ProgramError'] as const) {
    const isOne = (thrown: unknown): boolean => thrown instanceof Error && thrown.name === name
    for (const { [name]: known } of [product, older]) Object.defineProperty(known, Symbol.hasInstance, { value: isOne })
  }
  return { openNode: older.openNode, flagsUpTo: lastFlag }
}
