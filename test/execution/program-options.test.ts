import { expect, test } from 'vitest'
import { encodeValue } from '../../base/index.ts'
import { flagsUpTo } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { activateCommand } from '../support/activation.ts'
import { MachineHarness, call, codeOf, errorOf, put } from './harness.ts'
import { programErrorDetails } from './program-error.ts'

const program: Program = {
  name: 'user',
  version: 1,
  methods: {
    write: (tx, options) => tx.put('k', 'new', options as never),
    clear: (tx, range) => {
      for (const { key } of tx.range(range as never)) tx.delete(key)
    },
  },
}

function machineWith(lastFlag: number) {
  const harness = new MachineHarness({ programs: [program], flags: flagsUpTo(lastFlag), activate: false })
  harness.run(activateCommand(harness.machine.activation.offer))
  harness.run(put('k', 'old'))
  return harness
}

test.each([
  ['write', { ttl: 5000 }, 'ttl', 'lease'],
  ['write', { ttlMs: 5000 }, 'ttlMs', 'lease'],
  ['write', { expireIn: 5000 }, 'expireIn', 'lease'],
  ['write', { lease_id: 7 }, 'lease_id', 'lease'],
  ['write', { laese: 7 }, 'laese', 'lease'],
  ['write', 7, 'options', '{ lease }'],
  ['clear', { start: 'a', prefix: 'a' }, 'prefix', 'end'],
  ['clear', { start: 'a', End: 'b' }, 'End', 'end'],
  ['clear', { start: 'a', limt: 1 }, 'limt', 'limit'],
  ['clear', { start: 'a', reversed: true }, 'reversed', 'reverse'],
  ['clear', { start: 'a', reverse: 1 }, 'reverse', 'true or false'],
])(
  '%s with %j is refused once flag 9 is on, and answered as in 0.2.0 before',
  (method, options, option, didYouMean) => {
    const command = call('user', method, encodeValue(options))
    const harness = machineWith(9)
    const refusal = programErrorDetails(errorOf(harness.run(command)))
    expect(refusal).toMatchObject({ code: 'InvalidArgument', details: { option, didYouMean } })
    expect(harness.get('k')).toBe('old')
    expect(codeOf(machineWith(8).run(command))).toBe('ok')
  },
)

test.each([
  ['write', { key: 'k', release: 3 }],
  ['write', { ttlMs: 5000, lease: 0 }],
  ['write', { ttl: null }],
  ['clear', { start: 'a', end: 'z', prefix: 'a' }],
  ['clear', { start: 'a', env: 'test', reverse: null }],
])('%s allows the extra fields of %j', (method, options) => {
  const harness = machineWith(9)
  expect(codeOf(harness.run(call('user', method, encodeValue(options))))).toBe('ok')
  expect(harness.get('k')).not.toBe('old')
})
