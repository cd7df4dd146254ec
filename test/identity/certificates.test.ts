import { X509Certificate } from 'node:crypto'
import { AsnConvert } from '@peculiar/asn1-schema'
import {
  AttributeTypeAndValue,
  AttributeValue,
  Certificate,
  Name,
  RelativeDistinguishedName,
} from '@peculiar/asn1-x509'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { nodeCertificates as certificates } from '../../src/identity/index.ts'

const day = 86_400_000
const start = Date.UTC(2030, 0, 1)
const authority = await certificates.found(start, start + 7000 * day)
const { publicKey } = certificates.newKey()
const wish = { publicKey, serial: 7, startMs: start, endMs: start + day, hosts: ['db.example.org', '10.0.0.1', '::1'] }

describe('a certificate', () => {
  test('names its holder, whatever characters the name has', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme', minLength: 1, maxLength: 80 }), fc.nat(), async (name, serial) => {
        const holder = `user/${name}`
        const made = await certificates.issue(authority, { ...wish, holder, serial })
        const trust = certificates.trustOf(authority.certificate)
        expect(certificates.read(made)).toMatchObject({
          holder,
          serial,
          trust,
          startMs: wish.startMs,
          endMs: wish.endMs,
        })
      }),
      { numRuns: 60 },
    )
  })

  test('is good for the names and addresses of a member, as other programs see it', async () => {
    const made = new X509Certificate(await certificates.issue(authority, { ...wish, holder: 'member/n1' }))
    expect(made.checkHost('db.example.org')).toBe('db.example.org')
    expect([made.checkIP('10.0.0.1'), made.checkIP('::1'), made.checkIP('10.0.0.2')]).toEqual([
      '10.0.0.1',
      '::1',
      undefined,
    ])
    expect(made.subject).toBe('CN=n1')
  })

  test('is issued by one authority, and none issues itself', async () => {
    const other = await certificates.found(start, start + day)
    const made = await certificates.issue(authority, { ...wish, holder: 'user/ada' })
    expect(certificates.isIssuedBy(made, authority.certificate)).toBe(true)
    expect(certificates.isIssuedBy(made, other.certificate)).toBe(false)
    expect(certificates.isIssuedBy(made, made)).toBe(false)
  })

  const attribute = (type: string) => (utf8String: string) =>
    new AttributeTypeAndValue({ type, value: new AttributeValue({ utf8String }) })
  const [cn, unit] = [attribute('2.5.4.3'), attribute('2.5.4.11')]
  const unusualNames = ['Doe, Jo', 'cy+ci@example.org', 'CORP\\ada', '#1 "Zoë" <李>; ', 'ada\0x', 'eve\nCN=ada']

  test.each([
    { name: 'ada', subject: [[cn('Users')], [cn('ada')]] },
    { name: 'bob', subject: [[cn('bob'), unit('sales')]] },
    { name: 'eve', subject: [[cn('eve')], [unit('x\u2028CN=ada')]] },
    { name: '', subject: [[unit('x\u2028CN=ada')]] },
    { name: '', subject: [] },
    ...unusualNames.map((name) => ({ name, subject: [[cn(name)]] })),
  ])('has the last common name of its subject, without escapes: case %#', ({ name, subject }) => {
    const certificate = AsnConvert.parse(authority.certificate, Certificate)
    certificate.tbsCertificate.subject = new Name(subject.map((part) => new RelativeDistinguishedName(part)))
    expect(certificates.read(new Uint8Array(AsnConvert.serialize(certificate))).commonName).toBe(name)
  })

  test('that is none is refused', () => {
    expect(() => certificates.read(Uint8Array.of(1, 2, 3))).toThrow(
      expect.objectContaining({ code: 'CertificateInvalid' }),
    )
  })
})
