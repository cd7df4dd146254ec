/**
 * Numbered flags: changes of what the machine itself does with a command.
 *
 * A release that changes an answer keeps the old behaviour beside the new one, gives the change its number of `base/numbers.ts` here and in
 * `docs/reference/flags.md`, and asks `flagOn(number)` of the machine's `Activation`. The flag is switched on by the log once every member
 * knows it. Numbers are never reused; a flag is removed only when no log or state that was begun without it can be met any more.
 */
import { flagNumbers } from '../../base/index.ts'

/** One change of behaviour. */
export interface Flag {
  readonly number: number
  /** What is different when it is on. */
  readonly summary: string
}

/** Users, roles and permissions, and commands that say who they are for. */
export const authFlag = flagNumbers.auth

/** Keys of the product, keys of members, and first passwords given by the owner. */
export const groundFlag = flagNumbers.ground

/** An authority of the cluster, with invites and certificates. */
export const trustFlag = flagNumbers.trust

/** Documents that many change at once. */
export const documentsFlag = flagNumbers.documents

/** Streams of events, with groups. */
export const streamsFlag = flagNumbers.streams

/** Draws, and the dealing of their key. */
export const drawsFlag = flagNumbers.draws

/** Programs that are deployed as WebAssembly. */
export const wasmFlag = flagNumbers.wasm

/** The flags that this release knows, in order of numbers. */
export const knownFlags: readonly Flag[] = [
  { number: authFlag, summary: 'Commands may say who they are for, and the auth program takes commands.' },
  {
    number: groundFlag,
    summary: 'Keys of the product, keys of members, and first passwords by the owner have effect.',
  },
  { number: trustFlag, summary: 'The cluster can have an authority, which invites, certifies and revokes.' },
  { number: documentsFlag, summary: 'The log takes documents that many change at once, and their folds.' },
  { number: streamsFlag, summary: 'The log takes events of streams and the places of groups, also in transactions.' },
  { number: drawsFlag, summary: 'The log takes draws, and what members say when they deal the key of draws.' },
  { number: wasmFlag, summary: 'The log takes modules of WebAssembly, and calls go to them.' },
  {
    number: flagNumbers.programOptions,
    summary: 'Programs in code are refused a misspelt or unsupported option of a put or a range.',
  },
]

/** The numbers of the flags that this release knows, up to `last`. */
export function flagsUpTo(last = Infinity): readonly number[] {
  return knownFlags.map(({ number }) => number).filter((number) => number <= last)
}
