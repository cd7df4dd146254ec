/**
 * The real implementations of the clock, scheduler, randomness and async-context ports. They use web-standard globals,
 * so they work in Node and in browsers. Apart from the disk and network adapters, this is the only file that reads a
 * real clock.
 */
import type { AsyncContext } from './ports/async-context.ts'
import type { Clock, Scheduler } from './ports/clock.ts'
import type { Random } from './ports/random.ts'
import type { Wasm } from './ports/wasm.ts'
import { NitroError, messageOf } from './errors.ts'
import { untraced } from './open-telemetry.ts'
import { escapeLogEntry } from './printable.ts'

declare const performance: { now(): number }
declare const crypto: { getRandomValues<T extends Uint8Array | Uint32Array>(into: T): T }
declare function setTimeout(run: () => void, delayMs: number): unknown
declare function clearTimeout(handle: unknown): void
declare const setImmediate: Defer | undefined
declare const MessageChannel: new () => { readonly port1: TurnPort; readonly port2: TurnPort }
declare const console: { warn(...parts: unknown[]): void }
declare const process:
  | {
      getBuiltinModule?(name: 'node:async_hooks'): AsyncHooks | undefined
      getBuiltinModule?(
        name: 'node:fs',
      ): { openSync(path: string): number; closeSync(descriptor: number): void } | undefined
      getBuiltinModule?(name: 'node:os'): { uptime(): number; hostname(): string } | undefined
      getBuiltinModule?(name: 'node:vm'): { runInNewContext(code: 'Date.now'): () => number } | undefined
      readonly pid?: number
      readonly platform?: string
      readonly stderr?: ErrorStream
      readonly versions?: Readonly<Record<string, string>>
      listenerCount?(event: string): number
      emitWarning?(message: string, type: string): void
      readonly nextTick?: Defer
    }
  | undefined

type Defer = (run: () => void) => unknown

interface ErrorStream {
  readonly writableLength: number
  write(chunk: string | Uint8Array): unknown
  listeners(event: 'error'): unknown[]
  on(event: 'error', listener: () => void): unknown
}

interface AsyncHooks {
  readonly AsyncLocalStorage: new () => AsyncLocalStorage
  readonly AsyncResource: new (type: string) => AsyncResource
}

interface AsyncResource {
  runInAsyncScope<Given extends unknown[], T>(run: (...given: Given) => T, self?: undefined, ...given: Given): T
}

interface AsyncLocalStorage {
  run<T>(value: unknown, body: () => T): T
  getStore(): unknown
}

/** Returns the global `WebAssembly`, or undefined if the runtime has none, as in Node with `--jitless`. */
export function systemWasm(): Wasm | undefined {
  return (globalThis as { readonly WebAssembly?: Wasm }).WebAssembly
}

/** Emits a process warning. Browsers have no `process`, or a substitute without warnings, and get it on the console. */
export function systemWarn(message: string): void {
  const text = escapeLogEntry(message)
  ignoreFailedWrites()
  if (typeof process !== 'undefined' && process.emitWarning) process.emitWarning(text, 'NitroStateWarning')
  else console.warn('NitroStateWarning:', text)
}

/** How much output may wait for the reader of a pipe. */
const unreadOutputMax = 4 * 1024 * 1024

/** Writes to standard error, or to the console where there is none. Output that nobody reads is dropped. */
export function systemWriteError(chunk: string | Uint8Array): void {
  ignoreFailedWrites()
  const stream = typeof process === 'undefined' ? undefined : process.stderr
  if (stream === undefined) console.warn(chunk)
  else if (stream.writableLength <= unreadOutputMax) stream.write(chunk)
}

function ignoreError(): void {}

/** If standard error is a closed pipe or a file on a full disk, a warning would end a process that has no listener there. */
function ignoreFailedWrites(): void {
  const stream = typeof process === 'undefined' ? undefined : process.stderr
  if (stream?.listeners('error').includes(ignoreError) === false) stream.on('error', ignoreError)
}

/** Whether this is Node itself. Deno and Bun imitate its modules, but not its inspector and its hooks for promises. */
export function isRealNode(): boolean {
  const { node, bun, deno } = process?.versions ?? {}
  return node !== undefined && bun === undefined && deno === undefined
}

const oldestNode = 26

/** The error for a Node that is too old, on which the guards of programs would fail unnoticed. npm only warns about it. */
export function runtimeRefusal(version: string = process?.versions?.['node'] ?? ''): NitroError | undefined {
  if (!isRealNode() || Number.parseInt(version, 10) >= oldestNode) return undefined
  return new NitroError('InvalidArgument', `NitroState needs Node ${oldestNode} or later, and this is Node ${version}`)
}

/** Whether this is Deno without all of these permissions. It would then hold the process up to ask at the terminal. */
export function lacksDenoPermission(...names: string[]): boolean {
  const { Deno } = globalThis as { readonly Deno?: { permissions: { querySync(of: object): { state: string } } } }
  return Deno !== undefined && names.some((name) => Deno.permissions.querySync({ name }).state !== 'granted')
}

