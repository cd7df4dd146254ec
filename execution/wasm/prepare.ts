/**
 * Turns the bytes of a WebAssembly module into a runnable program in three steps: `checked` validates and instruments
 * it, the engine compiles it, and `started` instantiates it. Validity is decided here and never by the engine, so that
 * all members agree.
 */
import { NitroError } from '../../base/index.ts'
import type { Wasm } from '../../base/index.ts'
import { moreFuelAdvice } from '../format/error-messages.ts'
import { isMethodName, moduleLimits } from '../format/module-codec.ts'
import type { Runnable } from '../modules/runnable.ts'
import { hostTypes } from './host.ts'
import { initializerOf, reasonToSkip } from './initializer.ts'
import { CallAbort, hostFailed } from './instance.ts'
import type { Instance } from './instance.ts'
import { wasmLimits } from './limits.ts'
import { i32, i64 } from './opcodes.ts'
import { ModuleProgram } from './program.ts'
import { ValidationError } from './reader.ts'
import { rewriteModule, runToCompletion } from './rewrite.ts'
import type { Sliced } from './rewrite.ts'
import { Sections, exportKinds, functionName, quoteName } from './sections.ts'
import type { Signature } from './sections.ts'
import { canStackReachData } from './stack-layout.ts'

/** A validated module whose start function has not run yet. */
export interface CheckedModule {
  readonly module: Sections
  readonly methods: readonly string[]
  /** The instrumented module, to be compiled by the engine. */
  readonly code: Uint8Array<ArrayBuffer>
}

/** Throws `InvalidModule`. */
export function* checked(bytes: Uint8Array): Sliced<CheckedModule> {
  let module: Sections | undefined
  try {
    module = new Sections(bytes, wasmLimits)
    yield
    checkImports(module)
    const code = yield* rewriteModule(module)
    return { module, methods: methodsOf(module), code }
  } catch (error) {
    throw error instanceof ValidationError ? invalid(error, module) : error
  }
}

const stackWarning =
  'the stack of this module can grow into its data, and overwrite it without an error; link it with -Wl,--stack-first'

/**
 * Makes the instance and runs its start function, and then its `_initialize` if there is `initializeFuel`. `warn` receives
 * what the module's author should know. Throws `InvalidModule`, `HostFailed`.
 */
export function* started(
  wasm: Wasm,
  compiled: object,
  { module, methods }: CheckedModule,
  initializeFuel?: number,
  warn?: (warning: string) => void,
): Sliced<Runnable> {
  const program = new ModuleProgram(wasm, compiled, module, methods)
  yield
  yield* program.instance.warm(module)
  try {
    program.instance.start(module)
  } catch (error) {
    if (!(error instanceof CallAbort)) throw error
    const why = error.code === 'NoCall' ? 'uses arguments, results or the state' : `ends with ${quoteName(error.code)}`
    const violation = new ValidationError(
      `the start function ${why}; do that work in a method`,
      bodyAt(module, module.start ?? 0),
    )
    violation.inFunction = module.start
    throw invalid(violation, module)
  }
  const skipped = yield* initialize(program.instance, module, initializeFuel)
  if (skipped !== undefined) warn?.(`_initialize is not run before the methods, because ${skipped}`)
  if (warn !== undefined && canStackReachData(module)) warn(stackWarning)
  return program
}

/** Runs `_initialize`, if there is one, and saves the state for all calls. Returns the reason if it is skipped. */
function* initialize(instance: Instance, module: Sections, fuel: number | undefined): Sliced<string | undefined> {
  const index = initializerOf(module)
  if (index === undefined) return undefined
  if (fuel === undefined) return 'flag 11 is not on yet; deploy the module again once it is'
  const reason = yield* reasonToSkip(module, index)
  if (reason !== undefined) return reason
  try {
    instance.run(instance.exported(`~${index}`), fuel)
    instance.snapshot()
    return undefined
  } catch (error) {
    if (!(error instanceof CallAbort)) throw error
    instance.restore()
    // Such a function was written for methods to call, and the compiler may have inlined it into them.
    if (error.code === 'NoCall') return 'it uses arguments, results or the state; do that work in a method'
    const advice = error.code === 'OutOfFuel' ? moreFuelAdvice : 'fix it, or do not export it'
    const violation = new ValidationError(
      `_initialize ends with ${quoteName(error.code)}; ${advice}`,
      bodyAt(module, index),
    )
    violation.inFunction = index
    throw invalid(violation, module)
  }
}

