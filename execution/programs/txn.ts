/**
 * Executes key-value transactions (kv.txn), and puts and deletes with options (kv.write, kv.remove). Everything that
 * can fail is checked before the first change. Then the operations run in order on the state itself, so that reads see
 * the changes of the operations before them.
 */
import { ByteWriter, NitroError, assert, compareBytes, latin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { boundsOf } from '../format/bounds.ts'
import type { Bounds } from '../format/bounds.ts'
import { valueBytes } from '../documents/documents.ts'
import type { Documents } from '../documents/documents.ts'
import type { KeyId } from '../keys/key-table.ts'
import type { KeyRange } from '../format/kv-codec.ts'
import type { MachineLimits } from '../format/limits.ts'
import { prices } from '../fuel/prices.ts'
import { checkRangeRequest, reserveRange } from '../keys/range.ts'
import { okStatus } from '../format/result.ts'
import type { State } from '../keys/state.ts'
import { decodeRemoveArgs, decodeTxnArgs, decodeWriteArgs, operationKinds } from '../format/txn-codec.ts'
import { checkDelete, checkPut, checkTxn, pathOf, relationHolds } from '../format/txn.ts'
import type {
  Condition,
  DeleteOperation,
  Path,
  PutOperation,
  QueueOperation,
  RangeOperation,
  StreamOperation,
} from '../format/txn.ts'
import { QueueOperations } from '../queues/operations.ts'
import type { Growth } from '../space/growth.ts'
import type { Settings } from '../space/settings.ts'
import { rangePayload, writeEntry } from './kv.ts'
import { StreamCommands } from './streams.ts'
import type { PreparedOperation, StreamContext } from './streams.ts'

/** The parts of the machine that transactions work on. */
export interface TxnContext extends StreamContext {
  readonly documents: Documents
  readonly state: State
  readonly limits: MachineLimits
  readonly settings: Settings
}

/** Applies kv.write and returns its result. */
export function kvWrite(context: TxnContext, args: ByteReader): Uint8Array {
  return applyPut(context, decodeWriteArgs(args, context.state.hasExpiryFlag()))
}

/** Checks and applies one put, and returns the result of kv.write. */
export function applyPut(context: TxnContext, op: PutOperation): Uint8Array {
  checkPut(op, context.limits, context.state.takesProductKeys())
  return new TxnRun(context).single(op)
}

/** Applies kv.remove and returns its result. */
export function kvRemove(context: TxnContext, args: ByteReader): Uint8Array {
  const op = decodeRemoveArgs(args)
  checkDelete(op.range, context.limits, context.state.takesProductKeys())
  return new TxnRun(context).single(op)
}

/** Applies kv.txn and returns its result. */
export function kvTxn(context: TxnContext, args: ByteReader): Uint8Array {
  const request = decodeTxnArgs(args, context.state.txnParts())
  checkTxn(request, context.limits, context.state.takesProductKeys())
  // Conditions can guard as many keys as the setting lets a transaction change.
  const scanMax = Math.max(context.limits.rangeRecords, context.settings.chosen.transactionKeys ?? 0)
  let scanBudget = scanMax
  const path = pathOf(request, (condition) => {
    context.meter.reserve(prices.operation)
    if (condition.target === 'held') return context.sync.holder(condition.grant) !== undefined
    if (condition.target === 'unchanged') return context.documents.isUnchanged(condition)
    const { index } = context.state
    const { start, end, fromKey } = condition.range
    // One key takes one search of the index, whereas counting and visiting a range take four.
    const bounds = end === undefined && !fromKey ? undefined : boundsOf(condition.range)
    const entry = bounds === undefined ? index.find(start) : undefined
    const count = bounds === undefined ? Number(entry !== undefined) : index.count(...bounds)
    if (condition.target === 'exists' && !condition.exists) return count === 0
    scanBudget -= count
    if (scanBudget < 0) throw tooMany('rangeRecords', scanMax)
    if (context.meter.isOn) reserveCondition(context, condition, count)
    return bounds === undefined || count === 0
      ? holdsFor(context.state, condition, entry)
      : holdsForAll(context.state, condition, bounds)
  })
  const [guard] = request.conditions
  return new TxnRun(context).whole(path, path.succeeded && guard?.target === 'held' ? guard.grant.token : undefined)
}

type RangeCondition = Extract<Condition, { readonly range: KeyRange }>

/** Reserves the fuel of a condition over `count` keys. Throws `LimitExceeded`. */
function reserveCondition({ meter, state }: TxnContext, { range, target }: RangeCondition, count: number): void {
  meter.reserve(prices.visit * count)
  if (target !== 'value') return
  let bytes = 0
  state.index.ascend(...boundsOf(range), (key) => (bytes += state.records.length(state.keys.record(key))) > 0)
  meter.reserve(prices.readRecord * count + bytes)
}

/** Whether a condition holds for every key of a range that is not empty. */
function holdsForAll(state: State, condition: RangeCondition, [start, stop]: Bounds): boolean {
  let all = true
  state.index.ascend(start, stop, (entry) => (all = holdsFor(state, condition, entry)))
  return all
}

function holdsFor(state: State, condition: RangeCondition, entry: KeyId | undefined): boolean {
  switch (condition.target) {
    case 'value':
      return (
        entry !== undefined &&
        relationHolds(compareBytes(state.readValue(entry), condition.value), condition.relation, 0)
      )
    case 'exists':
      return (entry !== undefined) === condition.exists
    case 'version':
    case 'create':
    case 'mod':
    case 'lease':
      return relationHolds(
        entry === undefined ? 0 : state.records[condition.target](state.keys.record(entry)),
        condition.relation,
        condition.number,
      )
  }
}

/** A reused buffer for results. Reads within a transaction are built in a separate buffer. */
const results = new ByteWriter(1024)

/** One run: first every check, then every change. */
class TxnRun {
  private readonly context: TxnContext
  private readonly writer = results
  private readonly revision: number
  private position = 0
  /** Sums that the checks add up. */
  private keys = 0
  private bytes = 0
  private previousBytes = 0
  private readonly growth: Growth | undefined
  private attached: Map<number, number> | undefined
  /** The operations on streams and queues that have been checked and not run, the next one first. */
  private prepared: PreparedOperation[] | undefined
  private streams: StreamCommands | undefined
  private queues: QueueOperations | undefined
  /** The token of the grant in the first condition, by which a stream's consumer guards its transaction. */
  private token: number | undefined
  /** How many more bytes reads may answer. */
  private readBudget = 0

  constructor(context: TxnContext) {
    this.context = context
    this.revision = context.state.revision + 1
    this.growth = context.space.growth()
  }

  single(op: PutOperation | DeleteOperation): Uint8Array {
    this.check(op)
    this.begin()
    if (op.kind === 'put') this.put(op)
    else this.remove(op)
    return this.finish()
  }

  whole(path: Path, token: number | undefined): Uint8Array {
    this.token = token
    this.checkPath(path)
    this.keys += this.queues?.changed.size ?? 0
    this.begin()
    this.run(path)
    this.queues?.finish()
    return this.finish()
  }

  /** Makes the last checks; after them no operation is refused. A run that changes nothing takes no revision. */
  private begin(): void {
    this.checkSums()
    const { writer } = this
    writer.clear()
    writer.u8(okStatus)
    writer.uint(this.keys > 0 ? this.revision : this.context.state.revision)
  }

  private finish(): Uint8Array {
    assert(this.position > 0 === this.keys > 0, 'a run changes something exactly if it was said to')
    if (this.position > 0) this.context.state.revision = this.revision
    return this.writer.take()
  }

  private checkPath(path: Path): void {
    for (const step of path.steps) {
      if ('steps' in step) this.checkPath(step)
      else this.check(step)
    }
  }

  private check(op: PutOperation | DeleteOperation | RangeOperation | StreamOperation | QueueOperation): void {
    const { limits, meter, state } = this.context
    meter.charge(prices.operation)
    if (op.kind === 'range' && meter.isOn) reserveRange(meter, state, limits, op.request)
    if (op.kind === 'stream') {
      this.streams ??= new StreamCommands(this.context, this.growth)
      this.prepared ??= []
      this.prepared.push(this.streams.operation(op, this.token))
    } else if (op.kind === 'queue') {
      this.queues ??= new QueueOperations(this.context, this.growth, () => [this.revision, this.position++])
      this.prepared ??= []
      this.prepared.push(this.queues.check(op))
    } else if (op.kind === 'range') checkRangeRequest(state, limits, op.request)
    else if (op.kind === 'delete') this.checkDelete(op)
    else this.checkPut(op)
  }

  private checkPut(op: PutOperation): void {
    const { state, leases } = this.context
    state.protectedKeys.checkKeyAt(op.key, 0, op.key.length)
    const entry = needsPrevious(op) || op.lease !== 0 ? state.index.find(op.key) : undefined
    this.keys++
    this.bytes += op.key.length + op.value.length
    if (entry === undefined && (op.ignoreValue || op.ignoreLease)) {
      throw new NitroError('NotFound', 'the key is not there', { details: { key: op.key.slice() } })
    }
    const known = entry === undefined ? 0 : state.records.length(state.keys.record(entry))
    if (op.prevKv) this.previousBytes += known
    if (op.ignoreValue) this.bytes += known
    this.growth?.put(
      latin1(op.key),
      op.ignoreValue && entry !== undefined ? valueBytes(state.records, entry) : op.value.length,
    )
    if (op.ttlMs !== undefined) {
      leases.ttlOf(op.ttlMs)
      this.context.meter.charge(prices.writtenRecord)
    }
    if (!op.ignoreLease)
      this.growth?.changeLease(state.leaseOf(state.index.find(op.key)), op.lease, op.ttlMs !== undefined)
    if (op.lease === 0) return
    this.attached ??= new Map()
    const more =
      (this.attached.get(op.lease) ?? 0) +
      (entry !== undefined && state.records.lease(state.keys.record(entry)) === op.lease ? 0 : 1)
    this.attached.set(op.lease, more)
    leases.checkAttach(op.lease, more)
  }

  private checkDelete({ range, prevKv }: DeleteOperation): void {
    const { state, limits } = this.context
    const [start, stop] = boundsOf(range)
    state.protectedKeys.checkDelete(start, stop)
    this.keys += state.index.count(start, stop)
    if ((!prevKv && this.growth === undefined) || this.keys > limits.transactionKeys) return
    state.index.ascend(start, stop, (entry) => {
      this.context.meter.charge(prices.visit)
      if (prevKv) this.previousBytes += state.records.length(state.keys.record(entry))
      this.growth?.remove(entry)
      return true
    })
  }

  private checkSums(): void {
    const { limits, settings } = this.context
    const { previousBytes } = settings.values
    if (this.keys > limits.transactionKeys) throw tooMany('transactionKeys', limits.transactionKeys)
    if (this.bytes > limits.transactionBytes) throw tooLong(this.bytes, limits.transactionBytes)
    if (this.previousBytes > previousBytes) throw tooLong(this.previousBytes, previousBytes)
    this.growth?.check()
    this.readBudget = Math.max(0, limits.rangeBytes - this.previousBytes)
  }

  private run({ succeeded, steps }: Path): void {
    const { writer } = this
    writer.u8(succeeded ? 1 : 0)
    writer.uint(steps.length)
    for (const step of steps) {
      if ('steps' in step) {
        writer.u8(operationKinds.txn)
        this.run(step)
        continue
      }
      writer.u8(operationKinds[step.kind])
      if (step.kind === 'put') this.put(step)
      else if (step.kind === 'delete') this.remove(step)
      else if (step.kind === 'range') this.range(step)
      else this.runPrepared()
    }
  }

  private put(op: PutOperation): void {
    const { leases, state } = this.context
    const entry = needsPrevious(op) ? state.index.find(op.key) : undefined
    const named = op.ignoreLease ? state.leaseOf(entry) : op.lease
    const lease = op.ttlMs === undefined ? named : leases.grantAutomatic(op.ttlMs).id
    const value = op.ignoreValue && entry !== undefined ? state.readValue(entry) : op.value
    this.writer.u8(op.prevKv && entry !== undefined ? 1 : 0)
    if (op.prevKv && entry !== undefined) writeEntry(this.writer, state, state.keys.record(entry), true)
    state.put(op.key, value, this.revision, this.position++, lease)
  }

  private remove({ range, prevKv }: DeleteOperation): void {
    const { state } = this.context
    const entries = this.entriesOf(range)
    this.writer.uint(entries.length)
    this.writer.uint(prevKv ? entries.length : 0)
    if (prevKv) for (const entry of entries) writeEntry(this.writer, state, state.keys.record(entry), true)
    for (const entry of entries) state.remove(entry, this.revision, this.position++)
  }

  private range({ request }: RangeOperation): void {
    const { state, limits } = this.context
    const payload = rangePayload(state, limits, request, this.readBudget)
    this.readBudget = Math.max(0, this.readBudget - payload.length)
    this.writer.blob(payload)
  }

  private runPrepared(): void {
    const run = this.prepared?.shift()
    assert(run !== undefined, 'operations run in the order in which they were checked')
    this.writer.blob(run())
  }

  private entriesOf(range: KeyRange): KeyId[] {
    const [start, stop] = boundsOf(range)
    const entries: KeyId[] = []
    this.context.state.index.ascend(start, stop, (entry) => entries.push(entry) > 0)
    return entries
  }
}

function needsPrevious({ prevKv, ignoreValue, ignoreLease }: PutOperation): boolean {
  return prevKv || ignoreValue || ignoreLease
}

function tooMany(name: keyof MachineLimits, limit: number): NitroError {
  return new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}

function tooLong(bytes: number, limit: number): NitroError {
  return new NitroError('RequestTooLarge', `${bytes} bytes; the limit is ${limit}`, { details: { bytes, limit } })
}
