/**
 * Defines a mutant, a deliberately broken variant of the product: its source patches, why they are a bug, and which
 * properties they violate.
 */
import type { Property } from '../../../src/testing/checkers/checker.ts'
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
export interface Mutant {
  readonly name: string
  /** Why this is a bug, in a sentence. */
  readonly why: string
  /** The climate in which the bug does harm. */
  readonly climate: Climate
  readonly patches: readonly Patch[]
  /** The properties that it violates. The mutant is caught when a checker reports one of them. */
  readonly breaks: readonly (Property | MeshProperty | DivergenceProperty | ReplicaProperty)[]
  /** Properties that must still hold, because another safeguard of the product protects them. */
  readonly keeps?: readonly Property[]
}

/** A file with its patches applied. Throws if one of them does not fit exactly once. */
export function patched(file: string, text: string, mutant: Mutant): string {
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
