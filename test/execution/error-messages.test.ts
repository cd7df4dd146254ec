import { inspect } from 'node:util'
import { expect, test } from 'vitest'
import { NitroError, utf8 } from '../../base/index.ts'
import { describeKeys } from '../../execution/auth/describe-keys.ts'
import { documentBounds, documentsBounds } from '../../execution/format/document-key.ts'
import { decodeResult, errorResult, explainedResult, withoutMessage } from '../../execution/index.ts'

function messageIn(bytes: Uint8Array): string | undefined {
  const result = decodeResult(bytes)
  return result.ok ? undefined : result.error.message
}

test.each([
  ['LimitExceeded', { name: 'leases', limit: 2 }, 'too many leases: the limit leases is 2'],
  ['LimitExceeded', { name: 'constructor', limit: 2 }, 'the limit constructor of 2 is exceeded'],
  ['LimitExceeded', {}, 'A count or a size is above its limit.'],
  ['ProtocolMismatch', { program: 'documents' }, 'a cluster that runs BFT has no documents'],
  ['NotFound', { stream: utf8('shop/\n') }, 'there is no stream "shop/\\n"'],
  ['UserNotFound', { name: 'a b' }, 'there is no user "a b"'],
] as const)('a stored answer %s with %o is explained by its details', (code, details, message) => {
  expect(messageIn(errorResult(new NitroError(code, 'not stored', { details })))).toBe(message)
})

test('a result without its message has the bytes that the machine stores', () => {
  const error = new NitroError('NotFound', 'it is gone', { details: { key: utf8('k') } })
  expect(messageIn(explainedResult(error))).toBe('it is gone')
  expect(withoutMessage(explainedResult(error))).toEqual(errorResult(error))
  expect(withoutMessage(errorResult(error))).toEqual(errorResult(error))
})

test('the receiver escapes and bounds the message of a node', () => {
  const message = messageIn(explainedResult(new NitroError('Unavailable', '\u001b[2J'.repeat(10_000))))
  expect(message).toMatch(/^\\u001b\[2J[ -~]+\.\.\.$/)
  expect(message).toHaveLength(2048 + '...'.length)
})

test('reserved keys are described as the documents and streams that they stand for', () => {
  expect(describeKeys(...documentBounds('notes'))).toBe('the document "notes"')
  expect(describeKeys(...documentsBounds('notes/'))).toBe('the documents with the prefix "notes/"')
  expect(describeKeys('\0nshop/records/users/ra', '\0nshop/records/users/ra\0')).toBe('the records "shop/users"')
  expect(describeKeys('\0nshop/settings/app/', '\0nshop/settings/app0')).toBe('the settings "shop/app"')
  expect(describeKeys('\0nshop/streams/', '\0nshop/streams0')).toBe('the streams with the prefix "shop/"')
})

test.each([
  ['sessions/=abc', 'sessions/=...'],
  ['limits/=5-in-1000/=a"b', 'limits/=...'],
  ['tokens/3f2b8c1e-7a4d-4e9f-b6c5-0d1e2f3a4b5c/user', 'tokens/3f2b.../user'],
  ['shop/customer-notification-settings/42', 'shop/customer-notification-settings/42'],
])('a message shows the key %s as %s', (key, shown) => {
  expect(describeKeys(key, `${key}\0`)).toBe(`the key "${shown}"`)
  const missing = new NitroError('NotFound', '', { details: { key: utf8(key) } })
  expect(messageIn(errorResult(missing))).toBe(`there is no key "${shown}"`)
})

test("the receiver keeps a session's id out of logs, also in the message of an older member, but code can read it", () => {
  const details = { user: 'ada', access: 'read', key: utf8('sessions/=secret') }
  const sent = explainedResult(new NitroError('PermissionDenied', 'may not read "sessions/=secret"', { details }))
  const { error } = decodeResult(sent)
  expect(error.message).toBe('may not read "sessions/=..."')
  expect(JSON.parse(JSON.stringify(error.details))).toEqual({ user: 'ada', access: 'read' })
  expect(inspect(error.details)).not.toContain('key')
  expect(error.details.key).toEqual(details.key)
  expect(Buffer.from(withoutMessage(sent)).includes('sessions/=secret')).toBe(true)
})
