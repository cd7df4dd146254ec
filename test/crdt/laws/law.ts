/**
 * Defines and runs a CRDT law: a property checked over many random runs, with a count of how much concurrency they
 * exercised.
 */
import { inspect } from 'node:util'
import * as fc from 'fast-check'

/** A property that must hold for one type. */
export interface Law {
  /** Short name, as in the table of laws: L1, S1, ... */
  readonly id: string
  readonly says: string
  /** The type it is about. */
  readonly type: string
  /**
   * The minimum average number of concurrent pairs per run; with fewer, the law fails as untested. 0 for laws that are
   * not about concurrency.
   */
  readonly concurrentPerRun: number
  /** Builds the property, which throws on a violation and reports its number of concurrent pairs to `count`. */
  readonly property: (count: (concurrentPairs: number) => void) => fc.Property<unknown>
}

/** The result of checking a law. */
export interface Outcome {
  readonly law: Law
  readonly runs: number
  readonly concurrentPairs: number
  readonly floor: number
  /** Undefined if the law held and the runs had enough concurrency. */
  readonly failure: string | undefined
}

/** Checks a law. A failure reports the seed and the smallest counterexample. */
export async function tryLaw(law: Law, runs: number, seed: number): Promise<Outcome> {
  let concurrentPairs = 0
  const property = law.property((pairs) => {
    concurrentPairs += pairs
  })
  const violation = await fc.assert(property, { numRuns: runs, seed }).then(() => undefined, inspect)
  const floor = Math.floor(runs * law.concurrentPerRun)
  const base = { law, runs, concurrentPairs, floor }
  if (violation !== undefined) return { ...base, failure: violation }
  const few = `only ${concurrentPairs} concurrent pairs were reached, ${floor} were wanted (seed ${seed})`
  return { ...base, failure: concurrentPairs < floor ? few : undefined }
}

/** Throws unless two byte strings are the same. */
export function sameBytes(a: Uint8Array, b: Uint8Array, what: string): void {
  if (Buffer.compare(a, b) !== 0) throw new Error(`${what}: ${hex(a)} is not ${hex(b)}`)
}

/** Throws unless two values are the same. */
export function same(a: unknown, b: unknown, what: string): void {
  const [x, y] = [show(a), show(b)]
  if (x !== y) throw new Error(`${what}: ${x} is not ${y}`)
}

/** Serializes a value so that equal values give equal strings. */
export function show(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => (typeof item === 'bigint' ? `${item}n` : item)) ?? 'undefined'
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}
