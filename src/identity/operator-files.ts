/**
 * Parses and validates the TLS certificates and keys that an operator supplies as PEM files. It tolerates CRLF,
 * text between blocks, certificates in any order, and the key in either file.
 */
import { X509Certificate, createHash, createPrivateKey } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { isIP } from 'node:net'
import { NitroError, messageOf } from '../../base/index.ts'
import { normalizePem } from '../text/index.ts'

/** A private key and its matching certificate chain, in PEM. */
export interface OperatorPair {
  readonly key: string
  readonly certificates: string
  /** Such as `rsa` or `ec`. */
  readonly keyType: string | undefined
  /** The expiry, as wall-clock time in ms since 1970. */
  readonly endMs: number
  /** The host names and wildcards that the certificate is for, in lower case. */
  readonly names: readonly string[]
  /** Whether the certificate is for a host name. */
  covers(host: string): boolean
  coversAddress(address: string): boolean
  /** Whether one of these authorities has issued the certificate, or one of its intermediates. */
  isIssuedBy(authorities: readonly string[]): boolean
}

interface Block {
  readonly label: string
  readonly text: string
}

const blocks = /-----BEGIN ([A-Z0-9 ]+)-----[^]*?-----END \1-----/g
const isEncrypted = /^-----BEGIN ENCRYPTED|^Proc-Type:.*ENCRYPTED/m

/**
 * Finds a key and its certificate in the contents of one or more files. Throws `CertificateInvalid` with the reason if
 * no pair is valid at `nowMs`.
 */
export async function readOperatorPair(contents: readonly string[], nowMs: number): Promise<OperatorPair> {
  const found = contents.flatMap(blocksOf)
  const certificates = certificatesOf(found)
  const keys = keysOf(found)
  if (certificates.length === 0) throw invalid('there is no certificate in PEM form')
  const fitting = certificates.flatMap((own) => {
    const key = keys.find((one) => own.checkPrivateKey(one))
    return key === undefined ? [] : [{ own, key, ...datesOf(own) }]
  })
  // The files may hold both a renewed certificate and the old one, for the same key.
  const [newest] = fitting.sort((a, b) => Number(isNow(b, nowMs)) - Number(isNow(a, nowMs)) || b.endMs - a.endMs)
  if (newest === undefined) throw invalid('the key does not fit the certificate')
  const { own, key, startMs, endMs } = newest
  if (endMs < nowMs) throw invalid(`the certificate ended at ${own.validTo}`)
  if (startMs > nowMs) throw invalid(`the certificate begins only at ${own.validFrom}`)
  const chain = chainOf(own, certificates)
  const pair = {
    key: key.export({ format: 'pem', type: 'pkcs8' }),
    certificates: chain.join(''),
  }
  await checkUse(pair)
  return {
    ...pair,
    keyType: key.asymmetricKeyType,
    endMs,
    names: namesOf(own),
    covers: (host) => own.checkHost(host) !== undefined,
    coversAddress: (address) => isIP(address) !== 0 && !address.includes('%') && own.checkIP(address) !== undefined,
    isIssuedBy: (authorities) =>
      authorities.some((text) => chain.some((one) => isIssuer(new X509Certificate(text), one))),
  }
}

/** As in `checkHost`, the common name counts only if there is no alternative name. */
function namesOf({ subjectAltName = '', subject = '' }: Partial<X509Certificate>): readonly string[] {
  const names = subjectAltName.match(/(?<=(?:^|, )DNS:)[^,]+/g) ?? subject.match(/(?<=^CN=).+/gm) ?? []
  return names.map((name) => name.toLowerCase())
}

/** Whether a file ends within a PEM block, as it does while it is being written. */
export function isCutOff(content: string): boolean {
  return content.replaceAll(blocks, '').includes('-----BEGIN')
}

/** The certificates of authorities in files, PEM. Throws `CertificateInvalid`. */
export function readOperatorAuthorities(contents: readonly string[]): readonly string[] {
  const authorities = certificatesOf(contents.flatMap(blocksOf))
  if (authorities.length === 0) throw invalid('there is no certificate in PEM form')
  for (const one of authorities) {
    const name = one.subject.replaceAll('\n', ', ')
    if (!one.ca) throw invalid(`the certificate of ${name} is not that of an authority`)
  }
  return authorities.map((one) => (authorities.some((issuer) => isIssuer(issuer, one)) ? String(one) : asAnchor(one)))
}

/**
 * OpenSSL verifies a chain up to its root, unless an intermediate carries a trust setting. This appends one, in DER: a
 * sequence with the sequence of trusted purposes, here only clientAuth (1.3.6.1.5.5.7.3.2).
 */
function asAnchor({ raw }: X509Certificate): string {
  const trusted = Buffer.concat([raw, Buffer.from('300c300a06082b06010505070302', 'hex')])
  const lines = trusted.toString('base64').replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`
}

/** Derives TLS session ticket keys that differ for each list of authorities. */
export function ticketKeysFor(keys: Uint8Array, authorities: readonly string[]): Uint8Array {
  return createHash('sha512').update(keys).update(authorities.join('')).digest().subarray(0, keys.length)
}

function blocksOf(content: string): readonly Block[] {
  return [...normalizePem(content).matchAll(blocks)].map(([whole, label = '']) => ({ label, text: `${whole}\n` }))
}

function certificatesOf(found: readonly Block[]): readonly X509Certificate[] {
  const texts = found.filter(({ label }) => label.endsWith('CERTIFICATE')).map(({ text }) => text)
  return [...new Set(texts)].map((text) => readable('a certificate', () => new X509Certificate(text)))
}

function keysOf(found: readonly Block[]): readonly KeyObject[] {
  const texts = found.filter(({ label }) => label.endsWith('PRIVATE KEY')).map(({ text }) => text)
  if (texts.length === 0) throw invalid('there is no private key in PEM form')
  if (texts.some((text) => isEncrypted.test(text))) {
    throw invalid('the key is protected by a password; "openssl pkey -in KEY -out PLAIN" writes one without')
  }
  return texts.map((text) => readable('the key', () => createPrivateKey(text)))
}

function readable<T>(what: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw invalid(`${what} cannot be read: ${messageOf(error)}`, error)
  }
}

/** Returns a certificate and its intermediates in order. The root is omitted, since the verifier has it. */
function chainOf(own: X509Certificate, all: readonly X509Certificate[]): readonly X509Certificate[] {
  const chain = [own]
  for (;;) {
    const last = chain.at(-1) as X509Certificate
    const next = isIssuer(last, last) ? undefined : all.find((one) => !chain.includes(one) && isIssuer(one, last))
    if (next === undefined || isIssuer(next, next)) return chain
    chain.push(next)
  }
}

function isIssuer(issuer: X509Certificate, one: X509Certificate): boolean {
  return one.checkIssued(issuer) && one.verify(issuer.publicKey)
}

function datesOf({ validFrom, validTo }: X509Certificate): { readonly startMs: number; readonly endMs: number } {
  return { startMs: Date.parse(validFrom), endMs: Date.parse(validTo) }
}

function isNow({ startMs, endMs }: ReturnType<typeof datesOf>, nowMs: number): boolean {
  return startMs <= nowMs && nowMs <= endMs
}

/** TLS refuses some keys that can be read, such as short ones. */
async function checkUse({ key, certificates }: { key: string; certificates: string }): Promise<void> {
  const { createSecureContext } = await import('node:tls')
  readable('the pair', () => createSecureContext({ key, cert: certificates }))
}

function invalid(why: string, cause?: unknown): NitroError {
  return new NitroError('CertificateInvalid', why, { cause })
}
