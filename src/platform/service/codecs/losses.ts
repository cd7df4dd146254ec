/** Reports the parts of a value that a format cannot carry. The rest is still sent, unless nothing of the value would be left. */
import { isNativeMap, isNativeSet, runningProgram, warnOnce, withPath } from '../../../../base/index.ts'
import type { ValuePath } from '../../../../base/index.ts'
import { depthMax, unsendable } from './errors.ts'

/** A value that is being encoded. */
export interface Encoding {
  readonly format: string
  readonly root: unknown
  /** Refuses every loss, instead of warning. */
  readonly isStrict?: boolean
}

/** For each kind of loss, what is sent and what to write instead. */
const remedies = {
  function: 'it is left out, or null in an array; send only data',
  promise: 'its result is left out; await it first',
  error: 'its message is left out; send error.message',
  instance: 'only its own fields are sent; convert it first, or give its class a toJSON',
  infinity: 'null is sent; write null or a string',
  key: 'the last entry of each name is sent; use strings as keys, or send [...map]',
  surrogate: 'U+FFFD is sent in its place; cut strings between characters, or call toWellFormed()',
  any: 'it is sent empty; name its type in that field',
  enum: 'it is left out; use a name from the .proto file',
} as const

type Loss = keyof typeof remedies

/** These kinds leave nothing of the part. */
const totalLosses: ReadonlySet<Loss> = new Set(['function', 'promise', 'error', 'instance', 'any'])

/** Warns once for each kind. Throws `NotCanonical` if the whole value would be lost. `what` describes the part. */
export function reportLoss(kind: Loss, what: string, part: unknown, { format, root, isStrict }: Encoding): void {
  const isAllLost = part === root && totalLosses.has(kind)
  if (isAllLost || isStrict === true || runningProgram.method !== undefined) throw unsendable(what, format)
  warnOnce(`lost ${kind}`, () => {
    const path = findPath(root, part, new Set(), 0) ?? []
    return `${withPath(`${what} can't be sent as ${format}`, path)}: ${remedies[kind]}`
  })
}

/** Reports half of a surrogate pair, which UTF-8 replaces by another character. */
export function checkWellFormed(text: string, encoding: Encoding): void {
  // Node 20 has this method of ES2024.
  if ((text as string & { isWellFormed(): boolean }).isWellFormed()) return
  reportLoss('surrogate', 'a string with a lone surrogate, which toWellFormed() would replace,', text, encoding)
}

/** Encoders keep no path, so that valid values cost nothing. This search calls no getter or `toJSON`, and so may find none. */
function findPath(value: unknown, part: unknown, seen: Set<object>, depth: number): ValuePath | undefined {
  if (value === part) return []
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return undefined
  if (depth === depthMax || seen.has(value)) return undefined
  seen.add(value)
  for (const [step, inner] of partsOf(value)) {
    const path = findPath(inner, part, seen, depth + 1)
    if (path !== undefined) return [step, ...path]
  }
  return undefined
}

function partsOf(value: object): Iterable<readonly [step: string | number, part: unknown]> {
  if (Array.isArray(value) || isNativeSet(value)) return Array.from<unknown>(value).entries()
  if (isNativeMap(value)) return [...value].map(([key, part], index) => [typeof key === 'string' ? key : index, part])
  return Object.keys(value).map((name) => [name, Object.getOwnPropertyDescriptor(value, name)?.value])
}
