import { expect, test } from 'vitest'
import { isServiceName, reservedCommands } from '../../base/index.ts'
import { root } from '../cli/command-tree.ts'

/** The commands that existed before services could be called by name. */
const first = [
  ...[
    'auth',
    'bench',
    'compact',
    'completion',
    'del',
    'dev',
    'elect',
    'export',
    'get',
    'hash',
    'health',
    'help',
    'history',
    'import',
  ],
  ...[
    'lease',
    'lock',
    'locks',
    'member',
    'observe',
    'put',
    'range',
    'role',
    'server',
    'snapshot',
    'status',
    'transfer',
    'txn',
  ],
  ...['user', 'watch'],
]

test('no command takes a word that a service may have as its name', () => {
  const commands = root.commands.map((one) => one.name()).filter((name) => name !== '__complete')
  expect(commands).toEqual(expect.arrayContaining(first))
  expect(commands.filter((name) => !first.includes(name) && !reservedCommands.includes(name))).toEqual([])
})

test.each([
  ['shop/billing', true],
  ['s/b2-c', true],
  [`${'n'.repeat(63)}/${'s'.repeat(63)}`, true],
  [`${'n'.repeat(64)}/s`, false],
  ['shop', false],
  ['shop/', false],
  ['/billing', false],
  ['shop/billing/refund', false],
  ['Shop/billing', false],
  ['shop/2nd', false],
  ['shop/billing-', false],
  ['shop/billing\n', false],
  ['shop/büro', false],
])('%j is the name of a service: %j', (text, is) => {
  expect(isServiceName(text)).toBe(is)
})
