/**
 * Loads the packed previous release for mixed-version simulations. Its own code runs over the simulator's clock, disk and
 * network.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Release } from '../../../bench/budgets/release.ts'
import * as product from '../../../src/index.ts'
import type * as testing from '../../../src/testing/index.ts'
import { lastFlagOf } from '../../compat/flags.ts'
import { loadInternal } from '../../compat/internals.ts'
import type { SimulationOptions } from '../../simulator/simulation.ts'

/** What the simulator needs of a release. */
export type Older = NonNullable<SimulationOptions['older']>

/** Loads a release into this process. */
export async function olderRelease(release: Release): Promise<Older> {
  const folder = unpacked(release)
  const load = (path: string): Promise<unknown> => import(pathToFileURL(join(folder, path)).href)
  const older = (await load('dist/src/index.js')) as Pick<typeof product, 'NitroError' | 'ProgramError' | 'openNode'>
  // A node imports the code for documents, BFT, draws and modules when it first needs it, which takes real time and would make runs
  // differ. A release loads all of it when its own simulator makes a cluster. That cluster never runs.
  const { cluster } = (await load('dist/src/testing/index.js')) as Pick<typeof testing, 'cluster'>
  cluster(1, { seed: 0 })
  unite([product.NitroError, older.NitroError])
  unite([product.ProgramError, older.ProgramError])
  // While an outdated member holds the flags back, a node accepts only errors of its own package from a program, by their prototype.
  Object.setPrototypeOf(product.ProgramError.prototype, older.ProgramError.prototype)
  // A node gets its code for BFT and modules through ports, and must not get that of this build.
  const code = await loadInternal(folder, 'src/testing/ports/preloaded-code.js', 'preloadedCode')
  const openNode = (options) => {
    // The release has no marked methods, and would refuse their sizes.
    const { backlogFloors: _, ...sizes } = options.sizes
    return older.openNode({ ...options, sizes, ports: { ...options.ports, ...code } })
  }
  return { openNode, flagsUpTo: lastFlagOf(release) }
}

/**
 * Makes `instanceof` take these classes for one. Errors pass between the older code, the simulator and the programs of the workload, and
 * each release has classes of its own for them. Subclasses inherit the method, and must keep their usual meaning.
 */
function unite(classes: readonly object[]): void {
  const isInstance = (type: object, value: unknown): boolean => Function.prototype[Symbol.hasInstance].call(type, value)
  function hasInstance(this: object, value: unknown): boolean {
    return (classes.includes(this) ? classes : [this]).some((type) => isInstance(type, value))
  }
  for (const type of classes)
    Object.defineProperty(type, Symbol.hasInstance, { value: hasInstance, configurable: true })
}

/** Unpacks the release, unless that was done, below `node_modules`, where it finds its dependencies. */
function unpacked({ version, archive }: Release): string {
  const place = join(process.cwd(), `node_modules/.cache/nitrostate-${version}`)
  if (!existsSync(place)) {
    const partial = `${place}-${process.pid}`
    mkdirSync(partial, { recursive: true })
    execFileSync('tar', ['-xzf', archive, '-C', partial])
    renameSync(partial, place)
  }
  return join(place, 'package')
}
