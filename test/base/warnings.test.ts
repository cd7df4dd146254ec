/** Warnings neither flood a log nor fail their caller. */
import { expect, test, vi } from 'vitest'
import { warnOnce, warnedKinds } from '../../base/index.ts'
import { captureWarnings } from '../support/warnings.ts'

// https://github.com/basho/riak-nodejs-client/issues/77
test('a kind of problem is reported and remembered once', () => {
  const warnings = captureWarnings()
  for (let i = 0; i < 500; i++) warnOnce('logger', () => `client ${i}`)
  expect(warnedKinds.size).toBe(1)
  expect(warnings()).toEqual(['client 0'])
})

test.each([
  // https://github.com/martijnversluis/ChordJS/issues/140
  ['no process', undefined],
  // https://github.com/isaacs/node-lru-cache/issues/206
  ["a bundler's substitute for process", { env: {} }],
])('a page with %s gets the warning on its console', (_, substitute) => {
  const warn = vi.fn()
  warnedKinds.clear()
  vi.stubGlobal('console', { warn }).stubGlobal('process', substitute)
  try {
    warnOnce('logger', () => 'the logger has failed')
  } finally {
    vi.unstubAllGlobals()
  }
  expect(warn.mock.calls).toEqual([['NitroStateWarning:', 'the logger has failed']])
})
