/**
 * The worst known WebAssembly modules for call time, engine stack use and compile cost. Each exports the method `run`.
 */
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { f64, i32, i64, op, voidBlock } from '../../execution/wasm/opcodes.ts'
import { guestModule } from '../support/wasm.ts'
import { binary, call, flat, get, int, set, times, unsigned } from './binary.ts'
import type { Body, Bytes } from './binary.ts'

export type Shapes = Readonly<Record<string, () => Uint8Array>>

const each = (count: number, text: (at: number) => string): string => times(count, text).join(' ')

/** Repeats `body` for ever. `$x` is another random number in each round. */
const spin =
  (body: string, { fields = '', locals = '', before = '' } = {}) =>
  (): Uint8Array =>
    guestModule(`${fields}
      (func (export "run") (local $x i32) (local $p i32) (local $l i64) (local $d f64) (local $e f64) (local $f f32) ${locals}
        ${before}
        (loop $again
          (local.set $x (i32.add (i32.mul (local.get $x) (i32.const 1664525)) (i32.const 1013904223)))
          ${body} (br $again)))`)

/** Links all cache lines of `mebibytes` MiB into one ring, in random order. */
const ring = (mebibytes: number): string => `(start $link) (func $link (local $at i32) (local $next i32)
  (loop $more
    (local.set $next (i32.and (i32.add (i32.mul (local.get $at) (i32.const 1664525)) (i32.const 790464))
      (i32.const ${mebibytes * 2 ** 20 - 64})))
    (i32.store (local.get $at) (local.get $next))
    (br_if $more (local.tee $at (local.get $next)))))`
const chase = (mebibytes: number): (() => Uint8Array) =>
  spin(`local.get $p ${each(50, () => 'i32.load')} local.set $p`, { fields: ring(mebibytes) })
const tiny = '(f64.store (i32.const 0) (f64.const 1e-310)) (f64.store (i32.const 8) (f64.const 1.0000000001))'
const floats = `${tiny} (local.set $d (f64.load (i32.const 0))) (local.set $e (f64.load (i32.const 8)))`
const chain = (step: string): (() => Uint8Array) =>
  spin(`local.get $d ${each(50, () => step)} local.set $d (f64.store (i32.const 0) (local.get $d))`, { before: floats })
const bit = (at: number): string => `(i32.and (local.get $x) (i32.const ${1 << (31 - (at % 16))}))`
const key = (length: number): string => `(i32.const 0) (i32.const ${length})`
const nextKey = (length: number): string => `(i32.store (i32.const ${length - 4}) (local.get $x))`
const changes = (length: number): string => `(loop $fill
  (i32.store (i32.const ${length - 4}) (i32.mul (local.get $p) (i32.const 1664525))) (call $put_int ${key(length)} (i64.const 1))
  (br_if $fill (i32.ne (local.tee $p (i32.add (local.get $p) (i32.const 1))) (i32.const 128))))`
const scan = `(call $scan ${key(0)} ${key(0)} (i32.const 0) (i32.const 0)) (drop (call $next ${key(0)} ${key(0)}))`
const many = { locals: `(local ${each(1000, () => 'i64')})` }
const loadAll = each(1000, (at) => `(local.set ${6 + at} (i64.load (i32.const ${8 * at})))`)
const storeAll = `i32.const 0 i64.const 0 ${each(1000, (at) => `local.get ${6 + at} i64.xor`)} i64.store`
const turnAll = `(local.set $l (local.get 6)) ${each(999, (at) => `(local.set ${6 + at} (local.get ${7 + at}))`)}`
const sixteen = each(16, () => 'i64')

