/** Reads the `package.json` and lockfile of a service's source. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError, messageOf } from '../../../../base/index.ts'
import { decodeInput } from '../../../text/index.ts'

export type JsonObject = Readonly<Record<string, unknown>>

/** The members of `package.json` that list packages. Those for development are last. */
export const dependencySections = [
  'dependencies',
  'optionalDependencies',
  'peerDependencies',
  'devDependencies',
] as const

/** The text of a file. Throws the system's error, or `InvalidArgument` if it is not text. */
export async function readText(directory: string, name: string): Promise<string> {
  return decodeInput(await readFile(join(directory, name)), name)
}

/** A JSON object in a file; undefined if there is no such file. Throws `InvalidArgument`. */
export async function readObject(directory: string, name: string): Promise<JsonObject | undefined> {
  let value: unknown
  try {
    // Node and npm read no other encoding.
    value = JSON.parse(await decodeInput(await readFile(join(directory, name)), 'the file', 'utf-8'))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new NitroError('InvalidArgument', `cannot read ${name}: ${messageOf(error)}`, { cause: error })
  }
  if (objectOf(value) === value) return value as JsonObject
  throw new NitroError('InvalidArgument', `${name} is no JSON object`)
}

/** Returns the value if it is an object, or else an empty object. */
export function objectOf(value: unknown): JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : {}
}

export function scriptOf(manifest: JsonObject, name: string): string | undefined {
  const script = objectOf(manifest['scripts'])[name]
  return typeof script === 'string' && script.trim() !== '' ? script.trim() : undefined
}

export function without(object: JsonObject, isLeftOut: (name: string) => boolean): JsonObject {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !isLeftOut(name)))
}
