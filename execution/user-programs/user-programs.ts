/**
 * Runs user programs that are defined in JavaScript. Each method call is atomic, and its return value or exception
 * becomes a deterministic result.
 */
import {
  AssertionError,
  ByteReader,
  ByteWriter,
  NitroError,
  assert,
  checksum32,
  decodeValue,
  encodeDefined,
  encodeDefinedTo,
  encodeValueTo,
  equalBytes,
  isBytes,
  isNativePromise,
  isNitroError,
  isOwnInstance,
  latin1,
  utf8,
} from '../../base/index.ts'
import type { Hash128, Value } from '../../base/index.ts'
import { callsBuiltin } from '../format/command.ts'
import { includedVersion } from '../format/included-codec.ts'
import type { MachineLimits } from '../format/limits.ts'
import type { CallControl } from './call-control.ts'
import type { CallObserver, MethodCall } from './call-observer.ts'
import { isMarked } from './may-exceed-quota.ts'
import { ProgramError } from './program.ts'
import type { GuardedCall, Method, MethodGuard, Program } from './program.ts'
import type { ProgramSet } from '../format/program-set.ts'
import { isReserved } from '../format/reserved.ts'
import { decodeResult, errorResult, explainedResult, okStatus } from '../format/result.ts'
import { Thrown } from './thrown.ts'
import { StateTransaction } from './transaction.ts'
import type { ViewBase, ViewTimes } from './transaction.ts'

/** The kinds 0 to 2 are those of entries. */
const chainKindOfCalls = 3
const shortPrefixesMax = 8
const shortPrefixLengthMax = 64
const latin1Name = /^[\x21-\x7e\xa1-\xff]{1,64}$/

/** The determinism checks for the methods of user programs. */
export interface ProgramChecks {
  readonly guard?: MethodGuard | undefined
  /** Run every command twice, and refuse it when the two runs differ. */
  readonly twice?: boolean | undefined
}

/** `node.programs` has the first two names itself; with a member `then` it would be taken for a promise. */
const reservedNames: ReadonlySet<string> = new Set(['call', 'query', 'then'])

/** The user programs of a machine: several versions of each may be registered, one is active. */
export class UserPrograms {
  observers: readonly CallObserver[] = []
  control: CallControl | undefined
  /** The call that has begun and has no result yet. Seen from outside, it is one that was interrupted. */
  unfinished: MethodCall | undefined
  /** The transaction of the method or query that is running. */
  private running: StateTransaction | undefined
  /** Every version that is registered, by name and version. */
  private readonly registered = new Map<string, Program>()
  /** The active version of each program, and every included program, by name. */
  private programs: ReadonlyMap<string, Program> = new Map()
  private readonly included: readonly Program[]
  private readonly base: ViewBase
  private readonly limits: MachineLimits
  private readonly checks: ProgramChecks
  /** The errors behind results. They are not replicated. */
  private readonly causes = new WeakMap<Uint8Array, Thrown>()

  /** Throws `InvalidArgument` for a bad name or version, a version that is registered twice, or a name that is taken. */
  constructor(
    programs: readonly Program[],
    base: ViewBase,
    checks: ProgramChecks = {},
    included: readonly Program[] = [],
  ) {
    this.included = included
    this.base = base
    this.limits = base.limits
    this.checks = checks
    for (const program of programs) {
      checkProgram(program)
      const id = `${program.name} ${program.version}`
      if (this.registered.has(id)) throw invalid(program.name, `version ${program.version} is registered twice`)
      this.registered.set(id, program)
    }
  }

  /** From now on only these versions run; all of them are registered. */
  use(active: ProgramSet): void {
    const programs = new Map(this.included.map((program) => [program.name, program]))
    for (const { name, version } of active.programs) {
      if (includedVersion(name) !== undefined) continue
      const program = this.registered.get(`${name} ${version}`)
      assert(program !== undefined, () => `${name} ${version} is registered`)
      programs.set(name, program)
    }
    this.programs = programs
  }

