import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { inviteWithoutKey, isNitroError } from '../../base/index.ts'
import { decodeInvite, encodeInvite } from '../../src/identity/index.ts'

const invitation = fc.record({
  endpoints: fc.array(fc.constantFrom('10.0.0.1:7401', 'db.example.org:7401', '[2001:db8::1]:7401'), { maxLength: 64 }),
  trust: fc.uint8Array({ minLength: 16, maxLength: 16 }).map((bytes) => Buffer.from(bytes).toString('hex')),
  number: fc.nat(),
  secret: fc.uint8Array({ minLength: 16, maxLength: 16 }),
})

const reasonOf = (text: string): unknown => {
  try {
    return decodeInvite(text)
  } catch (error) {
    if (isNitroError(error, 'InviteInvalid')) return error.message
    throw error
  }
}

describe('an invite', () => {
  test('is read as it was made, also with what mail and terminals put into it', async () => {
    await fc.assert(
      fc.property(invitation, fc.constantFrom('\n', '\r\n', ' ', '\u00a0', '\ufeff'), fc.nat(200), (one, gap, at) => {
        const text = encodeInvite(one)
        const pasted = ` "${text.slice(0, at)}${gap}${text.slice(at)}"\r\n`
        expect([decodeInvite(text), decodeInvite(pasted)]).toEqual([one, one])
      }),
    )
  })

  test.each(['npx nitrostate login ', 'NITROSTATE_INVITE=', '\u201c', '\u200b', '<'])(
    'is read behind "%s"',
    (before) => {
      const one = { endpoints: ['10.0.0.1:7401'], trust: '0f'.repeat(16), number: 7, secret: new Uint8Array(16) }
      const text = encodeInvite(one)
      expect(decodeInvite(`${before}${text}\u201d\n`)).toEqual(one)
      expect(decodeInvite(`${text}\n${text}`)).toEqual(one)
    },
  )

  test('is read although the unused bits of its last letter are set', () => {
    const one = { endpoints: ['10.0.0.1:7401'], trust: '0f'.repeat(16), number: 7, secret: new Uint8Array(16) }
    const text = encodeInvite(one)
    const next = String.fromCharCode(text.charCodeAt(text.length - 1) + 1)
    expect(decodeInvite(text.slice(0, -1) + next)).toEqual(one)
  })

  test('of which a part is missing, or a character wrong, is refused', async () => {
    await fc.assert(
      fc.property(invitation, fc.nat(), fc.nat(), (one, at, by) => {
        const text = encodeInvite(one)
        const place = 5 + (at % (text.length - 6))
        const letter = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'.charAt(by % 52)
        expect(reasonOf(text.slice(0, place))).toMatch(/copy all of it/)
        if (text[place] !== letter)
          expect(reasonOf(text.slice(0, place) + letter + text.slice(place + 1))).toMatch(/copy all of it/)
      }),
    )
  })

  test.each(['', 'hello', 'nsi2.AAAA', 'nsi1.', 'nsi1.AAAAAAAA'])('is not "%s"', (text) => {
    expect(reasonOf(text)).toMatch(/an invite begins with nsi1|copy all of it/)
  })
})

describe('an invite with a key', () => {
  const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
  const key = fc.record({
    user: fc.string({ unit: 'grapheme', maxLength: 20 }),
    clusterId: bytes(32),
    epoch: fc.nat(),
    secret: bytes(32),
    isStanding: fc.boolean(),
  })

  test('is read as it was made, also when it is broken into lines or pasted twice', async () => {
    await fc.assert(
      fc.property(invitation, key, fc.nat(400), (one, key, at) => {
        const text = encodeInvite({ ...one, key })
        for (const pasted of [text, `${text.slice(0, at)}\n${text.slice(at)}`, `${text}\n${text}`, `${text}.`])
          expect(decodeInvite(pasted)).toEqual({ ...one, key })
      }),
    )
  })

  test('shows members and release 0.2.0 the invite without the key', async () => {
    await fc.assert(
      fc.property(invitation, key, fc.nat(400), (one, key, at) => {
        const text = encodeInvite({ ...one, key })
        expect(inviteWithoutKey(`${text.slice(0, at)} ${text.slice(at)}`)).toBe(`${encodeInvite(one)}.`)
        // That release decodes what stands between the first two prefixes.
        const decoded = (from: string) => Buffer.from(from.split('nsi1.')[1], 'base64url')
        expect(decoded(text)).toEqual(decoded(encodeInvite(one)))
      }),
    )
  })

  test('is refused if its key is cut off, or belongs to another invite', async () => {
    await fc.assert(
      fc.property(invitation, key, fc.nat(), (one, key, at) => {
        const text = encodeInvite({ ...one, key })
        const start = text.lastIndexOf('nsi1.') + 'nsi1.'.length
        expect(reasonOf(text.slice(0, start + (at % (text.length - start - 1))))).toMatch(/copy all of it/)
        const other = encodeInvite({ ...one, number: one.number + 1 })
        expect(reasonOf(`${other}.nsi1.${text.slice(start)}`)).toMatch(/copy all of it/)
      }),
    )
  })
})
