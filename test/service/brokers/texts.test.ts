/** The texts that the adapters of broadcasts and streams parse and write: headers, names, and the source of handlers. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseAdapterAddress } from '../../../src/platform/service/adapters/address.ts'
import {
  escapeHeaders,
  parseHeaders,
  unescapeHeader,
  unescapeHeaders,
} from '../../../src/platform/service/nats/headers.ts'
import { Names } from '../../../src/platform/service/nats/names.ts'
import { usesTxn } from '../../../src/platform/service/streams/txn-refusal.ts'

const anyText = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ unit: fc.constantFrom('%', '41', ' ', '\r\n', ':', 'Nats-Msg-Id', '\uFEFF') }),
)

test('any header survives the syntax of NATS, and none becomes a header of the server', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(anyText, anyText)), (pairs) => {
      const headers = new Map(pairs.map(([name, value]) => [`x${name}`.toLowerCase(), value]))
      const block = ['NATS/1.0', ...escapeHeaders(headers).map((pair) => pair.join(': ')), '', ''].join('\r\n')
      expect(block).toMatch(/^[ -~\r\n]*$/)
      expect(block).not.toContain('Nats-Msg-Id:')
      expect(unescapeHeaders(parseHeaders(block))).toEqual(headers)
    }),
    { seed: 1 },
  )
  expect(unescapeHeader('100% sure')).toBe('100% sure')
})

test('streams get names that NATS takes, and that differ even where case is ignored', async () => {
  const names = new Names(parseAdapterAddress(`nats://host?prefix=${'p'.repeat(32)}`, 'a test'))
  const name = fc
    .tuple(fc.constantFrom('', 'x'.repeat(127), 'X'.repeat(300)), fc.stringMatching(/^[aA._+-]{1,3}$/))
    .map((parts) => `${'n'.repeat(63)}/${parts.join('')}`)
  await fc.assert(
    fc.property(name, name, (one, other) => {
      expect(names.stream(one)).toMatch(/^[^\s.*>/\\]{1,255}$/)
      expect(names.stream(one).toLowerCase() === names.stream(other).toLowerCase()).toBe(one === other)
    }),
    { seed: 1, numRuns: 500 },
  )
  expect(() => new Names(parseAdapterAddress('nats://host?prefix=a.>', 'a test'))).toThrow(/prefix must be/)
})

test.each([
  ['async ({ value: { from, to } }, context) => { await context.txn().commit() }', true],
  ['function handle(event, $c) { return $c\n.txn() }', true],
  ['(event, { signal, txn }) => txn()', true],
  ['(event, { txn: begin }) => begin()', true],
  ['(event, context) => store.txn()', false],
  ['(event, context) => other.context.txn()', false],
  ['({ txn }, context) => txn()', false],
  ['(event, { signal: txn }) => txn', false],
  ['event => run(event, context, context.txn())', false],
  ['(event, context) => { /* context.txn() */ log("context.txn()", `context.txn()`) // context.txn()\n }', false],
])('%j is taken for a handler with a transaction: %s', (source, expected) => {
  expect(usesTxn(new Function(`return ${source}`)())).toBe(expected)
})
