/**
 * `npm run wasm -- spec`: runs the official suite of WebAssembly, from `$NITROSTATE_TEST_DATA/wasm-spec`, through the checker, the rewriter
 * and an instance. It must be refused or differ exactly where the table in docs/reference/webassembly.md says so.
 */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { handleHelp } from '../../bench/harness/usage.ts'
import { Instance, CallAbort } from '../../execution/wasm/instance.ts'
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { f32, f64, i32, i64, op } from '../../execution/wasm/opcodes.ts'
import { ValidationError } from '../../execution/wasm/reader.ts'
import { rewriteModule, runToCompletion } from '../../execution/wasm/rewrite.ts'
import { Sections } from '../../execution/wasm/sections.ts'
import type { Signature } from '../../execution/wasm/sections.ts'
import { get, flat, header, sized, times, vector } from './binary.ts'
import { engine } from './call-module.ts'
import { bytesOf, constantOf, listsOf, moduleOf } from './wast.ts'
import type { Constant, List } from './wast.ts'

handleHelp('test/wasm/spec.ts')
const data = process.env['NITROSTATE_TEST_DATA']
if (data === undefined) {
  process.stdout.write('skipped: NITROSTATE_TEST_DATA is not set\n')
  process.exit(0)
}

/** The suite tests neither fuel nor these sizes. */
const limits = { ...wasmLimits, fuel: 100_000_000, parameters: 100, locals: 2000, tangle: 2_000_000 }
const page = 'docs/reference/webassembly.md'

/** The manual's name for each reason to reject a valid module. */
const refusalNames: readonly (readonly [RegExp, string])[] = [
  [/^passive/, 'passive segments'],
  [/^references/, 'references'],
  [/is imported and no function/, 'imports'],
  [/^\d+ (?:tables|memories)/, 'several tables or memories'],
  [/one constant of its type/, 'computed constants'],
  [/begins with ~/, 'names'],
]

const counts = new Map<string, number>()
/** By kind of difference, and then by file. */
const differences = new Map<string, Map<string, number>>()
const failures: string[] = []
const add = (map: Map<string, number>, key: string): void => void map.set(key, (map.get(key) ?? 0) + 1)

class Script {
  private readonly file: string
  private current: { readonly module: Sections; readonly instance: Instance } | undefined

  constructor(file: string) {
    this.file = file
  }

  /** Runs a command, and returns the category under which to count it. Throws on a failure. */
  take(command: List): string {
    const [kind, subject, ...rest] = command.items as [string, List, ...List[]]
    if (kind === 'module') return this.load(command)
    if (kind !== 'invoke' && subject.items[0] === 'module') return refuse(subject)
    if (this.current === undefined) return 'calls of refused modules'
    const outcome = this.invoke(kind === 'invoke' ? command : subject, kind === 'assert_trap')
    if (kind === 'assert_trap' || kind === 'assert_exhaustion') {
      if (outcome === (kind === 'assert_trap' ? 'Trap' : 'TooDeep')) return 'traps as expected'
      if (command.text.includes('out of bounds memory')) {
        if (typeof outcome !== 'string') return this.differs('no trap')
        if (outcome === 'OutOfFuel') return this.differs('fuel first')
      }
    } else if (typeof outcome !== 'string') {
      const wanted = kind === 'invoke' ? outcome : rest.map(constantOf)
      if (wanted.length !== outcome.length) throw new Error(`gives ${outcome.length} values`)
      if (wanted.every((one, at) => agrees(one, outcome[at] as Constant))) return 'results as expected'
      if (subject.text.includes('memory.grow') && outcome[0]?.bits === 0xffff_ffffn) return this.differs('growth')
      if (wanted.every((one, at) => isOtherNaN(one, outcome[at] as Constant, subject))) return this.differs('NaN')
    }
    throw new Error(
      `gives ${typeof outcome === 'string' ? outcome : outcome.map(({ bits }) => bits?.toString(16)).join()}`,
    )
  }

  private differs(kind: string): string {
    const files = differences.get(kind) ?? new Map<string, number>()
    add(files, this.file)
    differences.set(kind, files)
    return `differences: ${kind}`
  }

  private load(list: List): string {
    this.current = undefined
    const bytes = moduleOf(list)
    if (bytes === undefined) return 'quoted texts, which have no binary'
    try {
      const module = new Sections(bytes, limits)
      const instance = instanceOf(module)
      instance.start(module)
      this.current = { module, instance }
      return 'valid modules run'
    } catch (error) {
      const name = refusalNames.find(
        ([pattern]) => error instanceof ValidationError && pattern.test(error.message),
      )?.[1]
      if (name === undefined) throw error
      return this.differs(name)
    }
  }

  /** Returns the results or the failure code. The call's effects persist, unless it should have trapped and did not. */
  private invoke({ items }: List, isToTrap: boolean): readonly Constant[] | string {
    const { module, instance } = this.current as NonNullable<Script['current']>
    const [, quoted, ...args] = items as [string, string, ...List[]]
    const name = bytesOf(quoted).toString()
    const type = module.functions[module.exports.find((one) => one.name === name)?.index ?? -1] as Signature
    const run = new engine.Instance(adapterOf(type), { '': { '': instance.exported(name) } }).exports['']
    const bits = args.map(constantOf).map((one) => (isWide(one.type) ? one.bits : Number(one.bits)))
    try {
      const results = [instance.run(() => (run as (...values: unknown[]) => (number | bigint)[])(...bits))].flat()
      if (isToTrap) instance.restore()
      return type.gives.map((one, at) => ({
        type: one,
        bits: BigInt.asUintN(isWide(one) ? 64 : 32, BigInt(results[at] ?? 0)),
      }))
    } catch (error) {
      if (error instanceof CallAbort) return error.code
      throw error
    } finally {
      instance.snapshot()
    }
  }
}