/** Whether an unhandled rejection would leave the program running: in a web page, or in a process that listens for it. */
export function survivesRejections(): boolean {
  if (typeof process === 'undefined' || process.listenerCount === undefined) return true
  return process.listenerCount('unhandledRejection') + process.listenerCount('uncaughtException') > 0
}

/**
 * Loads a part of this package in Node, where `load` calls `import()`. Throws `Unavailable`, with what to do.
 *
 * Nothing is read while descriptors are short, because that passes, whereas a module that has failed to load needs a restart.
 */
export function loadOnDemand<Code>(what: string, load: () => Promise<Code>): Promise<Code> {
  const problem = `the code for ${what} could not be loaded`
  if (lacksDescriptors()) {
    return Promise.reject(new NitroError('Unavailable', `${problem}, because too many files are open; try again`))
  }
  return load().catch((cause: unknown) => {
    if (cause instanceof NitroError) throw cause
    const advice = 'restart the process, for example if the package nitrostate has been replaced'
    throw new NitroError('Unavailable', `${problem}; ${advice}: ${messageOf(cause)}`, { cause })
  })
}

/** More than the files that one such import reads at a time. */
const descriptorsForImport = 16

function lacksDescriptors(): boolean {
  const fs = typeof process === 'undefined' ? undefined : process.getBuiltinModule?.('node:fs')
  if (fs === undefined) return false
  const opened: number[] = []
  try {
    while (opened.length < descriptorsForImport) opened.push(fs.openSync('/dev/null'))
    return false
  } catch (error) {
    return /^E[MN]FILE/.test(messageOf(error))
  } finally {
    for (const descriptor of opened) fs.closeSync(descriptor)
  }
}

/** The `Date.now` of a fresh context, which no program has replaced. */
let machineNow: (() => number) | undefined
/** Whether each `Date.now` has ever differed from it. */
const hasDiffered = new WeakMap<() => number, boolean>()
/** More readings of the time than fit into a millisecond. */
const readingsMax = 100_000

/**
 * Whether `Date.now` tells another time than the machine, as under the fake timers of test frameworks. One that has differed once
 * counts for good, because the machine's time may pass the fake one. False where the machine's time can't be read, as in browsers.
 */
export function dateDiffersFromMachine(): boolean {
  if (typeof process !== 'undefined') machineNow ??= process.getBuiltinModule?.('node:vm')?.runInNewContext('Date.now')
  if (machineNow === undefined) return false
  const known = hasDiffered.get(Date.now)
  if (known === true) return true
  if (known === undefined) {
    // Fake timers usually stop at the present time, and differ only from the next millisecond on.
    const firstMs = machineNow()
    for (let left = readingsMax; left > 0 && machineNow() === firstMs;) left--
  }
  const [beforeMs, dateMs, afterMs] = [machineNow(), Date.now(), machineNow()]
  const differs = beforeMs <= afterMs && (dateMs < beforeMs || dateMs > afterMs)
  hasDiffered.set(Date.now, differs)
  return differs
}

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  // Node's monotonic clock counts sleep on macOS and Windows.
  ...(typeof process !== 'undefined' && (process.platform === 'darwin' || process.platform === 'win32')
    ? {}
    : { sinceBootMs }),
}

function sinceBootMs(): number | undefined {
  try {
    const os = typeof process === 'undefined' ? undefined : process.getBuiltinModule?.('node:os')
    return os && os.uptime() * 1000
  } catch {
    // A sandbox may refuse it.
    return undefined
  }
}

interface TurnPort {
  addEventListener(type: 'message', listener: () => void): void
  start(): void
  postMessage(message: unknown): void
}

/**
 * The event loop. `endOfTurn` is setImmediate, which runs after the poll phase has delivered its I/O callbacks. `endOfTask` is a
 * `process.nextTick` that a microtask asks for: Node runs it when no microtask is left.
 *
 * A callback usually serves many requests, so it runs outside the trace of the request that scheduled it.
 */
export const systemScheduler: Scheduler = {
  after(delayMs, run) {
    const handle = untraced(() => setTimeout(run, delayMs))
    return { cancel: () => clearTimeout(handle) }
  },
  endOfTurn: endOfTurn(),
  ...endOfTask(),
}

/** The most that one call of `getRandomValues` fills. */
const randomBytesMax = 65_536

/** Ids up to this length come from a pool, because a call of the generator costs much more than its bytes. Keys are longer. */
const pooledBytesMax = 16
const randomPool = /* @__PURE__ */ new Uint8Array(512)
let unusedInPool = 0
let poolFilledAtMs = 0

/** The pool serves one millisecond, so that processes which are resumed from one memory snapshot do not make the same ids. */
function pooledRandomBytes(length: number): Uint8Array {
  const nowMs = Date.now()
  if (length > unusedInPool || nowMs !== poolFilledAtMs) {
    unusedInPool = crypto.getRandomValues(randomPool).length
    poolFilledAtMs = nowMs
  }
  const end = unusedInPool
  unusedInPool -= length
  const bytes = randomPool.slice(unusedInPool, end)
  // What a caller has taken may be a secret, so the pool keeps no copy.
  randomPool.fill(0, unusedInPool, end)
  return bytes
}