/**
 * Returns a synchronous module compiler for the option `modules` of a `Machine`. `wasm` is the global `WebAssembly`.
 * The returned function throws `InvalidModule`, `HostFailed`.
 */
export function moduleMaker(wasm: Wasm): (bytes: Uint8Array, initializeFuel?: number) => Runnable {
  return (bytes, initializeFuel) => {
    const module = runToCompletion(checked(bytes))
    let compiled: object
    try {
      compiled = new wasm.Module(module.code)
    } catch (error) {
      throw hostFailed(error)
    }
    return runToCompletion(started(wasm, compiled, module, initializeFuel))
  }
}

function bodyAt({ bodies, imports }: Sections, index: number): number | undefined {
  return bodies[index - imports.length]?.at
}

function checkImports({ functions, imports }: Sections): void {
  for (const [index, { module, name, byte }] of imports.entries()) {
    const what = `the import ${quoteName(`${module}.${name}`)}`
    if (module !== 'nitro' || !Object.hasOwn(hostTypes, name))
      throw new ValidationError(`${what} ${adviceOn(module, name)}`, byte)
    const { takes, gives } = functions[index] as Signature
    const found = [takes, gives].map((types) => types.map(letterOf).join('')).join(':')
    if (found === hostTypes[name as keyof typeof hostTypes]) continue
    throw new ValidationError(`${what} has a wrong type; take its declaration from guest/ of this release`, byte)
  }
}

function letterOf(type: number): string {
  return type === i32 ? 'i' : type === i64 ? 'l' : 'f'
}

function adviceOn(module: string, name: string): string {
  if (module.startsWith('wasi'))
    return 'is of WASI, which is not there; build for wasm32-unknown-unknown, or with -nostdlib'
  if (module === 'env' && name === 'abort') return 'is not there; build with --use abort='
  if (/^(?:v?f?printf|puts|putchar)$/.test(name)) return 'is not there; use print of guest/'
  return 'is not there; a module gets only the functions that guest/ of this release declares'
}

/** Names that begin with an underscore belong to the compiler. */
function methodsOf(module: Sections): readonly string[] {
  const exported = module.exports.filter(({ kind, name }) => kind === exportKinds.function && !name.startsWith('_'))
  for (const { name, index, byte } of exported) {
    const { takes, gives } = module.functions[index] as Signature
    const violation = !isMethodName(name)
      ? new ValidationError(
          `the method ${quoteName(name)} needs a name of 1 to 64 letters, digits, dots, dashes or underscores`,
          byte,
        )
      : takes.length + gives.length > 0
        ? new ValidationError(
            'a method has neither parameters nor a result; use arg and return_int, or do not export it',
            byte,
          )
        : undefined
    if (violation !== undefined) throw Object.assign(violation, { inFunction: index })
  }
  if (exported.length === 0)
    throw new ValidationError('the module has no method; export a function without parameters, in C with METHOD(name)')
  if (exported.length <= moduleLimits.methods) return exported.map(({ name }) => name)
  throw new ValidationError(`${exported.length} methods, where ${moduleLimits.methods} are allowed; split the program`)
}

function invalid({ byte, inFunction, message }: ValidationError, module: Sections | undefined): NitroError {
  const name = module === undefined || inFunction === undefined ? undefined : functionName(module, inFunction)
  const places = [
    ...(inFunction === undefined ? [] : [`function ${inFunction}${name === undefined ? '' : ` ${quoteName(name)}`}`]),
    ...(byte === undefined ? [] : [`byte ${byte}`]),
  ]
  const reason = places.length === 0 ? message : `${places.join(', ')}: ${message}`
  return new NitroError('InvalidModule', reason, {
    details: { reason, function: inFunction ?? null, byte: byte ?? null },
  })
}
