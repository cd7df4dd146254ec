/**
 * Finds and loads the credentials of CLI commands: the identity file (from `--identity`, the environment or the default
 * path), its stored token, and invites.
 */
import { NitroError } from '../../base/index.ts'
import { openIdentity } from '../client/environment/index.ts'
import type { Identity } from '../client/index.ts'
import { identityPath, readIdentityFile, readTokenFile, tokenEndMs } from '../identity/index.ts'
import { homePath, readInvite } from '../server/index.ts'
import { secretIn } from '../text/index.ts'
import type { CliContext } from './context.ts'
import { readText } from './context.ts'
import { environmentInUse, type Environment } from './environments.ts'

/** The file that commands use. */
interface IdentityLocation {
  readonly path: string
  /** The path was chosen explicitly, so a missing file is an error. */
  readonly isNamed: boolean
  /** Undefined in `local`, and if the file was given directly instead of through an environment. */
  readonly environment?: Environment
}

/** Locates the identity file. Returns undefined if none is specified and there is no home directory. */
export async function identityFileFor(
  context: Pick<CliContext, 'environment'>,
  given: string | undefined,
): Promise<IdentityLocation | undefined> {
  const named = given ?? (context.environment['NITROSTATE_IDENTITY'] || undefined)
  if (named !== undefined) return { path: homePath(named), isNamed: true }
  const environment = await environmentInUse(context)
  if (environment !== undefined) return { path: environment.identity, isNamed: true, environment }
  const path = identityPath(context.environment)
  return path === undefined ? undefined : { path, isNamed: false }
}

/** Returns the token stored next to the identity file, if any. Throws `InvalidAuthToken` if it has expired. */
export async function storedToken(context: CliContext, given: string | undefined): Promise<string | undefined> {
  const file = await identityFileFor(context, given)
  const token = file && (await readTokenFile(file.path))
  const endMs = token === undefined ? undefined : tokenEndMs(token)
  if (endMs === undefined || endMs > context.clock.wallMs()) return token
  const message = `the login ended at ${new Date(endMs).toISOString()}: give another token to "nitrostate login --with-token"`
  throw new NitroError('InvalidAuthToken', `${message}, or delete ${file?.path}.token`)
}

/** Opens the identity. Throws `InvalidArgument` if a file that was named does not exist. */
export async function identityOf(context: CliContext, given: string | undefined): Promise<Identity | undefined> {
  const file = await identityFileFor(context, given)
  if (file === undefined) return undefined
  const content = await readIdentityFile(file.path)
  if (content === undefined) {
    if (!file.isNamed || (await readTokenFile(file.path)) !== undefined) return undefined
    throw new NitroError('InvalidArgument', `there is no identity file ${file.path}; "nitrostate login" makes one`)
  }
  return openIdentity(content, { path: file.path })
}

/** Reads an invite argument: the text itself, `@FILE`, or `-` for standard input. */
export async function inviteText(context: CliContext, given: string): Promise<string> {
  return given === '-' ? secretIn(await readText(context.stdin), 'invite', 'standard input') : readInvite(given)
}
