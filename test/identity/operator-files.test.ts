/** Reading operator-supplied certificates from the file layouts that people use. */
import { X509Certificate, createPublicKey } from 'node:crypto'
import { beforeAll, describe, expect, test } from 'vitest'
import { readOperatorAuthorities, readOperatorPair, ticketKeysFor } from '../../src/identity/index.ts'
import { TestAuthority, endMs, pkcs8 } from './test-authority.ts'
import type { IssuedPair } from './test-authority.ts'

const nowMs = Date.UTC(2026, 0)
let authority: TestAuthority
let ec: IssuedPair
let rsa: IssuedPair
beforeAll(async () => {
  authority = await TestAuthority.found()
  ec = await authority.issue({ hosts: ['nitro.example.com', '*.apps.example.com'] })
  rsa = await authority.issue({ rsaBits: 2048 })
})

const read = (...texts: string[]) => readOperatorPair(texts, nowMs)
/** The reason for which files are refused. */
const refusal = (...texts: string[]): Promise<string> =>
  read(...texts).then(
    () => 'taken',
    (error: Error) => error.message,
  )

/** Whether what was read is this certificate, with its key. */
function isPair({ key, certificates }: { key: string; certificates: string }, wanted: IssuedPair): boolean {
  const own = new X509Certificate(certificates)
  const isFitting = own.publicKey.equals(createPublicKey(key))
  return isFitting && own.fingerprint256 === new X509Certificate(wanted.certificate).fingerprint256
}

const parameters = '-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----'

describe('a certificate and its key are found', () => {
  const forms: [string, () => readonly string[]][] = [
    ['in two files', () => [ec.certificate, pkcs8(ec.key)]],
    ['in one file, the key first', () => [pkcs8(ec.key) + ec.certificate]],
    ['in files that were taken for each other', () => [pkcs8(ec.key), ec.certificate]],
    [
      'behind the issuer and a stranger',
      () => [authority.certificate + rsa.certificate + ec.certificate, pkcs8(ec.key)],
    ],
    [
      'with line ends of Windows',
      () => [ec.certificate.replaceAll('\n', '\r\n'), pkcs8(ec.key).replaceAll('\n', '\r\n')],
    ],
    ['behind a byte order mark', () => [`\uFEFF${ec.certificate}`, `\uFEFF${pkcs8(ec.key)}`]],
    [
      'behind other text',
      () => [`Subject: CN = x\r\n-----\n${ec.certificate}`, `Bag Attributes\n  id: 1\n${pkcs8(ec.key)}`],
    ],
    ['with indented lines', () => [ec.certificate.replaceAll(/^/gm, '    '), pkcs8(ec.key)]],
    ['without a last line end', () => [ec.certificate.trimEnd(), pkcs8(ec.key).trimEnd()]],
    [
      'with an EC key in the older form, behind its parameters',
      () => [ec.certificate, `${parameters}\n${ec.key.export({ format: 'pem', type: 'sec1' })}`],
    ],
  ]
  test.each(forms)('%s', async (_name, texts) => {
    expect(isPair(await read(...texts()), ec)).toBe(true)
  })

  test('with an RSA key in the older form', async () => {
    expect(isPair(await read(rsa.certificate, rsa.key.export({ format: 'pem', type: 'pkcs1' })), rsa)).toBe(true)
  })

  test('and it is the certificate that counts now if there are several for one key', async () => {
    const old = await authority.issue({ endMs: nowMs - 1_000 })
    expect(isPair(await read(old.certificate + ec.certificate, pkcs8(old.key) + pkcs8(ec.key)), ec)).toBe(true)
  })
})

test('the end and the hosts of a certificate are known, and its chain leaves out the last authority', async () => {
  const pair = await read(authority.certificate + ec.certificate, pkcs8(ec.key))
  expect(pair.endMs).toBe(endMs)
  const hosts = ['nitro.example.com', 'NITRO.example.com', 'a.apps.example.com', 'example.com', 'a.b.apps.example.com']
  expect(hosts.map((host) => pair.covers(host))).toEqual([true, true, true, false, false])
  expect(pair.certificates.match(/BEGIN/g)).toHaveLength(1)
})

describe('a pair is refused', () => {
  test('if the key is that of another certificate', async () => {
    expect(await refusal(ec.certificate, pkcs8(rsa.key))).toBe('the key does not fit the certificate')
  })

  test('out of its time', async () => {
    const old = await authority.issue({ endMs: nowMs - 1_000 })
    expect(await refusal(old.certificate, pkcs8(old.key))).toMatch(/^the certificate ended at Dec 31 23:59:59 2025/)
    const early = await authority.issue({ startMs: nowMs + 1_000 })
    expect(await refusal(early.certificate, pkcs8(early.key))).toMatch(
      /^the certificate begins only at Jan {2}1 00:00:01/,
    )
  })

  test('with the command that helps if the key has a password, in both forms', async () => {
    const secret = { format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' } as const
    const reason = /^the key is protected by a password; "openssl pkey /
    expect(await refusal(ec.certificate, ec.key.export({ ...secret, type: 'pkcs8' }))).toMatch(reason)
    expect(await refusal(rsa.certificate, rsa.key.export({ ...secret, type: 'pkcs1' }))).toMatch(reason)
  })

  test('if something is missing, cut off, or no use to TLS', async () => {
    expect(await refusal('', pkcs8(ec.key))).toBe('there is no certificate in PEM form')
    expect(await refusal(ec.certificate)).toBe('there is no private key in PEM form')
    expect(await refusal(ec.certificate.slice(0, 200), pkcs8(ec.key))).toBe('there is no certificate in PEM form')
    expect(await refusal(ec.certificate.replace(/\n.{64}\n/, '\n'), pkcs8(ec.key))).toMatch(
      /^a certificate cannot be read: /,
    )
    const short = await authority.issue({ rsaBits: 512 })
    expect(await refusal(short.certificate, pkcs8(short.key))).toMatch(/^the pair cannot be read: .*key too small/i)
  })
})

describe('authorities', () => {
  test('are taken together, whatever stands between them', async () => {
    const other = await TestAuthority.found()
    const file = `\uFEFFfirst\r\n${authority.certificate.replaceAll('\n', '\r\n')}second\r\n${other.certificate}`
    expect(readOperatorAuthorities([file])).toHaveLength(2)
  })

  test('are refused if one is none', () => {
    expect(() => readOperatorAuthorities([authority.certificate + ec.certificate])).toThrow(
      /CN=somebody is not that of/,
    )
    expect(() => readOperatorAuthorities([''])).toThrow('there is no certificate in PEM form')
  })

  test('give other keys for tickets, of the same length', () => {
    const keys = new Uint8Array(48).fill(1)
    expect(ticketKeysFor(keys, ['a'])).toHaveLength(48)
    expect(ticketKeysFor(keys, ['a'])).not.toEqual(ticketKeysFor(keys, ['b']))
  })
})
