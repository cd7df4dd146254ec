import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { moduleMaker } from '../../execution/wasm/index.ts'
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { i32, op, voidBlock } from '../../execution/wasm/opcodes.ts'
import { ValidationError } from '../../execution/wasm/reader.ts'
import { rewriteModule, runToCompletion } from '../../execution/wasm/rewrite.ts'
import { Sections } from '../../execution/wasm/sections.ts'
import { counterModule, guestModule, wat } from '../support/wasm.ts'
import { binary, flat, get, header, int, sized, times, unsigned, vector } from './binary.ts'
import type { Body, Bytes, Parts } from './binary.ts'
import { engine, refusalOf } from './call-module.ts'
import { generateModule } from './generator.ts'

const nothing = { takes: [], gives: [] }
const withParts = (parts: Partial<Parts>): Uint8Array =>
  binary({ types: [nothing], functions: [{ type: 0, code: [] }], ...parts })
const withCode = (code: Bytes, locals: Body['locals'] = []): Uint8Array =>
  withParts({ memory: [1], functions: [{ type: 0, locals, code }] })
const withFields = (fields: string): Uint8Array => wat(`(module ${fields} (func (export "run")))`)
const bytesOf = (...parts: Bytes[]): Uint8Array => Uint8Array.from(flat(parts))

describe('an instruction that is refused is named by its function and its byte', () => {
  test.each<[Bytes, string]>([
    [[0xfd, 12], 'SIMD is not allowed; build without -msimd128'],
    [[0xfe, 3, 0], 'threads are not allowed; build without -matomics'],
    [[0xfc, 9, 0], 'passive segments are not allowed; build without'],
    [[0x12, 0], 'tail calls are not allowed; build without -mtail-call'],
    [[0x06, voidBlock], 'exceptions are not allowed; build with -fno-exceptions'],
    [[0xd0, 0x70], 'references are not allowed; build without externref'],
    [[0xfc, 16, 0], 'references are not allowed'],
    [[op.block, 0x7b], 'SIMD is not allowed'],
    [[0xfb, 0], 'garbage collection is not allowed; build for linear memory'],
    [[0xe0], 'instruction 0xe0 is not known; build for WebAssembly 2.0'],
    [[op.add], 'an operand is missing; the module is damaged, so build it again'],
    [[op.br, 1], 'a jump has no block'],
    [[op.call, 1], 'a function is named that is not there'],
    [[op.callIndirect, 0, 0], 'a call has no table'],
  ])('%j: %s', (code, advice) => {
    const bytes = withCode([op.nop, code])
    const byte = bytes.length - 1 - flat(code).length
    const refusal = refusalOf(bytes)
    expect(refusal?.details).toMatchObject({ function: 0, byte })
    expect(refusal?.message).toContain(`function 0 "run", byte ${byte}: `)
    expect(refusal?.message).toContain(advice)
  })

  test('the name comes from the section of names, and imports count', () => {
    const text =
      '(module (import "nitro" "time" (func (result i64))) (func (export "run")) (func $parse return_call 1))'
    expect(refusalOf(wat(text, { names: true }))?.message).toMatch(/^function 2 "parse", byte \d+: tail calls/)
  })
})

