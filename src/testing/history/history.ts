/**
 * Records the operations of clients on single keys, with their results, for the linearizability checker and other
 * client-side checkers.
 */

/** The outcome of an operation. An operation with the outcome `unknown` may take effect at any time after its start, or never. */
export type Outcome = 'pending' | 'ok' | 'failed' | 'unknown'

/** One operation of a client on a key. */
export interface Operation {
  readonly client: string
  readonly kind: 'put' | 'delete' | 'get' | 'increment'
  readonly key: string
  /** The written value, which is unique in the run. */
  readonly value: string | undefined
  /** Start and end as positions in the order of the run; `end` is infinite while the outcome is unknown. */
  readonly start: number
  end: number
  outcome: Outcome
  /** The value that a get saw, or the sum that an increment returned. */
  result: string | undefined
  /** The revision of an acknowledged write, or of the record that a get saw. */
  revision: number | undefined
  /** Whether an acknowledged delete found the key. */
  deleted: boolean
}

/** Gets operations while they happen. */
export interface HistoryListener {
  began(operation: Operation): void
  ended(operation: Operation): void
}

/** All operations of a run, in the order of their starts. */
export class History {
  readonly operations: Operation[] = []
  private moment = 0
  private readonly listener: HistoryListener | undefined

  /** `listener` gets every operation when it begins and when it ends. */
  constructor(listener?: HistoryListener) {
    this.listener = listener
  }

  /** Records that a client begins an operation. */
  begin(client: string, kind: Operation['kind'], key: string, value?: string): Operation {
    const start = this.moment++
    const fresh = { outcome: 'pending', result: undefined, revision: undefined, deleted: false } as const
    const operation: Operation = { client, kind, key, value, start, end: Infinity, ...fresh }
    this.operations.push(operation)
    this.listener?.began(operation)
    return operation
  }

  /** Records the answer of an operation. */
  answered(operation: Operation, result: string | undefined, revision: number | undefined, deleted = false): void {
    operation.outcome = 'ok'
    operation.end = this.moment++
    operation.result = result
    operation.revision = revision
    operation.deleted = deleted
    this.listener?.ended(operation)
  }

  /** Records that an operation ended without a result. `maybe` means that it may have been executed nevertheless. */
  gaveUp(operation: Operation, maybe: boolean): void {
    operation.outcome = maybe ? 'unknown' : 'failed'
    if (!maybe) operation.end = this.moment++
    this.listener?.ended(operation)
  }

  /** The operations on a key that may have taken effect or returned a value. */
  on(key: string): Operation[] {
    return this.operations.filter((one) => one.key === key && one.outcome !== 'failed')
  }

  /** All keys. */
  keys(): string[] {
    return [...new Set(this.operations.map((one) => one.key))]
  }

  /** The number of answered operations. */
  get answers(): number {
    return this.operations.filter((one) => one.outcome === 'ok').length
  }
}

/** An operation as text for messages. */
export function describeOperation(one: Operation): string {
  const { client, kind, key, value, start, end, outcome, result, revision } = one
  const saw = kind === 'get' || kind === 'increment' ? ` -> ${result ?? 'nothing'}` : ''
  const at = revision === undefined ? '' : ` @${revision}`
  return `${client} ${kind} ${key}${value === undefined ? '' : `=${value}`}${saw}${at} ${outcome} [${start},${end}]`
}
