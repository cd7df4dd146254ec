/** Describes what a handler has thrown, for the log and for dead letters. */
import { inspect } from 'node:util'
import { isError, messageOf } from '../../base/index.ts'
import { noSpaceIn } from './no-space.ts'

/** Causes can form a cycle. */
const causesMax = 4

/** Reading what was thrown can run the application's code, and throw in turn. Such a value is replaced by its text. */
export function readable(thrown: unknown): unknown {
  try {
    describeThrown(thrown)
    describeCauses(thrown)
    noSpaceIn(thrown)
    return thrown
  } catch {
    return messageOf(thrown)
  }
}

/** The message of an error, or the fields of an object that has no text of its own. */
export function describeThrown(thrown: unknown): string {
  const text = messageOf(thrown)
  return text === '[object Object]' ? inspect(thrown, { depth: 0, breakLength: Infinity, maxStringLength: 200 }) : text
}

/** The chain of an error's causes, if it has one. `fetch` says only there why it has failed. */
export function describeCauses(thrown: unknown): string | undefined {
  const texts: string[] = []
  for (let error = thrown; isError(error) && error.cause !== undefined && texts.length < causesMax;) {
    error = error.cause
    // Some errors of the network have a code, but no message.
    texts.push(describeThrown(error) || String(Reflect.get(Object(error) as object, 'code') ?? ''))
  }
  return texts.length === 0 ? undefined : texts.join(': ')
}
