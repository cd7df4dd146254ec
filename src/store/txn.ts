/**
 * The builder of store transactions. Its public types are inferred from the operations, while the code here works on
 * untyped lists.
 */
import { NitroError, shareAcrossCopies } from '../../base/index.ts'
import { decodeTxnResult, maxCommandBytes } from '../../execution/codec.ts'
import type { Operation, OperationAnswer, TxnAnswer } from '../../execution/codec.ts'
import type { Condition, Engine, Op, RequestOptions, StoreTxn, Txn } from '../api/index.ts'
import { passChecks } from './collections/put-checks.ts'
import type { CheckedOp, PutCheck } from './collections/put-checks.ts'
import type { UpdatePorts } from './conditional.ts'
import { completeTruncatedReads } from './truncated-reads.ts'
import { expected } from './operations.ts'
import { commitRules } from './options.ts'
import { encodeTxnWithExtras } from './stream-extras.ts'
import { remainingOf } from './deadline.ts'

/** Begins a transaction that is used as an operation of another: it has conditions, and operations such as `put` and `get`. */
export function txn(): Txn {
  return new TxnBuilder(undefined, [], [], []) as unknown as Txn
}

/** Begins a transaction that can be committed to a store. */
export function storeTxn(engine: Engine, ports: UpdatePorts): StoreTxn {
  return new TxnBuilder({ engine, ports }, [], [], []) as unknown as StoreTxn
}

/** The codec refuses deeper nesting, and more operations fit into no command, whatever limits a state machine has. */
const depthMax = 64
const operationsMax = maxCommandBytes / 4

function limitExceeded(name: string, limit: number): NitroError {
  return new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null
}

function invalidPart(what: string, example: string): NitroError {
  return new NitroError('InvalidArgument', `this is no ${what} of a transaction, as ${example} gives one`)
}

function checkOps(ops: readonly Op[]): void {
  for (const one of ops) {
    if (!isObject(one) || typeof one.result !== 'function') throw invalidPart('operation', "put('a', '1')")
  }
}

/** What a transaction needs to be committed. */
interface TxnStore {
  readonly engine: Engine
  readonly ports: UpdatePorts
}

interface Outcome {
  readonly succeeded: boolean
  readonly results: readonly unknown[]
}

class TxnBuilder implements Op<Outcome> {
  static {
    shareAcrossCopies(this, 'TxnBuilder')
  }

  private readonly store: TxnStore | undefined
  private readonly conditions: readonly Condition[]
  private readonly success: readonly Op[]
  private readonly failure: readonly Op[]
  /** How deep transactions are nested, and how many operations they have. A transaction that is used several times counts each time. */
  private readonly depth: number
  private readonly operations: number

  constructor(
    store: TxnStore | undefined,
    conditions: readonly Condition[],
    success: readonly Op[],
    failure: readonly Op[],
  ) {
    this.store = store
    this.conditions = conditions
    this.success = success
    this.failure = failure
    let depth = 0
    let operations = 0
    for (const op of [...success, ...failure]) {
      const nested = op instanceof TxnBuilder ? op : undefined
      depth = Math.max(depth, 1 + (nested?.depth ?? -1))
      operations += 1 + (nested?.operations ?? 0)
    }
    this.depth = depth
    this.operations = operations
  }

  if(...conditions: readonly Condition[]): TxnBuilder {
    for (const one of conditions)
      if (!isObject(one) || typeof one.target !== 'string') throw invalidPart('condition', "key('a').exists()")
    return new TxnBuilder(this.store, [...this.conditions, ...conditions], this.success, this.failure)
  }

  /** `await` calls this method with two functions. That rejects, because awaiting a transaction must not look like committing it. */
  then(...ops: readonly Op[]): TxnBuilder {
    if (typeof ops[0] === 'function') {
      const error = new NitroError('InvalidArgument', 'a transaction does nothing until commit() is called; await that')
      const reject = ops[1] as unknown as ((reason: unknown) => void) | undefined
      if (reject === undefined) throw error
      reject(error)
      return this
    }
    checkOps(ops)
    return new TxnBuilder(this.store, this.conditions, [...this.success, ...ops], this.failure)
  }

  else(...ops: readonly Op[]): TxnBuilder {
    checkOps(ops)
    return new TxnBuilder(this.store, this.conditions, this.success, [...this.failure, ...ops])
  }

  get operation(): Operation & { readonly kind: 'txn' } {
    const { conditions, success, failure } = this
    const operations = (ops: readonly Op[]): readonly Operation[] => ops.map((op) => op.operation)
    return { kind: 'txn', txn: { conditions, success: operations(success), failure: operations(failure) } }
  }

  get checks(): readonly PutCheck[] {
    const checks: PutCheck[] = []
    for (const op of this.success.concat(this.failure)) checks.push(...((op as CheckedOp).checks ?? []))
    return checks
  }

  readonly result = (answer: OperationAnswer): Outcome => this.outcome(expected(answer, 'txn'))

  private outcome({ succeeded, answers }: TxnAnswer): Outcome {
    const ops = succeeded ? this.success : this.failure
    const results = ops.map((op, at) => {
      const answer = answers[at]
      if (answer === undefined) throw new NitroError('MalformedFrame', 'a transaction was answered in part')
      return op.result(answer)
    })
    return { succeeded, results }
  }

  async commit(options?: RequestOptions): Promise<Outcome & { readonly revision: number }> {
    commitRules.check(options, 'commit')
    const { store } = this
    if (store === undefined) throw new NitroError('InvalidArgument', 'only a transaction of a store can be committed')
    // Checked before encoding: the encoded form might not fit into memory, and would never reach the limits of the state machine.
    if (this.depth > depthMax) throw limitExceeded('transactionDepth', depthMax)
    if (this.operations > operationsMax) throw limitExceeded('transactionOperations', operationsMax)
    const { checks } = this
    if (checks.length > 0) options = await passChecks(checks, store.ports, options)
    const { engine, ports } = store
    const remaining = remainingOf(ports, options)
    const { txn: request } = this.operation
    const payload = await engine.command('kv', 'txn', encodeTxnWithExtras(request), options)
    const answer = await completeTruncatedReads(engine, request, decodeTxnResult(payload), remaining)
    return { ...this.outcome(answer), revision: answer.revision }
  }
}
