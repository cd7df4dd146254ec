/** Child process of `guards.ts`: measures the given WebAssembly files, and prints one line for each. */
import { readFileSync } from 'node:fs'
import { setFlagsFromString } from 'node:v8'
import { systemClock } from '../../base/index.ts'
import { wasmLimits } from '../../execution/wasm/limits.ts'
import { checked, moduleMaker, started } from '../../execution/wasm/index.ts'
import type { Sliced } from '../../execution/wasm/index.ts'
import { ModuleProgram } from '../../execution/wasm/program.ts'
import { runToCompletion } from '../../execution/wasm/rewrite.ts'
import { callerOf, engine } from './call-module.ts'

/** V8's default. */
const engineStackBytes = 984 * 1024
const hostileArguments = { short: 'ä', long: 'ä€'.repeat(10_000) }

/** The CPU time of this thread if the system reports it, otherwise that of the process. */
function busyMs(): number {
  const { threadCpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage }
  const { user, system } = threadCpuUsage?.() ?? process.cpuUsage()
  return (user + system) / 1000
}

/**
 * Takes the smaller of wall time and CPU time, since other processes inflate the first and other threads the second.
 */
function timed<Result>(work: () => Result): [ms: number, result: Result] {
  const [busy, wall] = [busyMs(), systemClock.monotonicMs()]
  const result = work()
  return [Math.min(systemClock.monotonicMs() - wall, busyMs() - busy), result]
}

function longestSlice<Result>(work: Sliced<Result>): [ms: number, result: Result] {
  for (let longest = 0; ;) {
    const [ms, step] = timed(() => work.next())
    longest = Math.max(longest, ms)
    if (step.done === true) return [longest, step.value]
  }
}

function programOf(bytes: Uint8Array): ModuleProgram {
  const { code, methods, module } = runToCompletion(checked(bytes))
  return new ModuleProgram(engine, new engine.Module(code), module, methods)
}

const mebibytes = (): number => process.resourceUsage().maxRSS / 1024

const measures: Readonly<Record<string, (bytes: Uint8Array) => object | Promise<object>>> = {
  slow(bytes) {
    const call = callerOf(moduleMaker(engine)(bytes))
    const [first, code] = timed(() => call('run', hostileArguments))
    return { code, 'first ms': first, 'second ms': timed(() => call('run', hostileArguments))[0] }
  },
  /** Searches for the stack budget at which the engine's native stack overflows. */
  deep(bytes) {
    // So that a busy machine can't put off the optimizer.
    setFlagsFromString('--wasm-sync-tier-up')
    const program = programOf(bytes)
    const call = callerOf(program)
    const codes = new Set(Array.from({ length: 20 }, () => call('run')))
    let [fits, fails] = [0, 64 * wasmLimits.stack]
    while (fails - fits > 64) {
      const room = (fits + fails) >> 1
      program.instance.exported('~begin')(2 ** 30, room)
      try {
        program.instance.exported('run')()
      } catch (error) {
        if (error instanceof RangeError) fails = room
        else fits = room
      }
    }
    return { code: [...codes].join(), 'bytes a unit': engineStackBytes / fails }
  },
  async large(bytes) {
    const [check, module] = longestSlice(checked(bytes))
    const before = process.cpuUsage()
    const compiled = await engine.compile(module.code)
    const [start] = longestSlice(started(engine, compiled, module))
    const { user, system } = process.cpuUsage(before)
    return {
      'slice of check ms': check,
      'slice of start ms': start,
      'engine ms': (user + system) / 1000,
      'rewritten MiB': module.code.length / 2 ** 20,
      'process MiB': mebibytes(),
    }
  },
  /** With TurboFan alone, this is what it does in the background for one hot function. */
  optimized(bytes) {
    const { instance } = programOf(bytes)
    const [ms] = timed(() => {
      try {
        instance.exported('~3')()
      } catch (error) {
        if (!(error instanceof engine.RuntimeError)) throw error
      }
    })
    return { 'TurboFan ms': ms, 'process MiB': mebibytes() }
  },
}

const [kind = '', ...files] = process.argv.slice(2)
for (const file of files) process.stdout.write(`${JSON.stringify(await measures[kind]?.(readFileSync(file)))}\n`)
