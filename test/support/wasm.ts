/** Modules for tests, from the text form of WebAssembly. */
import loadWabt from 'wabt'
import { systemWasm } from '../../base/index.ts'
import type { Wasm } from '../../base/index.ts'
import { hostTypes } from '../../execution/wasm/host.ts'

const wabt = await loadWabt()

/** The global `WebAssembly`, which Node's types leave out. */
export const engine = systemWasm() as Wasm

/** The binary of a module's text, which is not validated. With `names`, it has a section of names. */
export function wat(text: string, { names = false } = {}): Uint8Array {
  const features = { tail_call: true, exceptions: true, threads: true, memory64: true, multi_memory: true }
  const module = wabt.parseWat('test.wat', text, features)
  try {
    module.resolveNames()
    return Uint8Array.from(module.toBinary({ write_debug_names: names }).buffer)
  } finally {
    module.destroy()
  }
}

const typesOf = (letters = ''): string => letters.replaceAll('i', ' i32').replaceAll('l', ' i64')
const imports = Object.entries(hostTypes).map(([name, type]) => {
  const [takes, gives] = type.split(':')
  return `(import "nitro" "${name}" (func $${name} (param${typesOf(takes)}) (result${typesOf(gives)})))`
})

/**
 * Builds a module with these fields, one growable page of memory, and all host functions imported under their names.
 * Each `'text'` expands to two arguments, the text's address and length. Texts are stored from address 60,000.
 */
export function guestModule(fields: string): Uint8Array {
  let data = ''
  const code = fields.replaceAll(/'([^']*)'/g, (_, text: string) => {
    const at = 60_000 + data.length
    data += text
    return `(i32.const ${at}) (i32.const ${text.length})`
  })
  return wat(`(module ${imports.join('\n')} (memory 1) (data (i32.const 60000) "${data}") ${code})`)
}

/** `add({ key, by })` fails with `Negative` below zero, and `count({ key })` reads; `step` answers this number, to tell versions apart. */
export function counterModule(step = 1): Uint8Array {
  return guestModule(`
    (func $key (result i32 i32) (i32.const 0) (call $arg 'key' (i32.const 0) (i32.const 64)))
    (func (export "add") (local $count i64)
      (local.set $count (i64.add (call $get_int (call $key)) (call $arg_int 'by')))
      (if (i64.lt_s (local.get $count) (i64.const 0)) (then (call $fail 'Negative')))
      (call $put_int (call $key) (local.get $count))
      (call $return_int (local.get $count)))
    (func (export "count") (call $return_int (call $get_int (call $key))))
    (func (export "step") (call $return_int (i64.const ${step})))`)
}
