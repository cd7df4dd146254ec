/** Reads the files of secrets that flags and settings name. */
import { readFile } from 'node:fs/promises'
import { NitroError, messageOf } from '../../base/index.ts'
import { decodeInput, secretIn, type SecretKind } from '../text/index.ts'
import { homePath } from './config-file.ts'

/** Throws `InvalidArgument`. */
export async function readSecretFile(given: string, kind: SecretKind): Promise<string> {
  const path = homePath(given)
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw new NitroError('InvalidArgument', `cannot read the ${kind} from ${path}: ${messageOf(cause)}`, { cause })
  })
  return secretIn(await decodeInput(bytes, path), kind, path)
}

/** Reads an invite that is given as its text or as `@FILE`. Throws `InvalidArgument`. */
export async function readInvite(given: string): Promise<string> {
  return given.startsWith('@') ? readSecretFile(given.slice(1), 'invite') : given
}
