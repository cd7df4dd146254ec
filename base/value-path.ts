/**
 * Encoding errors that name the path of the invalid part of a value, such as `items[2].price`. Encoders add the path
 * while the error propagates through the enclosing objects and arrays, so a valid value costs nothing. The path is only
 * in the message: error details can become results of the state machine, which must be equal in all releases.
 */
import { NitroError } from './errors.ts'

/** Field names and array indexes, from the outside in. */
export type ValuePath = readonly (string | number)[]

/**
 * Ordinary fields would show up in logged errors, and the declarations of `#` fields do not compile with the default
 * target of TypeScript 5.
 */
const refusals = new WeakMap<RefusedValue, { readonly problem: string; readonly path: ValuePath }>()

/** A `NotCanonical` error about one part of a value. */
export class RefusedValue extends NitroError {
  constructor(problem: string, path: ValuePath = []) {
    super('NotCanonical', withPath(problem, path))
    refusals.set(this, { problem, path })
  }

  /** The error to throw when encoding the part at `path` has thrown. Errors of other classes stay as they are. */
  static at(thrown: unknown, ...path: ValuePath): unknown {
    const inner = thrown instanceof RefusedValue ? refusals.get(thrown) : undefined
    return inner === undefined ? thrown : new RefusedValue(inner.problem, [...path, ...inner.path])
  }
}

/** Adds a path to a message, as in `... (at items[2].price)`. */
export function withPath(message: string, path: ValuePath): string {
  if (path.length === 0) return message
  return `${message} (at ${path.map(stepText).join('').replace(/^\./, '')})`
}

function stepText(step: string | number): string {
  if (typeof step === 'number') return `[${step}]`
  return /^[a-z_$][\w$]{0,99}$/i.test(step) ? `.${step}` : `[${JSON.stringify(step.slice(0, 100))}]`
}