/** The platform's cryptographic random generator. */
export const systemRandom: Random = {
  u32: () => crypto.getRandomValues(new Uint32Array(1))[0] as number,
  bytes(length) {
    if (length > 0 && length <= pooledBytesMax) return pooledRandomBytes(length)
    const bytes = new Uint8Array(length)
    if (length <= randomBytesMax) return crypto.getRandomValues(bytes)
    for (let at = 0; at < length; at += randomBytesMax) crypto.getRandomValues(bytes.subarray(at, at + randomBytesMax))
    return bytes
  },
}

/** A longer name of a host is cut. */
const hostLengthMax = 64

/**
 * The host and the id of this process, as in `web-1:4711`, by which people find the holder of a lock or a job. It is empty in a web
 * page, and with any other randomness than the system's, because a run from a seed must write the same bytes on every machine.
 */
export function processLabel(random: Random): string {
  if (random !== systemRandom || typeof process === 'undefined' || lacksDenoPermission('sys')) return ''
  try {
    const host = process.getBuiltinModule?.('node:os')?.hostname()
    return host === undefined ? '' : `${host.slice(0, hostLengthMax)}:${process.pid}`
  } catch {
    // A sandbox may refuse it.
    return ''
  }
}

const asyncHooks = typeof process === 'undefined' ? undefined : process.getBuiltinModule?.('node:async_hooks')
/** The storages of {@link newAsyncContext}. */
const ownStorages: AsyncLocalStorage[] = []

/** The asynchronous context of locks. */
export const systemAsyncContext: AsyncContext = newAsyncContext()

/**
 * Creates an async context that is independent of all others. Only Node supports this: elsewhere, `get` always returns
 * undefined.
 */
export function newAsyncContext(): AsyncContext {
  if (asyncHooks === undefined) return { run: (_value, body) => body(), get: () => undefined }
  const storage = new asyncHooks.AsyncLocalStorage()
  ownStorages.push(storage)
  return { run: (value, body) => storage.run(value, body), get: () => storage.getStore() }
}

/** Calls a function in an asynchronous context that was captured earlier. */
export type RunInContext = <Given extends unknown[], T>(run: (...given: Given) => T, ...given: Given) => T

/** Like `AsyncLocalStorage.snapshot`, but without the values of {@link newAsyncContext}. Browsers have no context to capture. */
export function systemSnapshot(): RunInContext {
  if (asyncHooks === undefined) return (run, ...given) => run(...given)
  const own = ownStorages.find((storage) => storage.getStore() !== undefined)
  if (own !== undefined) return own.run(undefined, systemSnapshot)
  const capture = (): AsyncResource => new asyncHooks.AsyncResource('NitroStateCallback')
  const captured = capture()
  // Each call gets a copy. With `--no-async-context-frame`, the value of an `enterWith` would otherwise stay for the next call.
  return (run, ...given) => captured.runInAsyncScope(capture).runInAsyncScope(run, undefined, ...given)
}

/**
 * Browsers have no setImmediate. A channel message arrives as quickly, whereas nested timers wait 4 ms, and a second in
 * hidden pages. The channel is made at its first use, because some hosts of the state machine have none.
 */
function laterInPage(): Scheduler['endOfTurn'] {
  const waiting: (() => void)[] = []
  let channel: InstanceType<typeof MessageChannel> | undefined
  return (run) => {
    if (channel === undefined) {
      channel = new MessageChannel()
      channel.port1.addEventListener('message', () => waiting.shift()?.())
      channel.port1.start()
    }
    waiting.push(run)
    channel.port2.postMessage(0)
  }
}

function endOfTask(): Pick<Scheduler, 'endOfTask'> {
  if (typeof process === 'undefined' || process.nextTick === undefined || typeof setImmediate === 'undefined') return {}
  const tick = despiteReplacement(() => process.nextTick as Defer)
  // A program may replace `queueMicrotask` too, but not promises.
  const settled = Promise.resolve()
  return { endOfTask: (run) => void untraced(() => settled.then(() => tick(run))) }
}

function endOfTurn(): Scheduler['endOfTurn'] {
  if (typeof setImmediate === 'undefined') return laterInPage()
  const immediate = despiteReplacement(() => setImmediate)
  return (run) => void untraced(() => immediate(run))
}

/**
 * A program may replace a global function for a while, before or after this module is loaded, with one that never calls back. One lost
 * callback would stop every pacer of the process for good. So if the function has changed since then, both get it, and the first one counts.
 */
function despiteReplacement(current: () => Defer): Defer {
  const loaded = current()
  return (run) => {
    const defer = current()
    if (defer === loaded) return defer(run)
    let hasRun = false
    const runOnce = (): void => {
      if (hasRun) return
      hasRun = true
      run()
    }
    loaded(runOnce)
    return defer(runOnce)
  }
}