  /** Whether a version of this program is active. */
  has(name: string): boolean {
    return this.programs.has(name)
  }

  /** Runs a method and commits it, or rolls it back; the result says which. Throws only errors that stop the node. */
  run(name: string, method: string, args: Uint8Array, times: ViewTimes): Uint8Array {
    const program = this.programs.get(name)
    if (program === undefined) return unknownProgram(name)
    const run = ownOf(program.methods, method)
    if (run === undefined) return unknownMethod(name, method)
    const { state } = this.base
    if (program.shortHistory !== undefined && state.hasShortHistoryFlag()) {
      for (const prefix of program.shortHistory) state.short.addPrefix(latin1(utf8(prefix)))
    }
    const call = { program: name, version: program.version, method, index: times.index, position: times.position }
    const digestBefore = folded(this.base.state.chain)
    for (const observer of this.observers) observer.began?.(call)
    this.unfinished = call
    const result = this.control?.isSkipped(call) === true ? this.skip(call) : this.transact(call, run, args, times)
    this.unfinished = undefined
    const outcome = { result, digest: this.digestOf(result), digestBefore, thrown: this.causes.get(result) }
    for (const observer of this.observers) observer.ended?.(call, outcome)
    return result
  }

  /**
   * Results and leases leave the state after a while, and a difference in them would leave with them. So they are added to
   * the chain, which keeps the difference in the state hash for good.
   */
  private digestOf(result: Uint8Array): number {
    const { leases, state } = this.base
    const ofResult = checksum32(result)
    const ofLeases = folded(leases.hash())
    if (state.hasProgramsFlag()) state.mixChain(ofResult, ofLeases, leases.counter, chainKindOfCalls)
    return (folded(state.chain) + ofResult + ofLeases) >>> 0
  }

  /** A skip enters the hash, so that a member that has run the call differs even if the call changed nothing. */
  private skip(call: MethodCall): Uint8Array {
    this.base.state.mixChain(call.index, call.position, 0, chainKindOfCalls)
    return interrupted(call)
  }

  /**
   * Answers a query in the log. It is guarded, limited and skipped as a method is. Its result enters no hash and no digest,
   * because a query may differ between members without harm. Throws only errors that stop the node.
   */
  verifiedRead(name: string, method: string, args: Uint8Array, times: ViewTimes): Uint8Array {
    const program = this.programs.get(name)
    if (program === undefined) return unknownProgram(name)
    const run = ownOf(program.queries ?? {}, method)
    if (run === undefined) return unknownMethod(name, method)
    const { chain, revision } = this.base.state
    const call = { program: name, version: program.version, method, index: times.index, position: times.position }
    for (const observer of this.observers) observer.began?.(call)
    this.unfinished = call
    const isSkipped = this.control?.isSkipped(call) === true
    const result = isSkipped ? interrupted(call) : this.execute(name, method, run, args, times, false, revision).outcome
    this.unfinished = undefined
    const digest = folded(chain)
    const outcome = { result, digest, digestBefore: digest, thrown: this.causes.get(result) }
    for (const observer of this.observers) observer.ended?.(call, outcome)
    return result
  }

  /** Does the cleanup that a terminated method or query has missed. */
  recover(): void {
    this.checks.guard?.leave()
    this.running?.abort()
    this.running = undefined
  }

  private limited(tx: StateTransaction, call: MethodCall | undefined, run: () => Uint8Array): Uint8Array {
    this.running = tx
    const result = this.control === undefined ? run() : this.control.limit(run, call)
    this.running = undefined
    return result
  }

  private transact(call: MethodCall, run: Method, args: Uint8Array, times: ViewTimes): Uint8Array {
    const outcomes = this.checks.guard?.outcomes
    const saved = outcomes?.find(call.index, () => this.identify(call, args, times))
    const execution = saved === undefined ? this.checked(call, run, args, times) : this.restore(saved, times)
    outcomes?.offer(() => encodeExecution(execution))
    const { tx, outcome } = execution
    return outcome[0] === okStatus ? committed(tx, outcome, isMarked(run)) : outcome
  }

