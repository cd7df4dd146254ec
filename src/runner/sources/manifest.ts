/** `package.json`, as far as running needs it. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError, messageOf } from '../../../base/index.ts'

export type JsonObject = Readonly<Record<string, unknown>>

/** A JSON object in a file; undefined if there is no such file. Throws `InvalidArgument`. */
export async function readObject(directory: string, name: string): Promise<JsonObject | undefined> {
  let value: unknown
  try {
    value = JSON.parse(new TextDecoder().decode(await readFile(join(directory, name))))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new NitroError('InvalidArgument', `cannot read ${name}: ${messageOf(error)}`, { cause: error })
  }
  if (objectOf(value) === value) return value as JsonObject
  throw new NitroError('InvalidArgument', `${name} is no JSON object`)
}

/** An empty object for all that is none. */
export function objectOf(value: unknown): JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : {}
}

export function scriptOf(manifest: JsonObject, name: string): string | undefined {
  const script = objectOf(manifest['scripts'])[name]
  return typeof script === 'string' && script.trim() !== '' ? script.trim() : undefined
}
