/** Reads the parameters that addresses of several schemes share: switches, numbers, secrets and TLS. */
import { messageOf } from '../../../../base/index.ts'
import { decodeInputSync } from '../../../text/decoder.ts'
import { normalizePem, secretIn, type SecretKind } from '../../../text/index.ts'
import { wrongAddress } from './address.ts'
import type { AdapterAddress, AdapterContext } from './api.ts'

type Files = Pick<AdapterContext, 'readFile'>

/** Large enough for a bundle of all public authorities. */
const fileBytesMax = 4 << 20

/** The parameters that {@link tlsOf} reads. */
export const tlsParameters: readonly string[] = ['tls', 'ca', 'cert', 'key', 'server-name']

/** Options for `tls.connect`. The first three are in PEM. */
export interface TlsFiles {
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  readonly servername?: string
}

/** Reads a parameter that is `true` or `false`. */
export function switchOf(address: AdapterAddress, name: string): boolean | undefined {
  const value = address.parameters.get(name)
  if (value === undefined) return undefined
  if (value !== 'true' && value !== 'false') throw wrongAddress(address, `${name} must be true or false`)
  return value === 'true'
}

/** Reads a parameter that is a whole number. */
export function numberOf(address: AdapterAddress, name: string, min: number, max: number): number | undefined {
  const value = address.parameters.get(name)
  if (value === undefined) return undefined
  if (/^\d+$/.test(value) && Number(value) >= min && Number(value) <= max) return Number(value)
  throw wrongAddress(address, `${name} must be a whole number from ${min} to ${max}`)
}

/** Reads the file that a parameter names. The path is not shown if it may be the secret itself. */
async function textOf(address: AdapterAddress, name: string, files: Files): Promise<string | undefined> {
  const path = address.parameters.get(name)
  if (path === undefined) return undefined
  if (path.includes('-----BEGIN')) throw wrongAddress(address, `${name} must be the path of a file, not its content`)
  const bytes = await files.readFile(path, fileBytesMax).catch((error: unknown) => {
    throw wrongAddress(address, `the file that ${name} names can't be read: ${messageOf(error)}`)
  })
  if (bytes === undefined) throw wrongAddress(address, `the file that ${name} names does not exist`)
  return orWrongAddress(address, () => decodeInputSync(bytes, path))
}

/** Reads the file of certificates, keys or credentials that a parameter names. */
export async function fileOf(address: AdapterAddress, name: string, files: Files): Promise<string | undefined> {
  const text = await textOf(address, name, files)
  // Node would take an empty list of authorities for the wish to trust all public ones.
  if (text?.trim() === '') throw wrongAddress(address, `the file that ${name} names is empty`)
  return text && normalizePem(text)
}

/** Reads the one secret in the file that a parameter names. */
export async function secretFileOf(
  address: AdapterAddress,
  name: string,
  kind: SecretKind,
  files: Files,
): Promise<string | undefined> {
  const text = await textOf(address, name, files)
  return text === undefined
    ? undefined
    : orWrongAddress(address, () => secretIn(text, kind, `the file that ${name} names`))
}

function orWrongAddress(address: AdapterAddress, read: () => string): string {
  try {
    return read()
  } catch (error) {
    throw wrongAddress(address, messageOf(error))
  }
}

/**
 * Reads a secret from the address, or from the file that `NAME-file` names. The secret `password` stands
 * before the hosts. Each call reads the file again, so that a rotated secret is found.
 */
export async function secretOf(
  address: AdapterAddress,
  name: 'password' | 'token',
  files: Files,
): Promise<string | undefined> {
  const given = name === 'password' ? address.password : address.parameters.get(name)
  if (given !== undefined && address.parameters.has(`${name}-file`))
    throw wrongAddress(address, `it has both a ${name} and ${name}-file; leave out one`)
  return given ?? secretFileOf(address, `${name}-file`, name, files)
}

/** Returns undefined for plain text. Each of the other parameters implies `tls=true`. */
export async function tlsOf(address: AdapterAddress, files: Files): Promise<TlsFiles | undefined> {
  const { parameters } = address
  const implying = tlsParameters.find((name) => name !== 'tls' && parameters.has(name))
  const isOn = switchOf(address, 'tls') ?? implying !== undefined
  if (!isOn && implying !== undefined) throw wrongAddress(address, `it has both tls=false and ${implying}`)
  if (!isOn) return undefined
  if (parameters.has('cert') !== parameters.has('key')) throw wrongAddress(address, 'cert and key go together')
  const found = {
    ca: await fileOf(address, 'ca', files),
    cert: await fileOf(address, 'cert', files),
    key: await fileOf(address, 'key', files),
    servername: parameters.get('server-name'),
  }
  return Object.fromEntries(Object.entries(found).filter(([, value]) => value !== undefined))
}
