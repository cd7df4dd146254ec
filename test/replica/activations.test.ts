import { expect, test } from 'vitest'
import { ByteWriter, NitroError } from '../../base/index.ts'
import { checkCommand, encodeCommand } from '../../execution/index.ts'
import { encodeOffer } from '../../src/replica/members/offers.ts'
import { Activations } from '../../src/replica/simplex/activations.ts'
import type { ActivationsOptions } from '../../src/replica/simplex/activations.ts'

/**
 * Validates the activation of a flag (feature gate) on a single member that supports flags 2, 4, 5 and 12, of which 2 is
 * active.
 */
function verdictOn(flag: number, more = {}, check: ActivationsOptions['check'] = checkCommand) {
  const activation = { active: { programs: [], flags: [2] }, offer: { programs: [], flags: [2, 4, 5, 12] } }
  const options = { check, memberStatus: { machine: { activation } }, configuration: () => ({ members: [] }) }
  const writer = new ByteWriter()
  encodeCommand(writer, {
    program: 'system',
    method: 'activate',
    args: encodeOffer({ programs: [], flags: [flag] }),
    ...more,
  })
  return new Activations(options as unknown as ActivationsOptions).validate(writer.take())
}

test('an activation waits unless all its flags are offered', () => {
  expect([2, 5, 7].map((flag) => verdictOn(flag))).toEqual(['conditional', 'conditional', 'wait'])
})

test('an activation that no honest member makes is refused for good', () => {
  expect([verdictOn(5, { caller: 'owner' }), verdictOn(5, { args: Uint8Array.of(9) })]).toEqual(['never', 'never'])
})

test.each(['Unavailable', 'UnknownProgram'] as const)('a command waits if the own state refuses it with %s', (code) => {
  const check = () => {
    throw new NitroError(code, 'its flag is off')
  }
  expect(verdictOn(5, { program: 'bank' }, check)).toBe('wait')
})

test('documents are activated only together with signed batches', () => {
  const both = { args: encodeOffer({ programs: [], flags: [4, 12] }) }
  expect([verdictOn(4), verdictOn(4, both)]).toEqual(['wait', 'conditional'])
})