  private checked({ program: name, method }: MethodCall, run: Method, args: Uint8Array, times: ViewTimes): Execution {
    const first = this.execute(name, method, run, args, times, false)
    if (this.checks.twice !== true) return first
    const what = difference(first, this.execute(name, method, run, args, times, true))
    return what === undefined ? first : { tx: first.tx, outcome: nonDeterministic(name, method, what) }
  }

  private identify(
    { program, version, method, index, position }: MethodCall,
    args: Uint8Array,
    times: ViewTimes,
  ): string {
    const history = folded(this.base.state.chain)
    return `${program} ${version} ${method} ${index} ${position} ${times.wallTime} ${checksum32(args)} ${history}`
  }

  private restore(saved: Uint8Array, times: ViewTimes): Execution {
    const reader = new ByteReader(saved)
    const outcome = reader.blob().slice()
    const tx = new StateTransaction(this.base, times, this.base.state.revision + 1)
    tx.restore(reader)
    tx.close()
    return { tx, outcome }
  }

  /** Answers a query. Throws `StateDamaged` only. */
  query(name: string, method: string, args: Uint8Array, times: ViewTimes): Uint8Array {
    const program = this.programs.get(name)
    if (program === undefined) return unknownProgram(name)
    const run = ownOf(program.queries ?? {}, method)
    if (run === undefined) return unknownMethod(name, method)
    const view = new StateTransaction(this.base, times, this.base.state.revision)
    for (const observer of this.observers) observer.queryBegan?.()
    const ask = (): Uint8Array =>
      this.limited(view, undefined, () => this.attempt(name, method, () => run(view, decodeValue(args))))
    const result = this.checks.guard?.runQuery?.(this.guardedCall(name, method, times), ask) ?? ask()
    view.close()
    const query = { program: name, version: program.version, method }
    for (const observer of this.observers) observer.queryEnded?.(query, { result, thrown: this.causes.get(result) })
    return result
  }

  /** In test mode, the caller's copy of a result gets the message and stack of the error behind it. */
  explained(result: Uint8Array): Uint8Array {
    const thrown = this.checks.twice === true ? this.causes.get(result) : undefined
    if (thrown === undefined) return result
    const decoded = decodeResult(result)
    assert(!decoded.ok, 'a method that threw has failed')
    return explainedResult(decoded.error, [`${decoded.error.message}:`, thrown.message, ...thrown.frames].join(' '))
  }

  /** Runs a method without committing it. */
  private execute(
    program: string,
    name: string,
    method: Method,
    args: Uint8Array,
    times: ViewTimes,
    reversed: boolean,
    revision = this.base.state.revision + 1,
  ): Execution {
    const tx = new StateTransaction(this.base, times, revision)
    tx.isOfIncludedProgram = includedVersion(program) !== undefined
    const { guard } = this.checks
    let used: string | undefined
    let outcome: Uint8Array
    guard?.enter(this.guardedCall(program, name, times))
    try {
      outcome = this.limited(tx, this.unfinished, () =>
        this.attempt(program, name, () => {
          const value = decodeValue(args)
          return method(tx, reversed ? withFieldsReversed(value) : value)
        }),
      )
    } finally {
      used = guard?.leave()
    }
    tx.close()
    return { tx, outcome: used === undefined ? outcome : nonDeterministic(program, name, used) }
  }

  private guardedCall(program: string, method: string, times: ViewTimes): GuardedCall {
    const { state } = this.base
    return {
      program,
      method,
      times,
      hasProgramsFlag: state.hasProgramsFlag(),
      hasUnguardedOutput: state.hasLenientMethods(),
      guardDateConstructor: state.guardsDateConstructor() || this.programs.get(program)?.guardDateConstructor === true,
    }
  }

  private encode(writer: ByteWriter, value: Value): void {
    const { state } = this.base
    if (state.hasLenientMethods()) encodeDefinedTo(writer, value)
    else encodeValueTo(writer, value, state.hasProgramsFlag())
  }