function instanceOf(module: Sections): Instance {
  const compiled = new engine.Module(runToCompletion(rewriteModule(module)))
  const prints = Object.fromEntries(module.imports.map(({ name }) => [name, () => undefined]))
  return new Instance(engine, compiled, Object.fromEntries(module.imports.map((one) => [one.module, prints])), module)
}

/** A module that is invalid, malformed, or traps while it is instantiated. The engine gets it only if its start function is to trap. */
function refuse(list: List): string {
  let bytes: Uint8Array | undefined
  try {
    bytes = moduleOf(list)
  } catch {
    return 'invalid texts that wabt makes no binary of'
  }
  if (bytes === undefined) return 'quoted texts, which have no binary'
  try {
    const module = new Sections(bytes, limits)
    runToCompletion(rewriteModule(module))
    if (module.start !== undefined) instanceOf(module).start(module)
  } catch (error) {
    if (error instanceof ValidationError) return 'bad binaries refused'
    if (error instanceof CallAbort) return 'traps as expected'
    throw error
  }
  throw new Error('is accepted')
}

const isWide = (type: number): boolean => type === i64 || type === f64
const adapters = new Map<string, object>()

/** Calls its import with integers for floats, since JavaScript does not keep the bits of a NaN. */
function adapterOf({ takes, gives }: Signature): object {
  const key = `${takes.join()}:${gives.join()}`
  const known = adapters.get(key)
  if (known !== undefined) return known
  const integers = (types: readonly number[]): number[] => types.map((type) => (isWide(type) ? i64 : i32))
  const cast = (type: number, narrow: number): number[] => (type === f32 ? [narrow] : type === f64 ? [narrow + 1] : [])
  const code = [
    [takes.map((type, at) => [get(at), cast(type, 0xbe)]), op.call, 0],
    times(gives.length, (at) => [op.localSet, takes.length + gives.length - 1 - at]),
    gives.map((type, at) => [get(takes.length + at), cast(type, op.bitsOfF32)]),
  ]
  const bytes = flat([
    [header, 1, sized([2, 0x60, vector(takes), vector(gives), 0x60, vector(integers(takes)), vector(integers(gives))])],
    [2, sized([1, 0, 0, 0, 0]), 3, sized([1, 1]), 7, sized([1, 0, 0, 1])],
    [10, sized([1, sized([vector(gives.map((type) => [1, type])), code, op.end])])],
  ])
  const adapter = new engine.Module(Uint8Array.from(bytes))
  adapters.set(key, adapter)
  return adapter
}

/** Whether the bits are a NaN, if they are read as a float. */
function isNaNBits({ type, bits = 0n }: Constant): boolean {
  return isWide(type) ? BigInt.asUintN(63, bits) > 0x7ff0n << 48n : BigInt.asUintN(31, bits) > 0x7f80_0000n
}

function agrees(wanted: Constant, found: Constant): boolean {
  return wanted.type === found.type && (wanted.bits === undefined ? isNaNBits(found) : wanted.bits === found.bits)
}

/**
 * Whether the difference comes from NaN canonicalization: a canonical NaN in place of another, or its sign copied in
 * place of a negative NaN's.
 */
function isOtherNaN(wanted: Constant, found: Constant, call: List): boolean {
  if (isNaNBits(wanted) && found.bits === (isWide(found.type) ? 0x7ff8n << 48n : 0x7fc0_0000n)) return true
  const positive = BigInt.asUintN(isWide(found.type) ? 63 : 31, wanted.bits ?? 0n)
  return /copysign".*-nan\)\)$/.test(call.text) && found.bits === positive
}

const files = readdirSync(join(data, 'wasm-spec')).filter((name) => name.endsWith('.wast'))
for (const file of files) {
  const script = new Script(file.replace('.wast', ''))
  for (const command of listsOf(readFileSync(join(data, 'wasm-spec', file), 'utf8'))) {
    try {
      add(counts, script.take(command))
    } catch (error) {
      const what = error instanceof CallAbort ? error.code : String(error)
      failures.push(`${file}:${command.line} ${what.slice(0, 200)}`)
    }
  }
}

const found = [...differences].map(
  ([kind, where]) => `${kind}: ${[...where].map(([file, count]) => `\`${file}\` ${count}`).join(', ')}`,
)
const listed = [...readFileSync(page, 'utf8').matchAll(/^\| \*\*(.+?)\*\*.*\| (`.*?) \|$/gm)].map(
  ([, kind, where]) => `${kind}: ${where}`,
)
for (const row of found) if (!listed.includes(row)) failures.push(`${page} does not list ${row}`)
for (const row of listed) if (!found.includes(row)) failures.push(`${page} lists what does not occur: ${row}`)

const untested = /no binary|^calls of refused/
const passed = [...counts].reduce((sum, [what, count]) => sum + (untested.test(what) ? 0 : count), 0)
const lines = [...counts].map(([what, count]) => `${String(count).padStart(6)} ${what}`)
const last = `${passed} passed, ${failures.length} failed`
process.stdout.write(
  `${[`${files.length} files`, ...lines, ...failures.map((one) => `FAIL ${one}`), last].join('\n')}\n`,
)
if (failures.length > 0) process.exitCode = 1
