/**
 * The signing key of a device in a browser, generated with Web Crypto and stored in IndexedDB. It is not extractable:
 * the page can sign with the private key but cannot read it.
 */
import { NitroError, messageOf, systemScheduler } from '../../../base/index.ts'
import type { DeviceKey } from '../../../base/index.ts'
import { resultOf, open, transact } from './indexed-db.ts'
import type { IndexedDatabases, Store } from './indexed-db.ts'

interface Pair {
  readonly privateKey: object
  readonly publicKey: object
}

/** The subset of https://w3c.github.io/webcrypto/#subtlecrypto-interface that is used here. */
interface Subtle {
  generateKey(algorithm: object, isExtractable: boolean, uses: readonly string[]): Promise<Pair>
  exportKey(format: 'raw', key: object): Promise<ArrayBuffer>
  sign(algorithm: object, key: object, message: Uint8Array): Promise<ArrayBuffer>
}

/** The browser globals that are used here. */
interface KeyGlobals {
  readonly crypto?: { readonly subtle?: Subtle | undefined } | undefined
  readonly indexedDB?: IndexedDatabases | undefined
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256' }
const signing = { name: 'ECDSA', hash: 'SHA-256' }
const store = 'keys'
const own = 'device'
const enrolment = 'enrolment'

/**
 * Returns the device key that goes with the database `name`. All pages of an origin share it. Throws `InvalidArgument`,
 * `Unavailable`.
 */
export async function keyOfDevice(name: string): Promise<DeviceKey> {
  const { crypto, indexedDB } = globalThis as unknown as KeyGlobals
  const subtle = crypto?.subtle
  if (subtle === undefined || indexedDB === undefined) {
    throw new NitroError('InvalidArgument', 'browsers keep keys only for pages that came over https, or from localhost')
  }
  try {
    // A transaction commits as soon as anything else is awaited, so generate the key before it begins.
    const made = await subtle.generateKey(algorithm, false, ['sign', 'verify'])
    const { privateKey, publicKey } = await loadOrStore(name, made)
    const point = new Uint8Array(await subtle.exportKey('raw', publicKey))
    return {
      // Drop the prefix byte of the uncompressed point.
      publicKey: point.slice(1),
      sign: async (message) => new Uint8Array(await subtle.sign(signing, privateKey, message)),
    }
  } catch (error) {
    throw new NitroError('Unavailable', `this browser cannot store a key: ${messageOf(error)}`, { cause: error })
  }
}

/** Returns the text that is stored beside the key of the device `name`, if any. */
export async function loadEnrolment(name: string): Promise<string | undefined> {
  const text = await withKeys(name, (keys) => resultOf(keys.get(enrolment)))
  return typeof text === 'string' ? text : undefined
}

export async function saveEnrolment(name: string, text: string): Promise<void> {
  await withKeys(name, (keys) => resultOf(keys.put(text, enrolment)))
}

/** Returns the stored key pair, or stores `made` if there is none. If two pages race, the first one wins. */
function loadOrStore(name: string, made: Pair): Promise<Pair> {
  return withKeys(name, async (keys) => {
    const known = await resultOf(keys.get(own))
    if (known !== undefined) return known as Pair
    await resultOf(keys.put(made, own))
    return made
  })
}

async function withKeys<T>(name: string, work: (keys: Store) => Promise<T>): Promise<T> {
  const { indexedDB } = globalThis as unknown as KeyGlobals
  if (indexedDB === undefined) throw new NitroError('InvalidArgument', 'this browser keeps no database for this page')
  const database = await open(indexedDB, `${name}-device`, [store], systemScheduler)
  try {
    return await transact(database, [store], ['readwrite', 'strict'], work)
  } finally {
    database.close()
  }
}
