import { expect, test } from 'vitest'
import { checked } from '../../execution/wasm/index.ts'
import { runToCompletion } from '../../execution/wasm/rewrite.ts'
import { KnownTypes } from '../../src/replica/modules/known-types.ts'
import { wat } from '../support/wasm.ts'

test('a node takes new types of functions up to its limit, and known ones after it', () => {
  const types = new KnownTypes(3)
  const add = (type: string) => (): void =>
    types.add(runToCompletion(checked(wat(`(module (type (func ${type})) (func (export "f")))`))))
  add('(param i32)')()
  add('(result i32)')()
  expect(add('(param i64)')).toThrow(expect.objectContaining({ code: 'LimitExceeded' }))
  expect(add('(param i32)')).not.toThrow()
})
