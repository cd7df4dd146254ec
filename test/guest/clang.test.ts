/** What clang makes of ordinary C: calls of its runtime library, a stack in memory, and constructors. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { Sections } from '../../execution/wasm/sections.ts'
import { canStackReachData } from '../../execution/wasm/stack-layout.ts'
import { ModulesHarness } from '../execution/modules-harness.ts'
import { compile, createBuildFolder, languages } from './compilers.ts'

const [c] = languages
const folder = createBuildFolder()
afterAll(() => rmSync(folder, { recursive: true }))

async function build(source, command = c.counter) {
  writeFileSync(join(folder, 'counter.c'), `#include "nitro.h"\n${source}`)
  await compile(c, folder, command)
  return readFileSync(join(folder, 'counter.wasm'))
}

async function deployed(source, command = c.counter) {
  const harness = new ModulesHarness()
  harness.install('p', await build(source, command))
  return (method, args) => harness.call('p', method, args)
}

const bytesOf = (number) => new Uint8Array(BigUint64Array.of(number, number >> 64n).buffer)
const overflows = (bits, a, b) => {
  const product = BigInt.asIntN(bits, a) * BigInt.asIntN(bits, b)
  return BigInt(BigInt.asIntN(bits, product) !== product)
}

/** Rounds to so many significant bits, with ties to even. */
function rounded(number, bits) {
  if (number < 0n) return -rounded(-number, bits)
  const unit = 1n << BigInt(Math.max(0, number.toString(2).length - bits))
  const units = number / unit
  return (units + BigInt(2n * (number % unit) + (units % 2n) > unit)) * unit
}

function resultsOf(a, b) {
  const [x, y, by] = [BigInt.asIntN(128, a), BigInt.asIntN(128, b), b & 127n]
  return {
    product: a * b,
    quotient: a / b,
    signedQuotient: x / y,
    remainder: a % b,
    signedRemainder: x % y,
    left: a << by,
    right: a >> by,
    signedRight: x >> by,
    overflows: overflows(128, a, b),
    overflows64: overflows(64, a, b),
    double: rounded(a >> 1n, 53),
    float: rounded(a >> 1n, 24),
    signedDouble: rounded(x >> 1n, 53),
    signedFloat: rounded(x >> 1n, 24),
  }
}

describe.skipIf(c.compiler === undefined && process.env['CI'] === undefined)(
  'with clang and lld',
  { timeout: 60_000 },
  () => {
    test.each(['-O0', '-Os', '-O3'])('integers of 128 bits compute as BigInt does, with %s', async (level) => {
      const call = await deployed('#include "wide.c"', c.counter.replace('-Os', level))
      const edges = [1n, 6n, 32n, 63n, 64n, 127n].flatMap((bits) => [(1n << bits) - 1n, 1n << bits])
      const ties = [24n, 53n].flatMap((bits) => [0n, 2n].map((rest) => (1n << 97n) + (1n << (97n - bits)) + rest))
      const numbers = [...edges, ...ties, 3n ** 80n, 7n ** 22n].flatMap((one) => [one, BigInt.asUintN(128, -one)])
      for (const a of [0n, ...numbers]) {
        for (const b of numbers) {
          const expected = Object.entries(resultsOf(a, b)).map(([name, value]) => [name, bytesOf(value)])
          expect(call('compute', { a: bytesOf(a), b: bytesOf(b) }), `${a}, ${b}`).toEqual(Object.fromEntries(expected))
        }
      }
      expect(call('compute', { a: bytesOf(1n), b: bytesOf(0n) })).toBe('!Trap')
    })

    test('a program that defines a function of the runtime library still builds', async () => {
      const call = await deployed('int __cxa_atexit(void *a, void *b, void *c) { return 0; } METHOD(run) {}')
      expect(call('run')).toBe(null)
    })

    test('a stack that runs over traps', async () => {
      const call = await deployed(`static volatile char data[50000];
      METHOD(run) { volatile char buffer[arg_int("bytes")]; buffer[0] = 1; return_int(data[sizeof buffer % 7]); }`)
      expect([call('run', { bytes: 60_000 }), call('run', { bytes: 70_000 })]).toEqual([0, '!Trap'])
    })

    test.each(['= {1}', ''])('the layout is recognized in a stripped module with "data[4096] %s"', async (value) => {
      const source = `char data[4096] ${value}; METHOD(run) { char key[9] = {0}; get(key, 9, data, 9); }`
      const isRisky = async (command) =>
        canStackReachData(new Sections(await build(source, `${command} -s`), wasmLimits))
      expect(await isRisky(c.counter.replace(',--stack-first', ''))).toBe(true)
      expect(await isRisky(c.counter)).toBe(false)
      expect(await isRisky(`${c.counter} -Wl,-z,stack-size=262144`)).toBe(false)
    })

    test.each([
      ['_initialize calls them', '__wasm_call_ctors();', ''],
      ['the method calls _initialize', '__wasm_call_ctors();', '_initialize();'],
      ['the linker adds them to each export', '', ''],
    ])('constructors run once if %s', async (_, initialize, method) => {
      const source = `static volatile int runs;
      void __wasm_call_ctors(void);
      __attribute__((constructor)) static void construct(void) { runs++; }
      __attribute__((destructor)) static void destruct(void) { runs--; }
      __attribute__((export_name("_initialize"))) void _initialize(void) { ${initialize} }
      METHOD(run) { ${method} return_int(runs); }`
      // When it optimizes, clang also runs the wasm-opt that npm has put into PATH, which inlines the constructors.
      for (const command of [c.counter, c.counter.replace(' -Os', '')]) {
        const call = await deployed(source, command)
        expect([call('run'), call('run')]).toEqual([1, 1])
      }
    })
  },
)
