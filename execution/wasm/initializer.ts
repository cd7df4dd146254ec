/**
 * Finds the export `_initialize`, in which compilers run a module's constructors, and tells whether the module runs them
 * by itself. They must not run twice: some append to lists, and the usual C library traps the second time. These rules
 * affect results, so they are fixed by flag 11.
 */
import { hex } from '../../base/index.ts'
import { Checker } from './check.ts'
import { op } from './opcodes.ts'
import { Reader } from './reader.ts'
import type { Sliced } from './rewrite.ts'
import { exportKinds } from './sections.ts'
import type { Sections, Signature } from './sections.ts'

const sliceSteps = 256
/** So many instructions identify an inlined copy. The bound keeps the search linear. */
const comparedInstructions = 64

/** The index of the function that is exported as `_initialize`. */
export function initializerOf({ exports }: Sections): number | undefined {
  return exports.find(({ kind, name }) => kind === exportKinds.function && name === '_initialize')?.index
}

/** Says why the host must not call the initializer of a valid module; undefined if it must. */
export function* reasonToSkip(module: Sections, initializer: number): Sliced<string | undefined> {
  const { exports, functions, imports, start } = module
  if ((functions[initializer] as Signature).takes.length > 0) return 'it has parameters'
  const aliases = exports.filter(({ kind, index }) => kind === exportKinds.function && index === initializer)
  if (aliases.some(({ name }) => !name.startsWith('_'))) return 'it is a method, too'
  if (start === initializer) return 'the module calls it as its start function'
  if (initializer < imports.length) return undefined
  const own = yield* codeOf(module, initializer)
  const beginning = own.instructions.slice(0, comparedInstructions).join('')
  const first = imports.length
  const callsConstructors = own.callees.has(first) && beginsWithConstructors(module)
  for (let index = first; index < functions.length; index++) {
    if (index === initializer) continue
    const { callees, instructions } = yield* codeOf(module, index)
    if (callees.has(initializer)) return 'the module calls it by itself'
    if (callsConstructors && callees.has(first)) return 'it is not the only function that calls __wasm_call_ctors'
    if (beginning !== '' && instructions.join('').includes(beginning))
      return `the module seems to call it by itself: function ${index} has a copy of its code`
  }
  return undefined
}

interface Code {
  readonly callees: ReadonlySet<number>
  /** In hexadecimal, without blocks, jumps and locals, which inlining changes. */
  readonly instructions: readonly string[]
}

function* codeOf(module: Sections, index: number): Sliced<Code> {
  const { bytes, at, end } = module.bodies[index - module.imports.length] as Reader
  const reader = new Reader(bytes, at, end)
  const checker = new Checker(module, reader, module.functions[index] as Signature)
  const callees = new Set<number>()
  const instructions: string[] = []
  for (let steps = 0; checker.depth > 0; steps++) {
    const code = checker.next()
    if (code === op.call) callees.add(new Reader(bytes, reader.mark + 1).u32())
    const isStable = code >= op.call && (code < op.localGet || code > op.localTee)
    if (isStable) instructions.push(` ${hex(bytes.subarray(reader.mark, reader.at))}`)
    if (steps % sliceSteps === 0) yield
  }
  return { callees, instructions }
}

/** LLVM's linker puts `__wasm_call_ctors` first. It has no locals, and nothing but a call of each constructor. */
function beginsWithConstructors({ bodies: [first] }: Sections): boolean {
  const reader = new Reader((first as Reader).rest())
  if (reader.u32() !== 0 || reader.peek() !== op.call) return false
  while (reader.u8() === op.call) reader.u32()
  return reader.isDone
}
