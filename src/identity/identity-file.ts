/**
 * Reads and writes identity files: a JSON object with key, certificate, authority and endpoints, readable only by its
 * owner. Anyone who has the file can authenticate as its user until the certificate expires or is revoked. A signing
 * key does not expire.
 */
import { X509Certificate, createPrivateKey, randomUUID } from 'node:crypto'
import { chmod, chown, mkdir, readFile, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fields, NitroError, fromHex, hex, messageOf, signingSecretBytes } from '../../base/index.ts'
import type { IdentityKey } from '../../base/index.ts'
import { decodeInput } from '../text/index.ts'
import { signingKeyOf } from './signing-key.ts'

/** What is in a file. Bytes are DER. */
export interface IdentityFile {
  readonly key: Uint8Array
  readonly certificate: Uint8Array
  readonly authority: Uint8Array
  readonly endpoints: readonly string[]
  /** During a rotation, before the switch: the new authority, and its certificate for the same key. */
  readonly next?: { readonly certificate: Uint8Array; readonly authority: Uint8Array } | undefined
  /** During a rotation, after the switch: the old authority. */
  readonly previous?: Uint8Array | undefined
  /** The key and certificate from before a renewal at `renewedAt`, which may be the addresses of a trial restore. */
  readonly former?:
    | { readonly key: Uint8Array; readonly certificate: Uint8Array; readonly renewedAt: readonly string[] }
    | undefined
  /** On BFT: the key with which the user signs commands. Renewals and rotations leave it as it is. */
  readonly signing?: IdentityKey | undefined
}

const format = 1
const ownerOnly = 0o600

/**
 * Returns the path where the CLI stores the logged-in user's identity, following the XDG Base Directory Specification.
 */
export function identityPath(environment: Readonly<Record<string, string | undefined>>): string | undefined {
  const { XDG_CONFIG_HOME: configured = '', HOME: home = '' } = environment
  if (configured === '' && home === '') return undefined
  return join(configured === '' ? join(home, '.config') : configured, 'nitrostate', 'identity.json')
}

/** Reads an identity file; undefined if there is none. Throws `InvalidArgument` for a file that is no identity. */
export async function readIdentityFile(path: string): Promise<IdentityFile | undefined> {
  let text: string
  try {
    text = await decodeInput(await readFile(path), 'the file')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new NitroError('InvalidArgument', `cannot read the identity file ${path}: ${messageOf(error)}`, {
      cause: error,
    })
  }
  try {
    const fields = new Fields(JSON.parse(text), 'the file')
    if (fields.count('format') !== format) {
      throw new NitroError('UnsupportedFormat', `the identity file ${path} is of a later release`)
    }
    const bytes = (name: string, of = fields): Uint8Array => Uint8Array.from(Buffer.from(of.text(name), 'base64'))
    const key = bytes('key')
    const certificate = bytes('certificate')
    const authority = bytes('authority')
    const within = fields.has('next') ? fields.within('next') : undefined
    const next = within && { certificate: bytes('certificate', within), authority: bytes('authority', within) }
    const previous = fields.has('previous') ? bytes('previous') : undefined
    const kept = fields.has('former') ? fields.within('former') : undefined
    const former = kept && {
      key: bytes('key', kept),
      certificate: bytes('certificate', kept),
      renewedAt: kept.texts('renewedAt'),
    }
    // Parse them now. Otherwise a damaged file would look like an unreachable cluster.
    createPrivateKey({ key: Buffer.from(key), format: 'der', type: 'pkcs8' })
    for (const one of [certificate, authority, next?.certificate, next?.authority, previous, former?.certificate])
      if (one !== undefined) new X509Certificate(one)
    return {
      key,
      certificate,
      authority,
      endpoints: fields.texts('endpoints'),
      ...(next && { next }),
      ...(previous && { previous }),
      ...(former && { former }),
      ...(fields.has('signing') && { signing: readSigning(fields.within('signing')) }),
    }
  } catch (error) {
    if (error instanceof NitroError && error.code === 'UnsupportedFormat') throw error
    const message = `${path} is no identity file: ${messageOf(error)}; get another with "nitrostate login"`
    throw new NitroError('InvalidArgument', message, { cause: error })
  }
}

function readSigning(fields: Fields): IdentityKey {
  const secret = Uint8Array.from(Buffer.from(fields.text('key'), 'base64'))
  const clusterId = fromHex(fields.text('clusterId'))
  if (secret.length !== signingSecretBytes || clusterId === undefined) throw new Error('its signing key is damaged')
  signingKeyOf(secret)
  return {
    secret,
    clusterId,
    epoch: fields.count('epoch'),
    ...(fields.has('members') && { members: fields.texts('members') }),
    ...(fields.has('isRequired') && { isRequired: fields.isTrue('isRequired') }),
  }
}

/** Replaces an identity file, or makes it with its directories. */
export async function writeIdentityFile(path: string, content: IdentityFile): Promise<void> {
  await writePrivateFile(path, textOf(content))
}

/**
 * Stores news in an identity file that others may use too, so it keeps its owner, group and mode, and a link stays a link.
 * Where the system refuses that, the file is replaced as by {@link writeIdentityFile}.
 */
export async function updateIdentityFile(path: string, content: IdentityFile): Promise<void> {
  const text = textOf(content)
  await replaceContent(path, text).catch(() => writePrivateFile(path, text))
}

async function replaceContent(path: string, text: string): Promise<void> {
  const target = await realpath(path)
  const { uid, gid, mode } = await stat(target)
  const temporary = `${target}.${randomUUID()}`
  try {
    await writeFile(temporary, text, { mode: ownerOnly })
    await chown(temporary, uid, gid)
    await chmod(temporary, mode)
    await rename(temporary, target)
  } finally {
    await rm(temporary, { force: true })
  }
}

function textOf(content: IdentityFile): string {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
  const { key, certificate, authority, endpoints, next, previous, former, signing } = content
  const json = {
    format,
    endpoints,
    certificate: text(certificate),
    authority: text(authority),
    key: text(key),
    next: next && { certificate: text(next.certificate), authority: text(next.authority) },
    previous: previous && text(previous),
    former: former && { ...former, key: text(former.key), certificate: text(former.certificate) },
    signing: signing && {
      key: text(signing.secret),
      clusterId: hex(signing.clusterId),
      epoch: signing.epoch,
      members: signing.members,
      isRequired: signing.isRequired,
    },
  }
  return `${JSON.stringify(json, null, 2)}\n`
}

/** Throws `InvalidArgument` if `path` is not writable. Call it first, so that a single-use invite is not wasted. */
export async function checkIdentityPath(path: string): Promise<void> {
  try {
    await checkWritable(path)
  } catch (error) {
    const message = `cannot write the identity file ${path}: ${messageOf(error)}; name another one with --identity`
    throw new NitroError('InvalidArgument', message, { cause: error })
  }
}

/** Throws the system's error if {@link writePrivateFile} would fail. */
export async function checkWritable(path: string): Promise<void> {
  const probe = `${path}.${randomUUID()}`
  await writePrivateFile(probe, '')
  await rm(probe)
  const there = await stat(path).catch(() => undefined)
  if (there?.isDirectory() === true) throw new Error('it is a directory')
}

/** Atomically writes a file that only its owner may read, creating its directories if needed. */
export async function writePrivateFile(path: string, content: string | Uint8Array): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  // Two CLI processes may renew at the same time, so each uses its own temporary file.
  const temporary = `${path}.${randomUUID()}`
  await writeFile(temporary, content, { mode: ownerOnly })
  await chmod(temporary, ownerOnly)
  try {
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary)
    throw error
  }
}
