/**
 * Stores the CLI's environments, each a name for an identity file and a namespace. They are kept in
 * `environments.json`, next to the default identity file.
 */
import { readFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { NitroError, messageOf } from '../../base/index.ts'
import { identityPath, writePrivateFile } from '../identity/index.ts'
import { decodeInput } from '../text/index.ts'
import type { CliContext } from './context.ts'

/** The built-in environment. Its identity, if it has one, is the file that `login` writes by default. */
export const localName = 'local'

/** An environment that the user has added. */
export interface Environment {
  readonly name: string
  /** An absolute path. The file is missing until somebody logs in. */
  readonly identity: string
  readonly namespace?: string | undefined
}

/** The content of `environments.json`: the name of the selected environment, and the added ones. */
export interface Environments {
  readonly use: string
  readonly added: readonly Environment[]
}

type Variables = Pick<CliContext, 'environment'>

/** Returns the path of `environments.json`. Throws `InvalidArgument` if there is no home directory. */
export function environmentsPath({ environment }: Variables): string {
  const identity = identityPath(environment)
  if (identity !== undefined) return resolve(dirname(identity), 'environments.json')
  throw new NitroError(
    'InvalidArgument',
    'there is no home directory to keep environments in: set HOME or XDG_CONFIG_HOME',
  )
}

export function writeEnvironments(context: Variables, environments: Environments): Promise<void> {
  return writePrivateFile(environmentsPath(context), `${JSON.stringify(environments, undefined, 2)}\n`)
}

/** Throws `InvalidArgument` for a file that can't be read. */
export async function readEnvironments(context: Variables): Promise<Environments> {
  const none = { use: localName, added: [] }
  if (identityPath(context.environment) === undefined) return none
  const path = environmentsPath(context)
  try {
    const { use, added } = JSON.parse(await decodeInput(await readFile(path), 'the file')) as Record<string, unknown>
    if (typeof use === 'string' && Array.isArray(added) && added.every(isEnvironment)) return { use, added }
    throw new Error('it is no list of environments')
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return none
    throw new NitroError('InvalidArgument', `cannot read ${path}: ${messageOf(error)}; fix or delete it`, {
      cause: error,
    })
  }
}

function isEnvironment(value: unknown): value is Environment {
  const { name, identity, namespace = '' } = (value ?? {}) as Record<string, unknown>
  return [name, identity, namespace].every((one) => typeof one === 'string')
}

/** The environment in use; undefined for `local`. Throws `InvalidArgument` if there is none of that name. */
export async function environmentInUse(context: Variables): Promise<Environment | undefined> {
  const asked = context.environment['NITROSTATE_ENV'] || undefined
  if (asked === localName) return undefined
  const { use, added } = await readEnvironments(context)
  const name = asked ?? use
  const found = added.find((one) => one.name === name)
  if (found !== undefined || name === localName) return found
  const origin = asked === undefined ? '' : 'NITROSTATE_ENV: '
  throw new NitroError('InvalidArgument', `${origin}there is no environment "${name}"; see "nitrostate env list"`)
}