describe('a module is refused with what to do', () => {
  test.each<[string, Uint8Array]>([
    ['the file is empty; give the .wasm file', bytesOf()],
    ['byte 0: this is no WebAssembly of version 1', Buffer.from('(module)')],
    ['byte 4: this is a component', bytesOf(0, 0x61, 0x73, 0x6d, 13, 0, 1, 0)],
    ['the module has no method; export a function', bytesOf(header)],
    ['byte 11: threads are not allowed', bytesOf(header, 5, sized([1, 3, 1, 1]))],
    ['byte 11: 64-bit memory is not allowed; build for wasm32', bytesOf(header, 5, sized([1, 4, 1]))],
    ["byte 11: the engine's garbage collection", bytesOf(header, 1, sized([1, 0x5f, 0]))],
    ['byte 8: exceptions are not allowed', bytesOf(header, 13, sized(0))],
    ['passive segments are not allowed', withFields('(memory 1) (data "a")')],
    ['references are not allowed', withFields('(table 1 externref)')],
    ['build without --import-memory', withFields('(import "env" "memory" (memory 1))')],
    ['is of WASI', withFields('(import "wasi_snapshot_preview1" "fd_write" (func))')],
    ['build with --use abort=', withFields('(import "env" "abort" (func))')],
    ['"nitro.toString" is not there', withFields('(import "nitro" "toString" (func))')],
    ['"?nitro.time" is not there', withFields('(import "\\ef\\bb\\bfnitro" "time" (func (result i64)))')],
    ['"nitro.time" has a wrong type', withFields('(import "nitro" "time" (func (result f64)))')],
    ['build without -fPIC', withFields('(global i32 (i32.const 0)) (global i32 (global.get 0))')],
    ['does not fit into the memory', withFields('(memory 1) (data (i32.const 65535) "ab")')],
    ['does not fit into the table', withFields('(table 1 funcref) (elem (i32.const 1) 0)')],
    ['begins with ~; give it another name', withFields('(func (export "~begin"))')],
    ['needs a name of 1 to 64 letters', withFields('(func (export "a b"))')],
    ['use arg and return_int', withFields('(func (export "add") (param i32))')],
  ])('%s', (advice, bytes) => {
    expect(refusalOf(bytes)?.message).toContain(advice)
  })

  test.each([
    ['unreachable', 'ends with "Trap"'],
    ['(loop (br 0))', 'ends with "OutOfFuel"'],
    ['(call $first)', 'ends with "TooDeep"'],
    ['(drop (call $time))', 'uses arguments, results or the state'],
  ])('a start function that does %s', (code, why) => {
    const bytes = guestModule(`(func $first ${code}) (start $first) (func (export "run"))`)
    expect(() => moduleMaker(engine)(bytes)).toThrow(`the start function ${why}; do that work in a method`)
  })
})

describe('a limit allows its own number, and the engine does too, but not one more', () => {
  const integers = (count: number): number[] => times(count, () => i32)
  const repeated = (count: number, code: Bytes): Bytes => times(count, () => code)
  const exporting = (count: number, prefix: string): Uint8Array =>
    withParts({ exports: times(count, (at) => [at === 0 ? 'run' : `${prefix}${at}`, 0, 0]) })
  const padded = (length: number): Uint8Array => {
    const before = withParts({ memory: [16] })
    // The section has its id, two lengths of three bytes, and five bytes between them.
    const filling = length - before.length - 12
    const section = bytesOf(11, unsigned(filling + 8), 1, 0, int(0), op.end, unsigned(filling))
    return Buffer.concat([before, section], length)
  }
  const shapes: Readonly<
    Record<Exclude<keyof typeof wasmLimits, 'fuel' | 'stack' | 'tangle'>, (count: number) => Uint8Array>
  > = {
    bytes: padded,
    sections: (count) => bytesOf([...withParts({})], repeated(count - 4, [0, sized(0)])),
    types: (count) => withParts({ types: times(count, () => nothing) }),
    typeValues: (count) =>
      withParts({
        types: [nothing, ...times(100, (at) => ({ takes: integers(Math.floor((count + at) / 100)), gives: [] }))],
      }),
    parameters: (count) => withParts({ types: [nothing, { takes: integers(count), gives: [] }] }),
    results: (count) => withParts({ types: [nothing, { takes: [], gives: integers(count) }] }),
    imports: (count) => withFields('(import "nitro" "time" (func (result i64)))'.repeat(count)),
    functions: (count) => withParts({ functions: times(count, () => ({ type: 0, code: [] })) }),
    globals: (count) => withParts({ globals: times(count, () => [i32, int(0)]) }),
    exports: (count) => exporting(count, '_'),
    elements: (count) => withParts({ table: times(count - 1, () => 0) }),
    dataSegments: (count) => withParts({ memory: [1], data: times(count, (at) => [at, 1]) }),
    pages: (count) => withParts({ memory: [count] }),
    functionBytes: (count) => withCode(repeated(count - 2, op.nop)),
    locals: (count) => withCode([], integers(count)),
    operands: (count) => withCode([repeated(count, int(0)), op.return]),
    nesting: (count) => withCode([repeated(count, [op.block, voidBlock]), repeated(count, op.end)]),
    forks: (count) => withCode([int(0), repeated(count, [op.firstLoad, 0, 0]), op.drop]),
  }

  test.each(Object.entries(shapes))('%s', (name, make) => {
    const most = wasmLimits[name as keyof typeof shapes]
    expect(() => moduleMaker(engine)(make(most))).not.toThrow()
    expect(refusalOf(make(most + 1))?.message).toMatch(name === 'forks' ? 'too many branches, calls' : `${most} `)
  })

  test('methods', () => {
    expect(refusalOf(exporting(256, 'm'))).toBeUndefined()
    expect(refusalOf(exporting(257, 'm'))?.message).toBe('257 methods, where 256 are allowed; split the program')
  })

  test('branches times locals', () => {
    // With what a frame weighs, each branch and the last end count 1000; the locals count once more.
    const branching = (count: number): Uint8Array => withCode(repeated(count, [get(0), op.brIf, 0]), integers(975))
    expect(refusalOf(branching(wasmLimits.tangle / 1000 - 2))).toBeUndefined()
    expect(refusalOf(branching(wasmLimits.tangle / 1000 - 1))?.message).toContain('too many branches for its locals')
  })
})

