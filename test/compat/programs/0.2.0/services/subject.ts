/** What `state.ts` asks of each kind of data, and the values that all kinds are tried with. */
import { inspect } from 'node:util'
import { isNitroError } from 'nitrostate/service'
import type { App } from 'nitrostate/service'

export interface Subject {
  write(app: App): Promise<void>
  /** Prints all that is stored, and changes nothing. */
  read(app: App): Promise<void>
  /** Goes on working with what is stored. */
  extend(app: App): Promise<void>
}

export const centuryMs = 100 * 365 * 86_400_000

/** One value of each type that calls, events and records carry. */
export const allTypes = {
  text: 'café 🌳',
  numbers: [0, -1, 0.5, 2 ** 40],
  big: 2n ** 62n,
  bytes: Uint8Array.of(0, 255),
  date: new Date('2020-02-29T12:00:00.123Z'),
  map: new Map([[1, 'one']]),
  set: new Set(['x']),
  nested: { nothing: null, yes: true },
}

/** Prints a value with its types, which JSON would hide. A line that differs between runs begins with `~`. */
export function show(what: string, value: unknown): void {
  console.log(what, inspect(value, { depth: null, breakLength: Infinity, compact: true, sorted: true }))
}

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}

/** The code of the error with which `work` fails. */
export function codeOf(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => 'no error',
    (error: unknown) => (isNitroError(error) ? error.code : String(error)),
  )
}
