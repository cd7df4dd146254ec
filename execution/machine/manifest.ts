/**
 * The manifest of a node: the program versions, feature flags and limits of its state machine. Members compare
 * manifests to ensure that they apply the log identically.
 */
import { NitroError, encodeValue, hash128, hashText } from '../../base/index.ts'
import { flagsUpTo } from '../format/flags.ts'
import { limitsWith } from '../format/limits.ts'
import type { MachineLimits } from '../format/limits.ts'
import { isMarked } from '../user-programs/may-exceed-quota.ts'
import type { Program } from '../user-programs/program.ts'
import { compareProgramVersions, programSetMax } from '../format/program-set.ts'
import type { ProgramSet, ProgramVersion } from '../format/program-set.ts'
import { checkProgram } from '../user-programs/user-programs.ts'

/** The programs and flags that a node supports, and a hash of its limits. */
export interface Manifest extends ProgramSet {
  /** 32 hexadecimal digits over the limits of the machine, which must be the same on every node. */
  readonly machine: string
}

/**
 * The manifest of these programs, limits and flags. Nodes with equal manifests apply the same log alike, provided that every change of
 * behaviour raised a version. Throws `InvalidArgument` for bad programs, limits or flags.
 */
export function manifestOf(
  programs: readonly Program[],
  limits: Partial<MachineLimits> = {},
  flags: readonly number[] = flagsUpTo(),
): Manifest {
  if (programs.length > programSetMax) {
    throw new NitroError('InvalidArgument', `${programs.length} programs, where ${programSetMax} are allowed`)
  }
  return {
    programs: programs.map(versionOf).sort(compareProgramVersions),
    flags: [...new Set(flags)].sort((a, b) => a - b),
    machine: hashText(hash128(encodeValue({ ...limitsWith(limits) }))),
  }
}

/** A version of a program in comparable form. Throws `InvalidArgument` for a bad program. */
export function versionOf(program: Program): ProgramVersion {
  checkProgram(program)
  const { name, version, methods } = program
  // A member of 0.3.0 ignores the option. Its hash then differs, so the version is not activated while it is a member.
  const options = program.guardDateConstructor === true ? ['guardDateConstructor'] : []
  if (program.shortHistory !== undefined) options.push(...program.shortHistory.map((one) => `shortHistory ${one}`))
  const names = Object.keys(methods).sort()
  const marked = names.filter((method) => isMarked(methods[method]))
  const identity = [name, version, names, ...options, ...(marked.length > 0 ? [marked] : [])]
  return { name, version, hash: hashText(hash128(encodeValue(identity))) }
}
