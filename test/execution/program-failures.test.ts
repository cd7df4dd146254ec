/** Mistakes of methods that surface inside the engine's own code. */
import { expect, test } from 'vitest'
import { NitroError, encodeValue } from '../../base/index.ts'
import type { ReadView } from '../../execution/index.ts'
import { MachineHarness, call, codeOf, errorOf, numbered, open, put } from './harness.ts'
import { programErrorDetails } from './program-error.ts'

const noArgs = encodeValue(null)
const walk = (view: ReadView): number => view.get('parent')!.length + walk(view)
const descend = (depth: number): number => (depth === 0 ? 0 : 1 + descend(depth - 1))
const tree = { name: 'tree', version: 1, methods: { walk }, queries: { look: walk } }

test.each(['memory', 'disk'])('an endless recursion that reads from %s only fails its call', (source) => {
  const harness = new MachineHarness({ programs: [tree], cacheBytes: 0 })
  harness.run(put('parent', 'itself'))
  if (source === 'disk') harness.flush()
  const read = harness.disk.get.bind(harness.disk)
  harness.disk.get = (key) => {
    try {
      descend(2_000)
    } catch (cause) {
      throw new NitroError('StateDamaged', `state database: ${(cause as Error).message}`, { cause })
    }
    return read(key)
  }
  const results = [harness.run(call('tree', 'walk', noArgs)), harness.machine.query('tree', 'look', noArgs)]
  expect(results.map((result) => programErrorDetails(errorOf(result)).code)).toEqual(['Error', 'Error'])
  expect(harness.get('parent')).toBe('itself')
})

test('commands still run only once after a method has thrown an error that cannot be encoded', () => {
  const fail = (): never => {
    throw Object.assign(new NitroError('NotFound', ''), { code: undefined })
  }
  const harness = new MachineHarness({ programs: [{ name: 'odd', version: 1, methods: { fail } }] })
  harness.apply([open(1), open(2), put('key', 'value', numbered(2, 1))])
  expect(codeOf(harness.run(call('odd', 'fail', noArgs, numbered(1, 1))))).toBe('NotCanonical')
  harness.run(put('key', 'value', numbered(2, 1)))
  expect(harness.getRecord('key')?.version).toBe(1)
})
