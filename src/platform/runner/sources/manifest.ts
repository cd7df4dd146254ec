/** Reads the `package.json` and lockfile of a service's source. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError, messageOf } from '../../../../base/index.ts'

export type JsonObject = Readonly<Record<string, unknown>>

/** The members of `package.json` that list packages. Those for development are last. */
export const dependencySections = [
  'dependencies',
  'optionalDependencies',
  'peerDependencies',
  'devDependencies',
] as const

/** Windows' shells write UTF-16, with a byte-order mark. */
function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

/** The text of a file, without a byte-order mark. */
export function textOf(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes)
}

/** A JSON object in a file; undefined if there is no such file. Throws `InvalidArgument`. */
export async function readObject(directory: string, name: string): Promise<JsonObject | undefined> {
  let value: unknown
  try {
    const bytes = await readFile(join(directory, name))
    if (encodingOf(bytes) !== 'utf-8') throw new Error('it is UTF-16, which Node and npm do not read: save it as UTF-8')
    value = JSON.parse(textOf(bytes))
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
