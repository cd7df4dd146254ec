/** Fields that are `undefined`, in the values that applications pass and that programs return. */
import { expect, test } from 'vitest'
import { decodeValue } from '../../base/index.ts'
import { ProgramError, defineProgram } from '../../execution/index.ts'
import { encodeWithin } from '../../net/gossip/values.ts'
import { openNode } from '../../src/node/index.ts'
import { leavesOf } from '../../src/platform/service/settings/leaves.ts'
import { lastFlagOf } from '../compat/flags.ts'

const given = { note: undefined, lines: [{ amount: 0, gift: undefined, coupon: null }] }
const sent = { lines: [{ amount: 0, coupon: null }] }

const bank = defineProgram({
  name: 'bank',
  version: 1,
  methods: {
    echo: (_tx, args) => args,
    pay: (tx) => (tx.put('paid', 'yes'), given),
    refuse() {
      throw new ProgramError('Refused', given)
    },
  },
  queries: { read: () => given, ask: (_view, args) => args },
})

test('they are left out of arguments, results and errors', async () => {
  await using node = await openNode({ programs: [bank] })
  const { echo, pay, refuse, read, ask } = node.programs.bank
  const details = refuse().catch((error) => error.details.details)
  expect(await Promise.all([echo(given), ask(given), pay(), read(), details])).toStrictEqual(Array(5).fill(sent))
  expect(await node.programs.call('bank', 'echo', undefined)).toBeNull()
  await expect(echo({ lines: [undefined] })).rejects.toThrow('at lines[0]')
})

test('with the flags of 0.3.0, arguments may have them, and methods fail as they did', async () => {
  await using node = await openNode({ programs: [bank], ports: { lastFlag: lastFlagOf({ version: '0.3.0' }) } })
  const { echo, pay, refuse } = node.programs.bank
  expect(await echo(given)).toStrictEqual(sent)
  for (const call of [pay, refuse]) await expect(call()).rejects.toMatchObject({ details: { code: 'NotCanonical' } })
  expect(await node.store.get('paid')).toBeUndefined()
})

test('they are left out of presence, messages and settings', () => {
  expect(decodeValue(encodeWithin(given, 'presenceBytes'))).toStrictEqual(sent)
  expect(leavesOf(['orders'], [given])).toStrictEqual([{ path: ['orders'], content: { value: [sent] } }])
})