  private attempt(program: string, method: string, call: () => Value | void): Uint8Array {
    try {
      const value = call() ?? null
      if (isThenable(value)) return programError(program, method, 'Thenable', null)
      const writer = new ByteWriter(64)
      writer.u8(okStatus)
      this.encode(writer, value)
      if (writer.length > this.limits.resultBytes) return this.tooLarge(writer.length)
      return writer.take()
    } catch (thrown) {
      return this.failure(program, method, thrown)
    }
  }

  /**
   * Makes the result of a method that threw. Only codes and canonical details enter a result: messages and stacks differ between nodes. A
   * broken invariant of the engine itself has no result; it stops the node.
   */
  private failure(program: string, method: string, thrown: unknown): Uint8Array {
    switch (kindOf(thrown, this.base.state.hasProgramsFlag())) {
      case 'assertion':
        throw thrown
      case 'nitro':
        return this.causedBy(thrown, resultOfCode(program, method, thrown as NitroError))
      case 'other':
        return this.causedBy(thrown, programError(program, method, 'Error', null))
      case 'program':
        return this.declared(program, method, thrown as ProgramError)
    }
  }

  private causedBy(thrown: unknown, result: Uint8Array): Uint8Array {
    this.causes.set(result, new Thrown(thrown))
    return result
  }

  /** The result for an error that a method throws to tell its caller why. */
  private declared(program: string, method: string, thrown: ProgramError): Uint8Array {
    try {
      const writer = new ByteWriter(64)
      this.encode(writer, [thrown.code, thrown.details])
      if (writer.length <= this.limits.resultBytes) {
        const details = this.base.state.hasLenientMethods()
          ? decodeValue(encodeDefined(thrown.details))
          : thrown.details
        return programError(program, method, thrown.code, details)
      }
    } catch (error) {
      return this.causedBy(error, programError(program, method, 'NotCanonical', null))
    }
    return programError(program, method, 'RequestTooLarge', null)
  }

  private tooLarge(bytes: number): Uint8Array {
    const details = { bytes, limit: this.limits.resultBytes }
    return errorResult(new NitroError('RequestTooLarge', '', { details }))
  }
}

/** Commits the transaction of a method and returns its result, or the result `NoSpace` if its changes do not fit. */
export function committed(tx: StateTransaction, result: Uint8Array, mayExceedQuota = false): Uint8Array {
  try {
    tx.commit(mayExceedQuota)
    return result
  } catch (error) {
    if (isNitroError(error, 'NoSpace')) return errorResult(error)
    throw error
  }
}

function folded(hash: Hash128): number {
  return ((hash[0] as number) ^ (hash[1] as number) ^ (hash[2] as number) ^ (hash[3] as number)) >>> 0
}

/** One run of a method. */
interface Execution {
  readonly tx: StateTransaction
  readonly outcome: Uint8Array
}

function encodeExecution({ tx, outcome }: Execution): Uint8Array {
  const writer = new ByteWriter(64)
  writer.blob(outcome)
  tx.save(writer)
  return writer.take()
}

/** Describes how two runs of the same command differ, or returns undefined if they are equal. */
function difference(first: Execution, second: Execution): string | undefined {
  if (!equalBytes(first.outcome, second.outcome)) return 'the result of a second run'
  if (first.outcome[0] !== okStatus) return undefined
  return equalBytes(first.tx.describe(), second.tx.describe()) ? undefined : 'the changes of a second run'
}

/** The same value with the fields of its maps in another order, which must not matter. */
function withFieldsReversed(value: Value): Value {
  if (Array.isArray(value)) return (value as readonly Value[]).map(withFieldsReversed)
  if (value === null || typeof value !== 'object' || isBytes(value)) return value
  const fields = Object.entries(value).reverse()
  return Object.fromEntries(fields.map(([key, field]) => [key, withFieldsReversed(field)]))
}

