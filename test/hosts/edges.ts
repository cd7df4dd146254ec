/**
 * A WebAssembly module that exercises behaviour in which engines and CPUs may differ, and the results that it must
 * return everywhere.
 */
import { moreFuelAdvice } from '../../execution/format/error-messages.ts'
import { guestModule } from '../support/wasm.ts'

const n = `(call $arg_int 'n')`
const real = `(f64.convert_i64_s ${n})`
const nan = `(f64.div (f64.sub ${real} ${real}) (f64.const 0))`

export const edges = guestModule(`
  (func (export "floats")
    (f64.store (i32.const 0) (f64.div (f64.sqrt ${real}) (f64.const 3)))
    (f32.store (i32.const 8) (f32.demote_f64 (f64.mul ${real} (f64.const 1e-42))))
    (f64.store (i32.const 12) (f64.min (f64.neg ${real}) (f64.const 0)))
    (f64.store (i32.const 20) (f64.nearest (f64.div ${real} (f64.const 2))))
    (call $put 'floats' (i32.const 0) (i32.const 28) (i64.const 0))
    (call $return_bytes (i32.const 0) (i32.const 28)))
  (func (export "nans")
    (f64.store (i32.const 0) ${nan})
    (f32.store (i32.const 8) (f32.add (f32.const -nan:0x1234) (f32.demote_f64 ${nan})))
    (f64.store (i32.const 12) (f64.copysign (f64.const 1) (f64.sqrt (f64.sub (f64.const -1) ${real}))))
    (call $put 'nans' (i32.const 0) (i32.const 20) (i64.const 0))
    (call $return_int (i64.shr_u (i64.reinterpret_f64 ${nan}) (i64.const 48))))
  (func (export "divide")
    (call $put_int 'divisor' ${n})
    (call $return_int (i64.div_s (i64.const 840) ${n})))
  (func (export "convert") (call $return_int (i64.trunc_f64_s ${nan})))
  (func (export "across")
    (i64.store (i32.const 100) (i64.const -1))
    (i64.store (i32.const 16777212) (i64.const -1)))
  (func (export "kept") (call $return_int (i64.or (i64.load (i32.const 100)) (i64.load (i32.const 16777208)))))
  (func (export "spin") (loop $again (br $again)))
  (func $down (export "recurse") (call $down) (call $down))
  (func (export "grow") (call $return_int (i64.extend_i32_s (memory.grow (i32.const 300)))))`)

/** Results that follow from the specification, so that the test fails even if all hosts agree on a wrong one. */
export const knownAnswers = [
  ...['shop.add: 16', 'shop.add: shop.add failed with Negative'],
  ...['counter.add: 16', 'counter.add: counter.add failed with Negative'],
  ...['counter.nans: 32760', 'counter.divide: 120', 'counter.kept: 0', 'counter.grow: -1'],
  ...Object.entries({
    divide: 'Trap',
    convert: 'Trap',
    across: 'Trap',
    spin: `OutOfFuel: do less in one call, or ${moreFuelAdvice}`,
    recurse: 'TooDeep',
  }).map(([method, code]) => `counter.${method}: counter.${method} failed with ${code}`),
]
