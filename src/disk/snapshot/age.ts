/**
 * Encrypts and decrypts streams in the format of age (https://age-encryption.org/v1), and reads its keys. The library is
 * loaded on first use. Its cipher is JavaScript, so callers that serve requests pass pieces of about 64 KiB.
 */
import type { Stanza } from 'age-encryption'
import { NitroError, concatBytes, isNitroError, latin1, messageOf } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { decodeInput, secretsIn } from '../../text/index.ts'
import { invalid } from './format.ts'

const intro = 'age-encryption.org/'
const armorIntro = '-----BEGIN AGE ENCRYPTED FILE-----'
/** The most public keys that one file is encrypted to. */
export const publicKeysMax = 16

/** The private keys of a key file, or without a `path` the key that only the writer of one encrypted file knows. */
export interface DecryptionKeys {
  readonly path?: string
  readonly privateKeys: readonly string[]
}

const isPostQuantum = (publicKey: string): boolean => /^age1(tag)?pq1/.test(publicKey)

/** Whether bytes are the beginning of an encrypted file, binary or armored (`age --armor`). */
export function isEncrypted(start: Uint8Array): boolean {
  const text = latin1(start.subarray(0, armorIntro.length))
  return text.startsWith(intro) || text === armorIntro
}

/** Makes a key pair. */
export async function generateBackupKey(): Promise<{ readonly privateKey: string; readonly publicKey: string }> {
  const age = await import('age-encryption')
  // Every release of age reads this kind of key.
  const privateKey = await age.generateX25519Identity()
  return { privateKey, publicKey: await age.identityToRecipient(privateKey) }
}

/**
 * Checks the public keys that `origin` names, and returns them without the white space around them, such as a file's line
 * end. Throws `InvalidArgument`, whose message never repeats a private key.
 */
export async function checkPublicKeys(given: readonly string[], origin: string): Promise<readonly string[]> {
  const keys = given.map((key) => (typeof key === 'string' ? key.trim() : key))
  const refusal = (why: string): NitroError => new NitroError('InvalidArgument', `${origin}: ${why}`)
  if (keys.length === 0 || keys.length > publicKeysMax) throw refusal(`give 1 to ${publicKeysMax} public keys`)
  const { Encrypter } = await import('age-encryption')
  for (const key of keys) {
    if (/AGE-SECRET-KEY/i.test(key)) throw refusal('this is a private key; give its public key, which begins with age1')
    try {
      new Encrypter().addRecipient(key)
    } catch {
      const why = key.startsWith('age1') ? 'it is mistyped or cut, or needs a plugin' : 'those begin with age1'
      throw refusal(`${JSON.stringify(key.slice(0, 80))} is not a public key of age: ${why}`)
    }
  }
  if (keys.some(isPostQuantum) && !keys.every(isPostQuantum))
    throw refusal(
      'give only post-quantum keys (age1pq1..., age1tagpq1...) or only others, because a mix is as weak as the others',
    )
  return keys
}

/** Reads a key file as `age-keygen` writes it. Throws `InvalidArgument`, whose message never repeats a line of the file. */
export async function readKeyFile(files: Files, path: string): Promise<DecryptionKeys> {
  const refusal = (why: string): NitroError => new NitroError('InvalidArgument', `the key file ${path} ${why}`)
  if (/^AGE-SECRET-KEY/i.test(path))
    throw new NitroError('InvalidArgument', 'give the name of the key file, not the key')
  const bytes = await files.readFile(path)
  if (bytes === undefined) throw refusal('does not exist')
  if (isEncrypted(bytes)) throw refusal('is itself encrypted; if it has a passphrase, decrypt it with "age -d" first')
  const { Decrypter } = await import('age-encryption')
  const privateKeys: string[] = []
  for (const { value, line } of secretsIn(await decodeInput(bytes, path), 'key', `the key file ${path}`)) {
    try {
      new Decrypter().addIdentity(value)
    } catch {
      const what = value.startsWith('age1') ? 'a public key' : 'a cut key or other text'
      throw refusal(`has ${what} in line ${line}, where a private key (AGE-SECRET-KEY-1...) must be`)
    }
    privateKeys.push(value)
  }
  return { path, privateKeys }
}

