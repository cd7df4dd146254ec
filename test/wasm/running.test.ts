import { describe, expect, test } from 'vitest'
import { moduleMaker } from '../../execution/wasm/index.ts'
import { far } from '../../execution/wasm/opcodes.ts'
import type { ModuleProgram } from '../../execution/wasm/program.ts'
import { guestModule } from '../support/wasm.ts'
import { times } from './binary.ts'
import { callerOf, engine } from './call-module.ts'
import { observed } from './observe.ts'

/** Calls `run` of a module with this code and these other fields. */
function ran(code: string, fields = ''): { failure: string | undefined; spent: number; memory: Uint8Array } {
  const program = moduleMaker(engine)(guestModule(`${fields} (func (export "run") ${code})`)) as ModuleProgram
  return { failure: callerOf(program)('run'), spent: program.spent, memory: program.instance.memory }
}

describe('a call begins where the start function has ended', () => {
  test('the start function has fuel, and what it leaves comes back after each call', () => {
    const fields = `(start $first) (func $first (local $at i32)
      (loop $more (i32.store8 (local.get $at) (i32.const 7))
        (br_if $more (i32.ne (local.tee $at (i32.add (local.get $at) (i32.const 1))) (i32.const 1000)))))`
    const { failure, memory } = ran('(i64.store (i32.const 996) (i64.const -1))', fields)
    expect([failure, ...memory.subarray(998, 1002)]).toEqual([undefined, 7, 7, 0, 0])
  })

  test.each([
    ['a store at address 0', '(i32.store8 (i32.const 0) (i32.const 1))', 0],
    ['a store that ends beyond the step in which it is marked', '(i64.store (i32.const 255) (i64.const -1))', 262],
    ['a store at the last address', '(i32.store8 (i32.const 0xffffff) (i32.const 1))', 0xff_ffff],
    ['a store before a trap', '(i32.store8 (i32.const 5) (i32.const 1)) (i32.store (i32.const -1) (i32.const 1))', 5],
    ['a fill', '(memory.fill (i32.const 100) (i32.const 1) (i32.const 5000))', 5099],
  ])('%s is wiped', (_, code, address) => {
    expect(ran(code).memory[address]).toBe(0)
  })

  test('a store at base 0 with a large offset wipes its own place, and not all that lies before it', () => {
    const { memory, spent } = ran('(i32.store8 offset=0x100000 (i32.const 0) (i32.const 1))')
    expect(memory[0x10_0000]).toBe(0)
    expect(spent).toBeLessThan(100)
  })
})

describe('reading far memory costs more', () => {
  test.each([
    ['a load', (at: number) => `(drop (i32.load (i32.const ${at})))`],
    ['a load with an offset', (at: number) => `(drop (i32.load offset=${at - 5} (i32.const 5)))`],
    ['a copy', (at: number) => `(memory.copy (i32.const 0) (i32.const ${at}) (i32.const 4))`],
  ])('%s', (_, code) => {
    const [near, ...others] = [5, far.address - 1, far.address, 0xf0_0000].map((at) => ran(code(at)).spent)
    expect(others.map((spent) => spent - (near as number))).toEqual([0, 32, 32])
  })
})

test('random modules do what they do without being rewritten, and leave nothing behind', () => {
  const calls = times(40, observed).flat()
  expect(calls.filter(({ isCompared }) => isCompared).length).toBeGreaterThan(50)
})
