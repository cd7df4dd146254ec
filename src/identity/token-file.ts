/**
 * Stores the CLI's login token in a file next to the identity file. The token is used until it expires or the user logs
 * in another way.
 */
import { readFile, rm } from 'node:fs/promises'
import { NitroError, messageOf } from '../../base/index.ts'
import { decodeInput, secretIn } from '../text/index.ts'
import { writePrivateFile } from './identity-file.ts'

/** Where the token is that belongs to an identity file. */
function pathOf(identity: string): string {
  return `${identity}.token`
}

/** Reads the token; undefined if there is none. Throws `InvalidArgument`. */
export async function readTokenFile(identity: string): Promise<string | undefined> {
  const path = pathOf(identity)
  try {
    return secretIn(await decodeInput(await readFile(path), 'the file'), 'token', 'the file')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new NitroError('InvalidArgument', `cannot read ${path}: ${messageOf(error)}`, { cause: error })
  }
}

/** Stores a token and returns the path of its file. */
export async function writeTokenFile(identity: string, token: string): Promise<string> {
  await writePrivateFile(pathOf(identity), `${token}\n`)
  return pathOf(identity)
}

/** Forgets the token. */
export async function removeTokenFile(identity: string): Promise<void> {
  await rm(pathOf(identity), { force: true })
}

/** Returns the expiry of a JSON Web Token in milliseconds, or undefined if it has none. */
export function tokenEndMs(token: string): number | undefined {
  const [, body = ''] = token.split('.', 2)
  try {
    const { exp } = Object(JSON.parse(Buffer.from(body, 'base64url').toString())) as { readonly exp?: unknown }
    return typeof exp === 'number' ? exp * 1_000 : undefined
  } catch {
    return undefined
  }
}
