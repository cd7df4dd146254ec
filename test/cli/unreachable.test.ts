import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { shortMessage } from '../../src/cli/unreachable.ts'

test.each([
  ['Unavailable, cannot reach a:1: connect ECONNREFUSED a:1', 'connection refused'],
  ['Timeout, the login took too long', 'the login took too long'],
  ['connected, but not logged in yet', 'connected, but not logged in yet'],
])('the reason "%s" is shown as "%s"', (reason, shown) => {
  const error = new NitroError('Unavailable', 'the long form', { details: { endpoints: [`a:1: ${reason}`] } })
  expect(shortMessage(error)).toBe(`no endpoint can be reached; a:1: ${shown}`)
})
