/** Warnings of mistakes neither flood a log nor fail their caller. */
import { expect, test, vi } from 'vitest'
import { OptionRules, warnedKinds } from '../../base/index.ts'
import { captureWarnings } from '../support/warnings.ts'

const newRules = () => new OptionRules({ timeoutMs: 'number', ttlMs: 'number!' })

// https://github.com/mesonbuild/meson/pull/3760
test('an option that an earlier release ignored gives a warning with the right name', () => {
  const warnings = captureWarnings()
  newRules().check(Object.freeze({ timeout: 5 }), 'get')
  expect(warnings()).toEqual(['timeout: get has no such option; did you mean timeoutMs?'])
})

// https://github.com/basho/riak-nodejs-client/issues/77
test('a kind of mistake is reported and remembered once, whatever the caller, spelling and value', () => {
  const warnings = captureWarnings()
  for (let i = 0; i < 500; i++) newRules().check({ [`timeout${'_'.repeat(i)}`]: i }, `client ${i}`)
  newRules().check({ timeoutMs: 'secret' }, 'get')
  expect(warnedKinds.size).toBe(2)
  expect(warnings()).toEqual([expect.stringContaining('client 0'), 'timeoutMs must be a number, not string'])
})

test('a warning does not hide a critical mistake, which is refused every time', () => {
  captureWarnings()
  const rules = newRules()
  for (let i = 0; i < 2; i++) expect(() => rules.check({ timeout: 5, EX: 60 }, 'put')).toThrow('did you mean ttlMs?')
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
    newRules().check({ timeout: 5 }, 'get')
  } finally {
    vi.unstubAllGlobals()
  }
  expect(warn.mock.calls).toEqual([['NitroStateWarning:', expect.stringContaining('did you mean timeoutMs?')]])
})
