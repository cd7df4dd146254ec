/** Runs the random WebAssembly module of a seed, and reports every result that members must agree on. */
import { createHash } from 'node:crypto'
import { Instance, CallAbort } from '../../execution/wasm/instance.ts'
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { rewriteModule, runToCompletion } from '../../execution/wasm/rewrite.ts'
import { Sections } from '../../execution/wasm/sections.ts'
import { times } from './binary.ts'
import { engine } from './call-module.ts'
import { generateModule, globalCount } from './generator.ts'

/** Low, so that calls reach both soon. */
const limits = { ...wasmLimits, fuel: 30_000, stack: 4000 }

export interface Observation {
  /** `ok` or a code. */
  readonly end: string
  readonly results: string
  readonly globals: string
  /** A hash of the memory, taken before it is reset. */
  readonly memory: string
  readonly spent: number
  /** Whether the result was also checked against the uninstrumented module. */
  readonly isCompared: boolean
}

type Exports = (name: string) => unknown

const shown = (values: unknown): string =>
  [values]
    .flat()
    .map((value) => (Object.is(value, -0) ? '-0' : String(value)))
    .join()
const hashOf = (memory: Uint8Array): string => createHash('sha1').update(memory).digest('hex').slice(0, 16)
const globalsOf = (exports: Exports): string =>
  shown(times(globalCount, (at) => (exports(`g${at}`) as { value: unknown }).value))

/** Throws if a call leaks state, or behaves differently from the uninstrumented module. */
export function observed(seed: number): Observation[] {
  const { bytes, calls, isTame } = generateModule(seed)
  const module = new Sections(bytes, limits)
  const instance = new Instance(engine, new engine.Module(runToCompletion(rewriteModule(module))), {}, module)
  const exports: Exports = (name) => instance.exported(name)
  const attempt = (work: () => unknown): Pick<Observation, 'end' | 'results' | 'globals' | 'memory'> => {
    let outcome: Pick<Observation, 'end' | 'results'>
    try {
      outcome = { end: 'ok', results: shown(work()) }
    } catch (error) {
      if (!(error instanceof CallAbort)) throw error
      outcome = { end: error.code, results: '' }
    }
    return { ...outcome, globals: globalsOf(exports), memory: hashOf(instance.memory) }
  }

  for (const _ of instance.warm(module));
  const start = attempt(() => instance.start(module))
  const all = [{ ...start, spent: instance.spent, isCompared: false }]
  if (start.end !== 'ok') return all
  const image = Buffer.from(instance.memory)
  const plain = isTame ? new engine.Module(bytes) : undefined
  for (const [name, args] of calls) {
    const ours = attempt(() => instance.run(() => instance.exported(name)(...args)))
    instance.restore()
    const isCompared = plain !== undefined && (ours.end === 'ok' || ours.end === 'Trap')
    all.push({ ...ours, spent: instance.spent, isCompared })
    if (!image.equals(instance.memory)) throw new Error(`seed ${seed}: ${name} leaves something in memory`)
    if (instance.run(() => globalsOf(exports)) !== start.globals)
      throw new Error(`seed ${seed}: ${name} leaves a global`)
    const [found, wanted] = [JSON.stringify(ours), isCompared ? JSON.stringify(plainly(plain, name, args)) : undefined]
    if (found !== (wanted ?? found)) throw new Error(`seed ${seed}: ${name} gives ${found}, as written ${wanted}`)
  }
  return all
}

function plainly(module: object, name: string, args: readonly unknown[]): object {
  const { exports } = new engine.Instance(module, {})
  let outcome = { end: 'Trap', results: '' }
  try {
    outcome = { end: 'ok', results: shown((exports[name] as (...values: unknown[]) => unknown)(...args)) }
  } catch (error) {
    if (!(error instanceof engine.RuntimeError)) throw error
  }
  const memory = hashOf(new Uint8Array((exports['memory'] as { buffer: ArrayBuffer }).buffer))
  return { ...outcome, globals: globalsOf((global) => exports[global]), memory }
}
