/** What the dashboard says when the cluster has not ended a login. */
import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { logoutFailure } from '../../src/platform/dashboard/session/logout.ts'

test.each([
  ['InvalidArgument', /is still valid.*OIDC provider/, false],
  ['UnknownMethod', /is still valid.*every member upgraded/, true],
  ['PermissionDenied', /is still valid.*every member upgraded/, true],
  ['UnsupportedVersion', /is still valid.*finish-upgrade/, true],
  ['SignatureRequired', /is still valid.*requires signatures/, false],
  ['Timeout', /may still be valid.*majority/, true],
] as const)('after %s the page says whether the login is valid, and why', (code, text, mayRetry) => {
  expect(logoutFailure(new NitroError(code, 'refused'))).toEqual({ text: expect.stringMatching(text), mayRetry })
})
