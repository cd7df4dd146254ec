import { expect, test } from 'vitest'
import type { Access, AuthRole } from '../../src/api/index.ts'
import {
  callOf,
  commandOf,
  keysOf,
  permissionText,
  reasonsFor,
  scopeOf,
} from '../../src/platform/dashboard/access/grants.ts'
import type { Question, Scope } from '../../src/platform/dashboard/access/grants.ts'

test.each<[Scope, string, string]>([
  [{ kind: 'prefix', key: 'shop/' }, 'read keys that begin with shop/', 'shop/ --prefix'],
  [{ kind: 'key', key: 'a' }, 'read the key a', 'a'],
  [{ kind: 'range', key: 'a', end: 'c' }, 'read keys from a to before c', 'a c'],
  [{ kind: 'from', key: 'a' }, 'read all keys from a on', 'a --from-key'],
  [{ kind: 'all', key: '' }, 'read all keys', ' --prefix'],
  [{ kind: 'program', key: 'bank' }, 'read the program bank', 'bank --program'],
  [{ kind: 'service', key: 'shop' }, 'call all services of shop', 'shop --service'],
  [
    { kind: 'service', key: 'shop/billing/refund' },
    'call the endpoint shop/billing/refund',
    'shop/billing/refund --service',
  ],
])('a permission for %j is shown as it was given', (scope, words, args) => {
  const permission = { ...keysOf(scope), access: 'read' as const }
  const { verb, what } = permissionText(permission)
  expect([scopeOf(permission), `${verb} ${what}`]).toEqual([scope, words])
  expect(commandOf('app', scope, 'read')?.join(' ')).toBe(`nitrostate role grant-permission app read ${args}`)
})

test("the product's keys are called internal, and no command line can name them", () => {
  const scope: Scope = { kind: 'prefix', key: '\0nshop/' }
  expect(permissionText({ ...keysOf(scope), access: 'read' }).what).toBe('internal keys that begin with shop/')
  expect(commandOf('app', scope)).toBeUndefined()
})

test('a question is answered with the roles that allow it; all keys are no right to call', () => {
  const role = (name: string, access: Access, scope: Scope): AuthRole => ({
    name,
    permissions: [{ ...keysOf(scope), access }],
  })
  const roles = [
    role('reader', 'read', { kind: 'all', key: '' }),
    role('clerk', 'readwrite', { kind: 'prefix', key: 'shop/' }),
    role('accountant', 'read', { kind: 'service', key: 'shop/billing' }),
  ]
  const by = (question: Question, all = roles): string[] => reasonsFor(all, question).map((one) => one.role)
  expect(by({ wish: 'read', key: 'shop/x' })).toEqual(['reader', 'clerk'])
  expect(by({ wish: 'write', key: 'shop/x' })).toEqual(['clerk'])
  expect(by({ wish: 'write', key: 'shop0' })).toEqual([])
  expect(by(callOf('Billing/Refund', 'shop'))).toEqual(['accountant'])
  expect(by(callOf('other/billing/refund', 'shop'))).toEqual([])
  expect(by(callOf('a/b', 'shop'), [{ name: 'root', permissions: [] }])).toEqual(['root'])
  expect(() => callOf('billing', 'shop')).toThrow('write SERVICE/ENDPOINT')
})
