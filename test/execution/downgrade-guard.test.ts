/** Earlier releases must refuse a state that they would not understand, and not take it for damaged. */
import { expect, test } from 'vitest'
import { emptyBytes, utf8 } from '../../base/index.ts'
import { encodeTrustArgs } from '../../execution/index.ts'
import { activateCommand } from '../support/activation.ts'
import { command } from './auth/harness.ts'
import { DocumentHarness, Writer } from './documents-harness.ts'
import { MachineHarness, put } from './harness.ts'

/**
 * Returns the format of the first stored record as the first release reads it, if the record looks like a user or role.
 */
function formatOfFirst(harness: MachineHarness): number | undefined {
  harness.flush()
  const [first = ''] = [...harness.disk.keys()].sort()
  return first.startsWith('a') ? harness.disk.get(first)?.[0] : undefined
}

test('a state with documents or records of trust begins with a user of a later format, and opens here', () => {
  const plain = new MachineHarness()
  plain.run(put('k', 'v'))
  expect(formatOfFirst(plain)).toBeUndefined()

  const documents = new DocumentHarness()
  documents.merge('a', new Writer(1).type('hello'))
  expect(formatOfFirst(documents)).toBe(2)
  documents.restart()
  expect(documents.open('a').value()).toEqual({ body: 'hello' })

  const trust = new MachineHarness({ activate: false })
  trust.run(activateCommand({ programs: [], flags: [1, 2, 3] }))
  const found = {
    epoch: 1,
    certificate: utf8('ca'),
    key: utf8('key'),
    required: true,
    signingKey: emptyBytes,
    seals: [],
  }
  trust.run(command('owner', 'nitro trust', 'found', encodeTrustArgs(found)))
  expect(formatOfFirst(trust)).toBe(2)
  trust.restart()
  expect(trust.machine.trust.authority?.epoch).toBe(1)
})

test('the metadata has a later format once a flag is on that release 0.2.0 lacks, and opens here', () => {
  const harness = new MachineHarness({ activate: false })
  const formatWith = (flags: number[]): number | undefined => {
    harness.run(activateCommand({ programs: [], flags }))
    harness.flush()
    return harness.disk.get('m')?.[0]
  }
  expect(formatWith([1, 2, 3, 4, 5, 6, 8])).toBe(1)
  expect(formatWith([9])).toBe(2)
  const hash = harness.machine.stateHash()
  harness.restart()
  expect(harness.machine.stateHash()).toEqual(hash)
})
