/** Stores the private key for device logins in Node, in a file that only its owner may read. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, randomUUID, sign } from 'node:crypto'
import { link, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { NitroError, messageOf } from '../../base/index.ts'
import type { DeviceKey, DeviceKeys } from '../../base/index.ts'
import { writePrivateFile } from './identity-file.ts'

/** Returns the key store in a folder. The folder and the key are created on first use. */
export function deviceKeysIn(folder: string): DeviceKeys {
  const enrolment = join(folder, 'enrolment.json')
  return {
    key: () => keyAt(join(folder, 'device.key')),
    loadEnrolment: () => contentOf(enrolment),
    saveEnrolment: (text) => writePrivateFile(enrolment, text),
  }
}

async function keyAt(path: string): Promise<DeviceKey> {
  try {
    const privateKey = createPrivateKey((await contentOf(path)) ?? (await createKeyFile(path)))
    const { x = '', y = '' } = createPublicKey(privateKey).export({ format: 'jwk' })
    const options = { key: privateKey, dsaEncoding: 'ieee-p1363' } as const
    return {
      publicKey: Uint8Array.from(Buffer.concat([Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')])),
      sign: async (message) => Uint8Array.from(sign('sha256', message, options)),
    }
  } catch (error) {
    throw new NitroError('InvalidArgument', `cannot use the device's key ${path}: ${messageOf(error)}`, {
      cause: error,
    })
  }
}

async function contentOf(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

/** Creates the key file. If two processes race, the first one's key wins. */
async function createKeyFile(path: string): Promise<string> {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const text = privateKey.export({ format: 'pem', type: 'pkcs8' })
  const own = `${path}.${randomUUID()}`
  await writePrivateFile(own, text)
  try {
    await link(own, path)
    return text
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return await readFile(path, 'utf8')
    throw error
  } finally {
    await rm(own)
  }
}