/** Each runs out of fuel. Some want the texts `short` and `long` as arguments. */
export const slow: Shapes = {
  'an empty loop': spin(''),
  ...Object.fromEntries([1, 2, 4, 16].map((size) => [`loads that wait for each other in ${size} MiB`, chase(size)])),
  'copies that wait for each other': spin(
    each(20, () => '(memory.copy (i32.const 4) (i32.load (i32.const 4)) (i32.const 4))'),
    { fields: ring(16) },
  ),
  'random stores': spin('(i32.store (i32.shr_u (local.get $x) (i32.const 9)) (local.get $x))'),
  'products of denormals': chain('local.get $e f64.mul'),
  'quotients of denormals': chain('local.get $e f64.div'),
  'sums of denormals': chain('local.get $e f64.add local.get $e f64.sub'),
  'roots of denormals': spin(
    each(50, () => '(f64.store (i32.const 8) (f64.sqrt (f64.load (i32.const 0))))'),
    { before: tiny },
  ),
  roundings: chain('f64.nearest f32.demote_f64 f64.promote_f32'),
  divisions: spin(each(50, () => '(local.set $l (i64.div_u (i64.const -1) (i64.or (local.get $l) (i64.const 3))))')),
  'random branches': spin(each(16, (at) => `(if ${bit(at)} (then (i32.store (i32.const 0) (i32.const ${at}))))`)),
  'random cases': spin(
    `${each(64, () => 'block')} (br_table ${each(64, String)} (i32.shr_u (local.get $x) (i32.const 26)))
     ${each(64, (at) => `end (local.set $p (i32.const ${at})) (br_if $again (local.get $x))`)}`,
  ),
  'random calls through the table': spin('(call_indirect (i32.shr_u (local.get $x) (i32.const 20)))', {
    fields: `(table funcref (elem ${each(4096, (at) => `$f${at}`)})) ${each(4096, (at) => `(func $f${at})`)}`,
  }),
  'calls of the host through the table': spin('(drop (call_indirect (result i64) (i32.const 0)))', {
    fields: '(table funcref (elem $time))',
  }),
  'calls of a function with many locals': spin(
    each(50, () => '(call $wide)'),
    { fields: `(func $wide ${many.locals})` },
  ),
  'calls that pass many values on': spin(`${each(16, () => 'i64.const 1')} ${each(50, () => 'call $pass')} br $again`, {
    fields: `(func $pass (param ${sixteen}) (result ${sixteen}) ${each(16, (at) => `local.get ${at}`)})`,
  }),
  'many locals where ways meet': spin(
    `${each(8, () => `(if (i32.eqz (local.get $x)) (then ${turnAll}))`)} (br_if $again (local.get $x)) ${storeAll}`,
    { ...many, before: loadAll },
  ),
  'long fills': spin('(memory.fill (i32.const 0) (local.get $x) (i32.const 0x1000000))'),
  'long copies': spin('(memory.copy (i32.const 1) (i32.const 0) (i32.const 0xffffff))'),
  'short random copies': spin(
    '(memory.copy (i32.shr_u (local.get $x) (i32.const 9)) (i32.and (local.get $x) (i32.const 0x7fffff)) (i32.const 7))',
  ),
  growth: spin('(drop (memory.grow (i32.const 1)))'),
  'random numbers': spin('(drop (call $random))'),
  'results as bytes': spin(`(call $return_bytes ${key(65)})`),
  'results as text': spin(`(call $return_text 'ab')`),
  'results that are not ASCII': spin(`(call $return_text ${key(2)})`, {
    before: '(i32.store (i32.const 0) (i32.const 0xa4c3))',
  }),
  fields: spin(
    `(i32.store (i32.const 0) (i32.and (local.get $x) (i32.const 0x7f7f7f7f))) (call $field ${key(4)}) (call $return_int (i64.const 1))`,
  ),
  'short arguments': spin(`(drop (call $arg 'short' ${key(64)}))`),
  'long arguments': spin(`(drop (call $arg_length 'long'))`),
  'reads of long keys': spin(`${nextKey(1000)} (drop (call $get_int ${key(1000)}))`),
  puts: spin(`(call $put_int ${key(4)} (i64.const 1))`),
  'scans after all changes': spin(scan, { before: changes(4) }),
  'scans after all changes of long keys': spin(scan, { before: changes(4000) }),
  leases: spin('(call $lease_revoke (call $lease_grant (i64.const 5000)))'),
  prints: spin(`(call $print ${key(1024)})`),
}

const longs = (count: number): number[] => times(count, () => i64)
const [nothing, source, sink] = [0, 1, 2]
const types = [
  { takes: [], gives: [] },
  { takes: [], gives: longs(16) },
  { takes: longs(64), gives: [] },
]
const load = (at: number): Bytes => [int(8 * at), 0x29, 0, 0]
const [multiply, storeLong] = [0x7e, [0x37, 0, 0]]
const product = (at: number): Bytes => [get(0), op.i64Const, unsigned(0x4001 + 2 * at), multiply]
/** Padding that makes a function long without costing fuel. */
const idle = times(200, () => [op.block, voidBlock, op.end])
/** The functions 1 and 2 of the modules below; they are too long to be inlined. */
const helpers: readonly Body[] = [
  { type: source, code: [idle, times(16, () => [op.i64Const, 0])] },
  { type: sink, code: idle },
]
/** V8 optimizes a function that returns often, or repeats a loop. */
const warmed = (body: Body): Body => ({
  ...body,
  code: [
    op.loop,
    voidBlock,
    op.globalGet,
    0,
    int(1),
    op.add,
    op.globalSet,
    0,
    op.globalGet,
    0,
    int(1),
    op.and,
    op.brIf,
    0,
    op.end,
    body.code,
  ],
})
const recursive =
  (first: Omit<Body, 'type'>, ...more: Body[]) =>
  (): Uint8Array =>
    binary({
      types,
      memory: [1],
      globals: [[i32, int(0)]],
      functions: [{ type: nothing, ...first }, ...helpers, ...more].map(warmed),
      table: [3 % (3 + more.length)],
    })
