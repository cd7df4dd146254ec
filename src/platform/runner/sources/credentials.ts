/** Refuses a folder with tokens or private keys, which everybody who may read the release or image could see. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError } from '../../../../base/index.ts'
import type { Listing } from './folder.ts'

const registrySettings = /(?:^|\/)\.(?:npmrc|yarnrc|yarnrc\.yml)$/
/** A credential whose value is not a variable, or an address with a password. Comments count, since they are packed too. */
const credential =
  /\b(?:_authToken|_auth|_password|npmAuthToken|npmAuthIdent)(?:["']?[ \t]*[=:]|["'][ \t])[ \t]*["']?[^\s"'$=:]|:\/\/[^\s/:@]+:[^\s/@$]+@/i
/** A key without a password, in PEM, also within JSON, or of age. Code that only names the first line of a key has none. */
const privateKey =
  /-----BEGIN (?!ENCRYPTED)[A-Z ]*PRIVATE KEY-----(?:\s|\\[rn])+[A-Za-z\d+/]{40}|AGE-SECRET-KEY-(?:PQ-)?1[A-Z\d]{58}/
/** Larger files are bundles or data, and are not searched for keys. */
const keyFileBytesMax = 64 << 10

/** The errors name the file, and never show its content. Throws `InvalidArgument`. */
export async function checkNoCredentials({ root, entries }: Listing): Promise<void> {
  for (const { type, path, bytes } of entries) {
    const isSettings = registrySettings.test(path)
    if (type !== 'file' || (!isSettings && bytes > keyFileBytesMax)) continue
    // The patterns are ASCII, which UTF-16 only pads with zero bytes. A file that cannot be read fails when it is packed.
    const content = (await readFile(join(root, path), 'latin1').catch(() => '')).replaceAll('\0', '')
    if (isSettings && credential.test(content)) throw exposed(path, 'a token or password', tokenRemedy)
    if (privateKey.test(content)) throw exposed(path, 'a private key', keyRemedy)
  }
}

const tokenRemedy =
  'write ${NPM_TOKEN} in its place, also in comments, keep it with "service config set NAME npm.token TOKEN --secret", ' +
  'and add "installEnv": { "NPM_TOKEN": "config:npm.token" } to nitrostate.json'
const keyRemedy =
  'name the file in .gitignore; if the service needs the key, keep it in a secret setting, and give it --env NAME=config:PATH'

function exposed(path: string, what: string, remedy: string): NitroError {
  const message = `${path} has ${what}, which everybody who may read the release could see: ${remedy}`
  return new NitroError('InvalidArgument', message)
}
