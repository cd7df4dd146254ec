/** Lets a node of this build stand for a release that lacks flags of the baseline. */
import { lastBaselineFlag } from '../../execution/index.ts'
import type { NodeOptions } from '../../src/node/index.ts'

/** Turns a `flagsUpTo` that `openNode` would refuse into the port by which a node offers so few flags, and serves without the others. */
export function playingOldRelease<Options extends NodeOptions>(options: Options): Options {
  const { flagsUpTo = Infinity, ports } = options
  if (flagsUpTo >= lastBaselineFlag) return options
  return { ...options, flagsUpTo: undefined, ports: { ...ports, lastFlag: flagsUpTo } }
}