const holding = (between: Bytes): Bytes => [times(8, () => call(1)), between, times(2, () => call(2))]
/** Repeats a computation around a call, so that the compiler may keep its results on the stack. */
const twice = (step: (at: number) => Bytes): (() => Uint8Array) =>
  recursive({ locals: [i32, i64], code: [load(0), 0xa7, set(0), times(2, () => [times(300, step), call(0)])] })

/** Each calls itself without end, and keeps as much on the engine's stack as it can for its weight. */
export const deep: Shapes = {
  nothing: recursive({ code: call(0) }),
  locals: recursive({
    locals: longs(1000),
    code: [
      times(1000, (at) => [load(at), set(at)]),
      call(0),
      times(15, (group) => [times(64, (at) => get(64 * group + at)), call(2)]),
    ],
  }),
  operands: recursive({ code: [times(60, () => call(1)), call(0), times(15, () => call(2))] }),
  parameters: recursive(
    { code: [times(64, load), call(3)] },
    { type: sink, code: times(2, () => [times(64, (at) => get(63 - at)), call(3)]) },
  ),
  'values that are computed twice': recursive({
    locals: [i64],
    code: [
      load(0),
      set(0),
      times(2, () => [times(10, (group) => [times(64, (at) => product(64 * group + at)), call(2)]), call(0)]),
    ],
  }),
  'loads that are done twice': twice((at) => [get(0), 0x28, 0, unsigned(at), op.globalSet, 0]),
  'stores that are done twice': twice((at) => [get(0), int(0), 0x36, 0, unsigned(at)]),
  'conversions that are done twice': twice((at) => [
    get(0),
    int(at + 1),
    op.or,
    0xb8,
    op.prefix,
    7,
    0xbf,
    op.bitsOfF64,
    set(1),
  ]),
  'fills that are done twice': twice((at) => [int(at), int(0), get(0), op.prefix, 11, 0]),
  'values that a loop does not change': recursive({
    locals: [i64],
    code: [
      [
        load(0),
        set(0),
        op.loop,
        voidBlock,
        times(3, (group) => [times(64, (at) => product(64 * group + at)), call(2)]),
      ],
      [call(0), op.globalGet, 0, op.brIf, 0, op.end],
    ],
  }),
  'callees that are inlined': recursive(
    { code: [idle, call(3), call(0)] },
    ...times(2, (at) => ({ type: nothing, code: holding(at === 1 ? [] : call(4)) })),
  ),
  'a callee in the table': recursive(
    { code: [idle, int(0), op.callIndirect, nothing, 0, call(0)] },
    { type: nothing, code: holding([]) },
  ),
}

/** As many copies of a function as fit into a module. */
function filled(body: Omit<Body, 'type'>): Uint8Array {
  const code = flat(body.code)
  const count = Math.min(wasmLimits.functions - 3, Math.floor((wasmLimits.bytes - 2000) / (code.length + 12)))
  const copies = times(count, () => ({ type: nothing, ...body, code }))
  // The method makes the first copy hot, so that the optimizing compiler takes it.
  const run = { type: nothing, code: [op.loop, voidBlock, call(3), op.br, 0, op.end] }
  return binary({ types, memory: [1], globals: [[i32, int(0)]], functions: [run, ...helpers, ...copies], table: [0] })
}