/** The kind of what was thrown. Looking at it may run code of the thrower (a Proxy's traps), and what that code throws must not escape. */
function kindOf(thrown: unknown, anyCopy: boolean): 'assertion' | 'nitro' | 'program' | 'other' {
  try {
    if (thrown instanceof AssertionError) return 'assertion'
    // Older logs were written by members that did not recognize the errors of another copy of the package.
    if (!anyCopy && !isOwnInstance(thrown, NitroError) && !isOwnInstance(thrown, ProgramError)) return 'other'
    if (isNitroError(thrown)) return 'nitro'
    return thrown instanceof ProgramError ? 'program' : 'other'
  } catch {
    return 'other'
  }
}

/** Throws `InvalidArgument` unless names and version are as `Program` demands. */
export function checkProgram(program: Program): void {
  const { name, version, guardDateConstructor = false, shortHistory = [] } = program
  if (!latin1Name.test(name)) throw invalid(name, 'the name must have 1 to 64 latin1 characters')
  if (callsBuiltin(name)) throw invalid(name, 'the name of a built-in')
  if (reservedNames.has(name)) throw invalid(name, 'the name is reserved')
  if (!Number.isSafeInteger(version) || version < 1) throw invalid(name, `version ${version}`)
  if (typeof guardDateConstructor !== 'boolean') throw invalid(name, 'guardDateConstructor must be true or false')
  if ('mayExceedQuota' in program) throw invalid(name, 'mayExceedQuota is no option; wrap each method in it')
  if (!Array.isArray(shortHistory) || shortHistory.length > shortPrefixesMax || !shortHistory.every(isPrefix)) {
    throw invalid(
      name,
      `shortHistory must list up to ${shortPrefixesMax} prefixes of 1 to ${shortPrefixLengthMax} characters, such as ['${name}/']`,
    )
  }
  for (const query of Object.keys(program.queries ?? {})) {
    if (Object.hasOwn(program.methods, query)) throw invalid(name, `${query} is a method and a query`)
    if (isMarked(program.queries?.[query])) throw invalid(name, `${query} is a query, so remove its mayExceedQuota`)
  }
}

function isPrefix(prefix: unknown): boolean {
  return typeof prefix === 'string' && prefix !== '' && prefix.length <= shortPrefixLengthMax && !isReserved(prefix)
}

/** Whether a value is a promise. A rejection without a listener would end the process, so a native promise gets a listener. */
function isThenable(value: unknown): boolean {
  if (isNativePromise(value)) value.catch(() => {})
  if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return false
  return typeof (value as { then?: unknown }).then === 'function'
}

function ownOf<T>(table: Readonly<Record<string, T>>, name: string): T | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

export function programError(program: string, method: string, code: string, details: Value): Uint8Array {
  return errorResult(new NitroError('ProgramError', '', { details: { program, method, code, details } }))
}

/** A method may have changed the error's code. Nothing may escape here, or the call would count as interrupted. */
function resultOfCode(program: string, method: string, thrown: NitroError): Uint8Array {
  try {
    return programError(program, method, thrown.code, null)
  } catch (error) {
    return isNitroError(error, 'NotCanonical') ? errorResult(error) : programError(program, method, 'Error', null)
  }
}

function interrupted({ program, method, index }: MethodCall): Uint8Array {
  return errorResult(new NitroError('CallInterrupted', '', { details: { program, method, index } }))
}

function nonDeterministic(program: string, method: string, what: string): Uint8Array {
  return errorResult(new NitroError('NonDeterministic', '', { details: { program, method, what } }))
}

function unknownProgram(program: string): Uint8Array {
  return errorResult(new NitroError('UnknownProgram', '', { details: { program } }))
}

export function unknownMethod(program: string, method: string): Uint8Array {
  return errorResult(new NitroError('UnknownMethod', '', { details: { program, method } }))
}

function invalid(name: string, what: string): NitroError {
  return new NitroError('InvalidArgument', `program ${name}: ${what}`, { details: { program: name } })
}
