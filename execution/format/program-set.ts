/**
 * Sets of program versions and feature flags, used for rolling upgrades. The *active* set is the one that the cluster
 * runs. A node's *offer* is the set that its code supports.
 *
 * The active set is part of the replicated state. It only grows: versions increase, and an active flag stays active.
 * Only a command changes it, so every node switches at the same position in the log.
 */
import { ByteReader, NitroError } from '../../base/index.ts'
import type { ByteWriter } from '../../base/index.ts'
import { includedVersion, includedVersions } from './included-codec.ts'

/** One version of a program. */
export interface ProgramVersion {
  readonly name: string
  readonly version: number
  /**
   * 32 hexadecimal digits over name, version, methods and options: nodes with different hashes do not run the same program.
   * Empty for an included program, whose versions are frozen.
   */
  readonly hash: string
}

/** Versions of programs, and flags. */
export interface ProgramSet {
  /** In order of names, then versions. The active set has one version of each name. */
  readonly programs: readonly ProgramVersion[]
  /** Ascending. */
  readonly flags: readonly number[]
}

/** The set in which nothing runs. */
export const emptyProgramSet: ProgramSet = { programs: [], flags: [] }

/** The maximum number of versions of users' programs, and of flags, in one set. A set must fit into a handshake message. */
export const programSetMax = 128

/** Appends a set. */
export function writeProgramSet(writer: ByteWriter, set: ProgramSet): void {
  writer.uint(set.programs.length)
  for (const { name, version, hash } of set.programs) {
    writer.string(name)
    writer.uint(version)
    writer.string(hash)
  }
  writer.uint(set.flags.length)
  for (const flag of set.flags) writer.uint(flag)
}

/** Reads what {@link writeProgramSet} wrote. Throws `MalformedFrame`. */
export function readProgramSet(reader: ByteReader): ProgramSet {
  const programs: ProgramVersion[] = []
  for (let left = countOf(reader, programSetMax + includedVersions.length); left > 0; left--) {
    programs.push({ name: reader.string(), version: reader.uint(), hash: reader.string() })
  }
  const flags: number[] = []
  for (let left = countOf(reader, programSetMax); left > 0; left--) flags.push(reader.uint())
  for (let i = 1; i < programs.length; i++) {
    if (compareProgramVersions(programs[i - 1] as ProgramVersion, programs[i] as ProgramVersion) >= 0) throw unordered()
  }
  for (let i = 1; i < flags.length; i++) if ((flags[i - 1] as number) >= (flags[i] as number)) throw unordered()
  return { programs, flags }
}

/** Decodes a set that fills `bytes` exactly. Throws `MalformedFrame`. */
export function decodeProgramSet(bytes: Uint8Array): ProgramSet {
  const reader = new ByteReader(bytes)
  const set = readProgramSet(reader)
  reader.finish()
  return set
}

/** By names, then versions. */
export function compareProgramVersions(a: ProgramVersion, b: ProgramVersion): number {
  if (a.name !== b.name) return a.name < b.name ? -1 : 1
  return a.version - b.version
}

/** Returns readable names for the elements of a set: `bank 2`, `flag 3`. */
export function namesOf({ programs, flags }: ProgramSet): string[] {
  return [...programs.map(({ name, version }) => `${name} ${version}`), ...flags.map((flag) => `flag ${flag}`)]
}

/** Returns readable names for the versions and flags of `wanted` that `offer` lacks. */
export function lacking(wanted: ProgramSet, offer: ProgramSet): string[] {
  return namesOf({
    programs: wanted.programs.filter((one) => !offers(offer, one)),
    flags: wanted.flags.filter((flag) => !offer.flags.includes(flag)),
  })
}

/** The part of a change that is newer than the active set; the rest of the change has no effect. */
export function newIn(changes: ProgramSet, active: ProgramSet): ProgramSet {
  return {
    programs: changes.programs.filter(({ name, version }) => version > activeVersion(active, name)),
    flags: changes.flags.filter((flag) => !active.flags.includes(flag)),
  }
}

export function afterActivation(active: ProgramSet, changes: ProgramSet): ProgramSet {
  const added = newIn(changes, active)
  const byName = new Map(active.programs.map((one) => [one.name, one]))
  for (const one of added.programs) byName.set(one.name, one)
  return {
    programs: [...byName.values()].sort(compareProgramVersions),
    flags: [...active.flags, ...added.flags].sort((a, b) => a - b),
  }
}

/** The highest new version of each program, and each new flag, that all nodes offer; undefined when there is nothing to activate. */
export function nextActivation(active: ProgramSet, all: readonly ProgramSet[]): ProgramSet | undefined {
  const [first = emptyProgramSet, ...others] = all
  const added = newIn(first, active)
  const highest = new Map<string, ProgramVersion>()
  for (const one of added.programs) {
    // Versions come in ascending order, so the highest one stays.
    if (others.every((offer) => offers(offer, one))) highest.set(one.name, one)
  }
  const flags = added.flags.filter((flag) => others.every((offer) => offer.flags.includes(flag)))
  return highest.size + flags.length === 0 ? undefined : { programs: [...highest.values()], flags }
}

/** The version of a program that is active; 0 for none. */
export function activeVersion(active: ProgramSet, name: string): number {
  return active.programs.find((one) => one.name === name)?.version ?? 0
}

function offers(offer: ProgramSet, one: ProgramVersion): boolean {
  const included = includedVersion(one.name)
  if (included !== undefined) return included.version === one.version && offer.flags.includes(included.flag)
  return offer.programs.some((has) => has.name === one.name && has.version === one.version && has.hash === one.hash)
}

function countOf(reader: ByteReader, max: number): number {
  const count = reader.uint()
  if (count > max) throw new NitroError('MalformedFrame', `a set of ${count} programs or flags`)
  return count
}

function unordered(): NitroError {
  return new NitroError('MalformedFrame', 'programs or flags out of order')
}