/** Shapes of a function by a count, which {@link large} drives to a limit. */
const growing: Readonly<Record<string, (count: number) => Omit<Body, 'type'>>> = {
  sums: (count) => ({
    code: [load(0), times(count, (at) => [op.i64Const, at % 60, 0x7c + (at % 3)]), 0xa7, op.globalSet, 0],
  }),
  loads: (count) => ({ code: [int(0), times(count, () => [0x28, 0, 0]), op.globalSet, 0] }),
  divisions: (count) => ({
    locals: [i64],
    code: [load(0), set(0), get(0), times(count, () => [get(0), 0x7f]), set(0)],
  }),
  conversions: (count) => ({ code: [load(0), times(count, () => [0xba, 0xb1]), 0xa7, op.globalSet, 0] }),
  'floats as bits': (count) => ({ code: [load(0), times(count, () => [0xbf, 0xbd]), 0xa7, op.globalSet, 0] }),
  minimums: (count) => ({
    locals: [f64],
    code: [load(0), 0xbf, op.localTee, 0, times(count, () => [0x9f, get(0), 0xa4]), 0xb0, 0xa7, op.globalSet, 0],
  }),
  stores: (count) => ({
    locals: [i32, i64],
    code: [op.globalGet, 0, set(0), times(count, (at) => [get(0), get(1), storeLong.with(2, at % 128)])],
  }),
  fills: (count) => ({
    locals: [i32],
    code: [op.globalGet, 0, set(0), times(count, () => [get(0), get(0), get(0), op.prefix, 11, 0])],
  }),
  'calls with many values': (count) => ({ code: times(count, () => [times(4, () => call(1)), call(2)]) }),
  branches: (count) => ({ code: times(count, () => [op.globalGet, 0, op.brIf, 0, call(1), times(16, () => op.drop)]) }),
  'branches on one condition': (count) => ({
    locals: [i32, i32],
    code: [
      [op.globalGet, 0, op.localTee, 1, set(0)],
      times(count, (at) => [get(0), op.if, voidBlock, get(1), int(at), 0x6c, set(1), op.end]),
      [get(1), op.globalSet, 0],
    ],
  }),
  loops: (count) => ({ code: times(count, () => [op.loop, voidBlock, op.globalGet, 0, op.brIf, 0, op.end]) }),
  'loops in each other': (count) => ({
    locals: longs(200),
    code: [
      times(count, () => [op.loop, voidBlock]),
      times(200, (at) => [get(at), get((at + 1) % 200), multiply, set(at)]),
      times(count, () => [get(0), 0xa7, op.brIf, 0, op.end]),
    ],
  }),
  'branches over many locals': (count) => ({
    locals: longs(1000),
    code: [
      [times(1000, (at) => [load(at), set(at)]), op.block, voidBlock],
      times(count, (at) => [op.globalGet, 0, op.brIf, 0, int(0), get(at % 1000), storeLong]),
      [
        times(1000, (at) => [load(at), set(at)]),
        op.end,
        times(15, (group) => [times(64, (at) => get(64 * group + at)), call(2)]),
      ],
    ],
  }),
  'loads under many operands': (count) => ({
    code: [
      times(60, () => call(1)),
      int(0),
      times(count, () => [0x28, 0, 0]),
      op.globalSet,
      0,
      times(15, () => call(2)),
    ],
  }),
  'values that are computed twice': (count) => ({
    locals: [i64],
    code: [
      load(0),
      set(0),
      times(2, () => times(count, (group) => [times(64, (at) => product(64 * group + at)), call(2)])),
    ],
  }),
  cases: (count) => ({
    code: times(count, () => [
      op.block,
      voidBlock,
      op.block,
      voidBlock,
      op.globalGet,
      0,
      op.brTable,
      unsigned(999),
      times(1000, (at) => at % 2),
      op.end,
      int(0),
      op.globalSet,
      0,
      op.end,
    ]),
  }),
}

/** Builds the largest module of each shape. `isAllowed` is tried on modules with a single such function. */
export function large(isAllowed: (bytes: Uint8Array) => boolean): Shapes {
  const largest = (shape: (count: number) => Omit<Body, 'type'>): Uint8Array => {
    let [fits, fails] = [0, Infinity]
    while (fails - fits > Math.max(1, fits / 50)) {
      const count = fails === Infinity ? 4 * fits + 1 : (fits + fails) >> 1
      if (isAllowed(alone(shape(count)))) fits = count
      else fails = count
    }
    return filled(shape(fits))
  }
  const { dataSegments, elements, exports, functions, globals } = wasmLimits
  const typeOf = (seed: number, count: number): number[] => times(count, (at) => ((seed >> (at % 12)) & 1 ? i64 : f64))
  return {
    ...Object.fromEntries(Object.entries(growing).map(([name, shape]) => [name, () => largest(shape)])),
    'functions with many locals': () => filled({ locals: longs(wasmLimits.locals), code: [] }),
    'all sections at their limits': () =>
      binary({
        types: times(wasmLimits.types, (at) => ({
          takes: typeOf(at, at && 8),
          gives: typeOf(at, at && 2),
        })),
        functions: times(functions, (at) => ({ type: at <= 3 ? 0 : at % wasmLimits.types, code: op.unreachable })),
        table: times(elements - 1, (at) => at % functions),
        memory: [wasmLimits.pages],
        globals: times(globals, () => [i32, int(1)]),
        exports: times(exports, (at) => [at === 0 ? 'run' : `_${'x'.repeat(500)}${at}`, 0, at]),
        data: times(dataSegments, (at) => [1677 * at, 1]),
      }),
  }
}

function alone(body: Omit<Body, 'type'>): Uint8Array {
  return binary({ types, memory: [1], globals: [[i32, int(0)]], functions: [{ type: nothing, ...body }, ...helpers] })
}
