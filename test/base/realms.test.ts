import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import {
  NitroError,
  encodeValue,
  isArrayBuffer,
  isBytes,
  isError,
  isNativeMap,
  isNativePromise,
  isNativeSet,
  isPlainObject,
  messageOf,
  shareAcrossCopies,
} from '../../base/index.ts'
import { flagsUpTo } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { MachineHarness, call, codeOf, errorOf } from '../execution/harness.ts'
import { findings, typescript } from '../sources.ts'
import { activateCommand } from '../support/activation.ts'
import { programErrorDetails } from '../execution/program-error.ts'

const kinds = [
  ['new Uint8Array(1)', isBytes],
  ['new ArrayBuffer(1)', isArrayBuffer],
  ['new TypeError()', isError],
  ['Promise.resolve()', isNativePromise],
  ['new Map()', isNativeMap],
  ['new Set()', isNativeSet],
  ['({})', isPlainObject],
] as const

test.each(kinds)('%s of another realm is told from all other kinds', (code, check) => {
  const others = ['new Int8Array(1)', 'new (class {})()', 'Object.create(Object.create(null))', '[]']
  const all = [...kinds.map(([one]) => one), ...others]
  expect(all.filter((one) => check(runInNewContext(one)))).toEqual([code])
})

test('values and errors of another realm read like our own', () => {
  expect(encodeValue(runInNewContext('({ a: [Uint8Array.of(7)] })'))).toEqual(encodeValue({ a: [Uint8Array.of(7)] }))
  expect(messageOf(runInNewContext('new Error("gone")'))).toBe('gone')
})

/** An error as another copy of the package makes it. */
function errorOfCopy(name: string, code: string) {
  class Copy extends Error {}
  shareAcrossCopies(Copy, name)
  return Object.assign(new Copy(), { code, details: {} })
}

test('an error of another copy is an instance of the same class, but not of its subclasses', () => {
  class Special extends NitroError {}
  expect(errorOfCopy('NitroError', 'Closed') instanceof NitroError).toBe(true)
  expect(errorOfCopy('NitroError', 'Closed') instanceof Special).toBe(false)
  expect(errorOfCopy('ProgramError', 'Closed') instanceof NitroError).toBe(false)
  expect(new Special('Closed', '') instanceof Special).toBe(true)
})

const program: Program = {
  name: 'user',
  version: 1,
  methods: {
    returnObject: () => runInNewContext('({ a: 1 })'),
    putBytes: (tx) => tx.put('k', runInNewContext('Uint8Array.of(7)')),
    throwError() {
      throw errorOfCopy('ProgramError', 'SoldOut')
    },
  },
}

test.each([
  ['returnObject', 'NotCanonical', 'ok'],
  ['putBytes', 'InvalidArgument', 'ok'],
  ['throwError', 'Error', 'SoldOut'],
])('the method %s gives %s in an older log, and %s once flag 11 is on', (method, before, after) => {
  const outcomes = [10, 11].map((flag) => {
    const harness = new MachineHarness({ programs: [program], flags: flagsUpTo(flag), activate: false })
    harness.run(activateCommand(harness.machine.activation.offer))
    const result = harness.run(call('user', method, encodeValue(null)))
    return codeOf(result) === 'ProgramError' ? programErrorDetails(errorOf(result))?.code : codeOf(result)
  })
  expect(outcomes).toEqual([before, after])
})

test('the product does not test for built-in classes with instanceof', () => {
  const exempt = ['base/realms.ts', 'crdt/text/unit-store.ts', 'execution/user-programs/transaction.ts']
  const product = typescript().filter(
    ({ path }) => /^(?:base|crdt|execution|net|src)\//.test(path) && !exempt.includes(path),
  )
  const check = /instanceof (?:Uint8Array|ArrayBuffer|Error|TypeError|Object|Promise|Map|Set)\b/
  expect(findings(product, check, 'use a check of base/realms.ts, which also holds in Jest')).toEqual([])
})
