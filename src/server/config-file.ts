/** Reads the server's configuration file, a JSON object keyed by setting names, and expands `~` in configured paths. */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { NitroError, messageOf } from '../../base/index.ts'
import { decodeInput } from '../text/index.ts'
import { parseJson } from './parse-json.ts'

/** Reads and parses the file at `path`. Throws `InvalidArgument` if it can't be read, is not text or not JSON. */
export async function readConfigFile(path: string): Promise<{ readonly path: string; readonly content: unknown }> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(path)
  } catch (error) {
    throw new NitroError('InvalidArgument', `cannot read the configuration file ${path}: ${messageOf(error)}`, {
      cause: error,
    })
  }
  const what = `the configuration file ${path}`
  const { parseJsonSettings } = await import('../text/json-settings.ts')
  return { path, content: parseJsonSettings(await decodeInput(bytes, what), (json) => parseJson(json, what)) }
}

/** Expands a leading `~` as a shell does. Shells don't expand it in files, nor after `=`. */
export function homePath(path: string): string {
  return pathFrom(homedir(), path, existsSync)
}

/** See {@link homePath}. If a directory is really called `~`, the path means that directory, because it may hold the data of a node. */
export function pathFrom(home: string, path: string, exists: (path: string) => boolean): string {
  const [first = ''] = path.split('/', 1)
  return first === '~' && !exists(path) ? join(home, path.slice(1)) : path
}