describe('what the checks accept, the engine accepts', () => {
  const longTable = [0x80, 0x80, 0x80, 0x80, 0]
  test.each<[string, Uint8Array]>([
    [
      'table 0 in five bytes',
      withParts({ table: [0], functions: [{ type: 0, code: [int(0), op.callIndirect, 0, longTable] }] }),
    ],
    ['a prefixed instruction in more bytes', withCode([int(0), int(0), int(0), op.prefix, 0x8b, 0x80, 0, 0])],
    ['the greatest offset', withCode([int(0), op.firstLoad, 0, unsigned(2 ** 32 - 1), op.drop])],
    ['the greatest table', withFields('(table 1 0xffffffff funcref)')],
    ['the greatest memory', withFields('(memory 1 65536)')],
    ['an empty segment at the end', withFields('(memory 1 1) (data (i32.const 65536) "")')],
    [
      'a long name',
      withParts({
        exports: [
          ['run', 0, 0],
          ['_'.repeat(200_000), 0, 0],
        ],
      }),
    ],
    ['names that objects have', withFields('(func (export "__proto__")) (func (export "0")) (func (export "then"))')],
    ['the most cases', withCode([int(0), op.brTable, vector(times(wasmLimits.elements, () => 0)), 0])],
  ])('%s', (_, bytes) => {
    expect(() => moduleMaker(engine)(bytes)).not.toThrow()
  })

  test('after any damage, before and after rewriting; all else is InvalidModule', async () => {
    const originals = [counterModule(), ...times(20, (seed) => generateModule(seed).bytes)]
    // The sections before the code are a small part, and get half of the damage.
    const place = fc.oneof(fc.nat(200), fc.nat())
    const byte = fc.oneof(fc.nat(255), fc.nat(12), fc.constantFrom(0x40, 0x7c, 0x7d, 0x7e, 0x7f, 0x80))
    const damage = fc.array(fc.tuple(place, byte), { minLength: 1, maxLength: 2 })
    let accepted = 0
    await fc.assert(
      fc.property(fc.nat(originals.length - 1), damage, (which, changes) => {
        const bytes = Uint8Array.from(originals[which] as Uint8Array)
        for (const [at, value] of changes) bytes[at % bytes.length] = value
        const code = rewrittenIfGood(bytes)
        if (which === 0 && refusalOf(bytes) === undefined) moduleMaker(engine)(bytes)
        if (code === undefined) return
        accepted++
        expect([engine.validate(bytes), engine.validate(code)]).toEqual([true, true])
      }),
      { numRuns: 1000 },
    )
    expect(accepted).toBeGreaterThan(20)
  })
})

/** Without the rules for methods and imports, which random modules do not keep. */
function rewrittenIfGood(bytes: Uint8Array): Uint8Array | undefined {
  try {
    return runToCompletion(rewriteModule(new Sections(bytes, wasmLimits)))
  } catch (error) {
    if (error instanceof ValidationError) return undefined
    throw error
  }
}
