/** Finding the secrets in a file among comments, empty lines and wrapped base64. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { secretIn, secretsIn, type SecretKind } from '../../src/text/index.ts'

const joinSecrets = (text: string): string[] => secretsIn(text, 'join secret', 'the file').map(({ value }) => value)
const encoded = (bytes: Uint8Array, form: 'hex' | 'base64'): string => Buffer.from(bytes).toString(form)
/** As `openssl rand -base64` prints it. */
const wrapped = (bytes: Uint8Array): string => encoded(bytes, 'base64').replaceAll(/.{64}(?=.)/g, '$&\n')
const bytesOf = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
const hex = 'f3a9'.repeat(16)

const secrets = fc.oneof(
  bytesOf(32).map((bytes) => encoded(bytes, 'hex')),
  bytesOf(32).map((bytes) => encoded(bytes, 'base64')),
  bytesOf(30).map((bytes) => encoded(Uint8Array.of(0xff, 0xff, 0, ...bytes), 'base64')),
  bytesOf(63).map((bytes) => wrapped(Uint8Array.of(0x40, ...bytes))),
)
const comments = fc.oneof(
  fc.constantFrom('', '  ', ...['#', '/', '-', '=', '*'].map((mark) => mark.repeat(40))),
  fc.constantFrom('#', '# ', '//', '// ', '; ', '-- ').map((mark) => `${mark}the secret of production, since March`),
  fc
    .tuple(fc.constantFrom('#', '# ', '//'), bytesOf(32), fc.constantFrom('hex', 'base64'))
    .map(([mark, bytes, form]) => mark + encoded(bytes, form)),
)

test('comments, blanks and line ends never change the join secrets of a file', async () => {
  const entries = fc.array(fc.tuple(fc.array(comments), secrets, fc.array(comments)), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(entries, fc.constantFrom('\n', '\r\n', '\r', ' \n\t', '\n\n'), (all, lineEnd) => {
      const text = all.flat(2).join('\n').replaceAll('\n', lineEnd)
      expect(joinSecrets(text)).toEqual(all.map(([, secret]) => secret))
    }),
  )
})

test('lines of base64 that are each long enough for a join secret stay separate secrets', () => {
  for (const length of [80, 96, 128]) {
    const text = wrapped(new Uint8Array(length).fill(0x41))
    expect(joinSecrets(text)).toEqual(text.split('\n'))
  }
})

test('a short line is no continuation of a hexadecimal secret', () => {
  expect(joinSecrets(`${hex}\nQUFBQQ==`)).toEqual([hex, 'QUFBQQ=='])
})

test.each<[SecretKind, string, string]>([
  ['token', `#${hex}\n`, `#${hex}`],
  ['join secret', 'only for this demo: use a random secret', 'only for this demo: use a random secret'],
  ['password', 'sesame\r\n\r\n', 'sesame'],
  ['password', '# open sesame\n', '# open sesame'],
  ['password', '########\n# of the database\nopen # sesame \n', 'open # sesame'],
  ['password', `${wrapped(new Uint8Array(128).fill(0x41))}\n`, wrapped(new Uint8Array(128).fill(0x41))],
  ['token', '#old\nnew\n', 'new'],
  ['founding secret', `# for n1 to n3\r\n${hex}\r\n${hex}\r\n`, `${hex}\n${hex}`],
  ['invite', '#nsi1.old\nnsi1.ne\n-w\n# for Ada\n', 'nsi1.ne\n-w'],
])('the %s in %j is %j', (kind, text, secret) => {
  expect(secretIn(text, kind, 'the file')).toBe(secret)
})

test.each<[SecretKind, string, string]>([
  ['join secret', '#'.repeat(40), 'the file holds no join secret, only comments'],
  ['join secret', `#${hex}\n`, 'the file holds no join secret, only comments'],
  ['founding secret', '# put the sesame of your cluster into this file\n', 'holds no founding secret, only comments'],
  ['invite', '#nsi1.sesame', 'the file holds no invite, only comments'],
  ['password', '\n', 'the file holds no password'],
  ['password', '#sesame\nother\n', 'the file, line 1 may be a comment or the password'],
  ['password', 'ada\n\nsesame\n', 'the file must hold one password, but has text in lines 1 and 3'],
  ['token', `${hex}\n${hex}\n`, 'the file must hold one token'],
])('a file of the kind %s with %j is refused without being quoted', (kind, text, message) => {
  expect(() => secretIn(text, kind, 'the file')).toThrow(message)
  expect(() => secretIn(text, kind, 'the file')).not.toThrow(/sesame|f3a9/)
})