/** The public keys of a key file. Throws as {@link readKeyFile} does. */
export async function publicKeysOf(files: Files, path: string): Promise<readonly string[]> {
  const { privateKeys } = await readKeyFile(files, path)
  return Promise.all(privateKeys.map((await import('age-encryption')).identityToRecipient))
}

/** Encrypts a stream to checked public keys. */
export async function encrypt(
  plain: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  publicKeys: readonly string[],
): Promise<AsyncIterable<Uint8Array>> {
  const encrypter = new (await import('age-encryption')).Encrypter()
  for (const key of publicKeys) encrypter.addRecipient(key)
  return encrypter.encrypt(streamOf(plain))
}

/** As {@link encrypt}, and also to a new key that is stored nowhere. `keys` has that key, so that the writer can verify the file. */
export async function encryptVerifiably(
  plain: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  publicKeys: readonly string[],
): Promise<{ readonly pieces: AsyncIterable<Uint8Array>; readonly keys: DecryptionKeys }> {
  const age = await import('age-encryption')
  const own = await (publicKeys.some(isPostQuantum) ? age.generateHybridIdentity() : age.generateX25519Identity())
  const pieces = await encrypt(plain, [...publicKeys, await age.identityToRecipient(own)])
  return { pieces, keys: { privateKeys: [own] } }
}

/** The plain text of the file `name`. Throws `InvalidArgument` (no key fits), `SnapshotInvalid`, and the errors of the source. */
export async function* decrypt(
  encrypted: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  keys: DecryptionKeys,
  name: string,
): AsyncIterable<Uint8Array> {
  const age = await import('age-encryption')
  const decrypter = new age.Decrypter()
  for (const key of keys.privateKeys) decrypter.addIdentity(key)
  // The library comes to this identity when none of the others fits. If the writer's own key does not, the file is damaged.
  decrypter.addIdentity({
    async unwrapFileKey(stanzas: readonly Stanza[]) {
      if (keys.path === undefined) return null
      const own = await Promise.all(keys.privateKeys.map(age.identityToRecipient))
      // A post-quantum key has about 2,000 characters.
      const shown = own.map((key) => (isPostQuantum(key) ? `${key.slice(0, 40)}...` : key))
      throw noKeyFits(name, `${keys.path} (public key ${shown.join(', ')})`, stanzas)
    },
  })
  const source = withoutArmor(encrypted)
  try {
    yield* await decrypter.decrypt(streamOf(source))
  } catch (error) {
    throw isNitroError(error) ? error : invalid(`the encrypted file is cut or damaged (${messageOf(error)})`, error)
  } finally {
    await source.return()
  }
}

/** All pieces of a short stream. */
export async function joined(pieces: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const all: Uint8Array[] = []
  for await (const piece of pieces) all.push(piece)
  return concatBytes(all)
}

function noKeyFits(name: string, given: string, stanzas: readonly Stanza[]): NitroError {
  const isForeign = stanzas.every(({ args: [kind = ''] }) => kind === 'scrypt' || kind.startsWith('ssh-'))
  const message = isForeign
    ? `${name} is encrypted with a passphrase or an SSH key; decrypt it with "age -d" first`
    : `${name} is not encrypted to the key in ${given}, or its header is damaged; give the key file of a public key that it was saved with`
  return new NitroError('InvalidArgument', message)
}

/** Passes a binary file on as it is, and decodes an armored one. The first piece has the whole first line. */
async function* withoutArmor(
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let isArmored: boolean | undefined
  let rest = ''
  for await (const piece of pieces) {
    isArmored ??= latin1(piece.subarray(0, armorIntro.length)) === armorIntro
    if (!isArmored) {
      yield piece
      continue
    }
    const lines = (rest + latin1(piece)).split('\n')
    rest = lines.pop() ?? ''
    if (rest.length > 2 * armorIntro.length) throw invalid('a line of the armored file is too long')
    yield Buffer.from(lines.filter((line) => !line.startsWith('-----')).join(''), 'base64')
  }
}

/** A stream that reads a piece only when one is wanted, which keeps memory bounded. */
function streamOf(pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = Symbol.asyncIterator in pieces ? pieces[Symbol.asyncIterator]() : pieces[Symbol.iterator]()
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const step = await iterator.next()
        if (step.done === true) controller.close()
        else controller.enqueue(step.value)
      },
      cancel: async () => void (await iterator.return?.()),
    },
    { highWaterMark: 0 },
  )
}
