/**
 * Defines a mutant, a deliberately broken variant of the product: its source patches, why they are a bug, and what
 * must notice them.
 */
import type { Property } from '../../simulator/checkers/checker.ts'
import type { DivergenceProperty } from '../divergence/checker.ts'
import type { MeshProperty } from '../mesh/checks.ts'
import type { ReplicaProperty } from '../replicas/checks.ts'
import type { Climate } from './climates.ts'

/** One replacement in one file. */
export interface Patch {
  /** From the root of the repository. */
  readonly file: string
  /** Must be in the file exactly once. */
  readonly find: string
  readonly replace: string
}

/** A broken variant. */
export interface Variant {
  readonly name: string
  /** Why this is a bug, in a sentence. */
  readonly why: string
  readonly patches: readonly Patch[]
}

/** A variant that the simulator must catch. */
export interface Mutant extends Variant {
  /** The climate in which the bug does harm. */
  readonly climate: Climate
  /** The properties that it violates. The mutant is caught when a checker reports one of them. */
  readonly breaks: readonly (Property | MeshProperty | DivergenceProperty | ReplicaProperty)[]
  /** Properties that must still hold, because another safeguard of the product protects them. */
  readonly keeps?: readonly Property[]
}

/** The tests of a file; with `only`, those that have this text in their names. */
export interface Tests {
  readonly file: string
  readonly only?: string
}

/** A variant that lacks a check which no simulated run needs. It is caught when one of its tests fails. */
export interface TestedMutant extends Variant {
  readonly tests: Tests
}

/** A file with its patches applied. Throws if one of them does not fit exactly once. */
export function patched(file: string, text: string, mutant: Variant): string {
  let out = text
  for (const { find, replace } of mutant.patches.filter((one) => one.file === file)) {
    const parts = out.split(find)
    if (parts.length !== 2) {
      throw new Error(`${mutant.name}: this is ${parts.length - 1} times in ${file}, not once:\n${find}`)
    }
    out = parts.join(replace)
  }
  return out
}
