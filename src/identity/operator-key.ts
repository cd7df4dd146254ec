/**
 * Creates and reads the Ed25519 operator key, which must sign every membership change of a BFT cluster. It is stored as
 * PEM, so it can be managed like any other key.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, sign } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { NitroError, hex, messageOf } from '../../base/index.ts'
import { decodeInput, normalizePem } from '../text/index.ts'

const publicBytes = 32
const ownerOnly = 0o600

export interface OperatorKey {
  /** 64 hexadecimal digits, for `--operator`. */
  readonly publicKey: string
  sign(text: Uint8Array): Uint8Array
}

/** Makes a key, and writes its file. Throws `InvalidArgument` if there is a file already, or none can be written. */
export async function makeOperatorKey(path: string): Promise<OperatorKey> {
  const { privateKey } = generateKeyPairSync('ed25519')
  const text = privateKey.export({ format: 'pem', type: 'pkcs8' })
  try {
    await writeFile(path, text, { flag: 'wx', mode: ownerOnly })
  } catch (error) {
    throw new NitroError('InvalidArgument', `cannot write a new key to ${path}: ${messageOf(error)}`, { cause: error })
  }
  return keyIn(text, path)
}

/** Reads the file of a key. Throws `InvalidArgument`. */
export async function readOperatorKey(path: string): Promise<OperatorKey> {
  try {
    return keyIn(await decodeInput(await readFile(path), 'the file'), path)
  } catch (error) {
    const message = `cannot read the operator's key from ${path}: ${messageOf(error)}`
    throw new NitroError('InvalidArgument', message, { cause: error })
  }
}

function keyIn(text: string, path: string): OperatorKey {
  if (!text.includes('PRIVATE KEY')) throw new NitroError('InvalidArgument', 'it holds no private key')
  if (!text.includes('-----END')) throw new NitroError('InvalidArgument', 'the end of the key is missing')
  const key = createPrivateKey(normalizePem(text))
  if (key.asymmetricKeyType !== 'ed25519') throw new NitroError('InvalidArgument', `${path} holds no Ed25519 key`)
  const der = createPublicKey(key).export({ format: 'der', type: 'spki' })
  return { publicKey: hex(der.subarray(-publicBytes)), sign: (message) => sign(null, message, key) }
}
