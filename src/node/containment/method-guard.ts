/**
 * Assembles the guard of a node's programs from the parts in `guards/`. It catches mistakes, not malice: it cannot replace
 * a function that a module has already copied (`const { now } = Date`).
 */
import { isRealNode, systemScheduler } from '../../../base/index.ts'
import type { Clock, Logger } from '../../../base/index.ts'
import type { MethodGuard } from '../../../execution/index.ts'
import { defaultCallTimeoutMs } from '../../replica/index.ts'
import { nodeFiles } from '../../disk/index.ts'
import { ContainingGuard } from './guards/containing-guard.ts'
import { guardDateFormats } from './guards/date-formats.ts'
import { alwaysGuarded, guardedIfStrict } from './guards/functions.ts'
import { guardModuleExports } from './guards/module-exports.ts'
import { SwappingGuard } from './guards/swapping-guard.ts'
import { NodeLeftovers } from './leftovers/node-leftovers.ts'
import type { NodeOptions } from '../options.ts'

/** The normal guard: no real clock, no randomness, no `fetch`. It replaces functions of the whole process. */
export const methodGuard: MethodGuard = new SwappingGuard(alwaysGuarded, false)

/** As {@link methodGuard}, but files and other processes can't be used either. */
export const strictMethodGuard: MethodGuard = new SwappingGuard([...alwaysGuarded, ...guardedIfStrict], true)

/**
 * The guard of a node with these options. A node without programs has none, and leaves the process untouched. `restart`
 * replaces the advice that is printed when endless work ends the process.
 */
export function guardOf(options: NodeOptions, logger: Logger, clock: Clock, restart?: string): MethodGuard | undefined {
  const { programs = [], checkPrograms = false, ports } = options
  if (programs.every((program) => program.isDeployed === true)) return undefined
  if (ports?.guard === undefined) {
    guardModuleExports(checkPrograms)
    guardDateFormats()
  }
  const inner = ports?.guard ?? (checkPrograms ? strictMethodGuard : methodGuard)
  if (!isRealNode()) return inner
  return new ContainingGuard(inner, logger, clock, leftoversOf(options, logger, restart))
}

/** Under virtual time nothing is watched, and only the real file system can save a call. */
function leftoversOf(options: NodeOptions, logger: Logger, restart: string | undefined): NodeLeftovers | undefined {
  const { callTimeoutMs = defaultCallTimeoutMs, dataDir, ports = {} } = options
  const { scheduler = systemScheduler, files = nodeFiles } = ports
  if (scheduler !== systemScheduler) return undefined
  return new NodeLeftovers(files === nodeFiles ? dataDir : undefined, callTimeoutMs, logger, restart)
}
