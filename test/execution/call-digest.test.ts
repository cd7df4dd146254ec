import { expect, test } from 'vitest'
import { encodeValue } from '../../base/index.ts'
import { flagsUpTo } from '../../execution/index.ts'
import { MachineHarness, call } from './harness.ts'

function digestsUpTo(flag: number) {
  const methods = {
    set: (tx, value) => tx.put('k', value, { lease: tx.leases.grant(60_000) }),
    echo: (_, value) => value,
  }
  const harness = new MachineHarness({ programs: [{ name: 'p', version: 1, methods }], flags: flagsUpTo(flag) })
  const digests: number[] = []
  harness.machine.observeCalls([{ ended: (_, { digest }) => void digests.push(digest) }])
  for (const method of ['set', 'echo']) harness.run(call('p', method, encodeValue('v')))
  return digests
}

test('the digests of calls never change, since journals store them and members of different releases compare them', () => {
  expect([...digestsUpTo(10), ...digestsUpTo(11)].join(' ')).toMatchInlineSnapshot(
    `"3562141195 2014225734 3537620594 565003567"`,
  )
})
