/**
 * The command handlers of the built-in sync program, which acquire and release locks, semaphores and leaderships.
 * Everything that can fail is checked before the first change.
 */
import { ByteWriter, NitroError, emptyBytes, fromLatin1, latin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { privateHoldersFlag } from '../format/flags.ts'
import type { MachineLimits } from '../format/limits.ts'
import { okStatus } from '../format/result.ts'
import {
  acquireCode,
  cancelCode,
  decodeAcquireArgs,
  decodeProclaimArgs,
  decodeReleaseArgs,
  decodeSetArgs,
  decodeSyncCancelArgs,
} from '../format/sync-codec.ts'
import type { AcquireRequest, CancelOutcome } from '../format/sync-codec.ts'
import { syncEntryBytes } from '../format/sync-entry.ts'
import { cellBounds, cellName, entryName, markName, resourceName } from '../format/sync-key.ts'
import type { SyncResource } from '../format/sync-key.ts'
import { prices } from '../fuel/prices.ts'
import { rememberCancel } from '../sync/marks.ts'
import type { QueueEntry } from '../sync/resource.ts'
import { writeCell, writeHolding } from './sync-queries.ts'
import type { TxnContext } from './txn.ts'

/** How many holders the answer to a refused acquire names until `privateHoldersFlag` is on. */
const holdersReportedMax = 16

export function acquire(context: TxnContext, reader: ByteReader): Uint8Array {
  const { state, leases, sync, limits } = context
  const request = decodeAcquireArgs(reader)
  checkAcquire(request, limits)
  const name = resourceName(request)
  const resource = sync.current(name)
  if (resource !== undefined) context.meter.charge(prices.visit * (resource.holders.size + resource.waiting))
  const acquireId = latin1(request.acquireId)
  const known = sync.find(request.acquireId, request.lease)
  leases.get(request.lease)
  leases.checkUse(request.lease)
  if (known !== undefined) return answerOf(context, sameAs(known, name, request.lease))
  if (state.index.get(markName(request.lease, acquireId)) !== undefined) {
    throw new NitroError('Cancelled', 'the acquisition was cancelled before it came', { executed: 'no' })
  }
  if (resource !== undefined) {
    const { capacity, holders, waiting } = resource
    if (capacity !== request.capacity) throw mismatch(capacity)
    if (!request.wait && (waiting > 0 || !resource.admits(request.mode === 'exclusive'))) {
      return refusal(context, [...holders.values()], waiting)
    }
    if (holders.size + waiting >= limits.syncQueue) throw tooMany('syncQueue', limits.syncQueue)
  }
  leases.checkAttach(request.lease, 1)
  const { capacity, lease, mode, maxHoldMs, label, value } = request
  context.space
    .growth()
    ?.put(entryName(name, state.revision + 1), syncEntryBytes(label, value))
    .check()
  const content = { acquireId: request.acquireId, mode, maxHoldMs, label, value }
  return answerOf(context, sync.add({ resource: name, capacity, lease, content }))
}

export function release({ leases, sync, limits }: TxnContext, reader: ByteReader): Uint8Array {
  const request = decodeReleaseArgs(reader)
  checkResource(request, limits)
  return okRevision(sync.end(holderOf({ leases, sync }, request)))
}

export function cancel(context: TxnContext, reader: ByteReader): Uint8Array {
  const { state, leases, sync, limits } = context
  const request = decodeSyncCancelArgs(reader)
  checkResource(request, limits)
  const name = resourceName(request)
  sync.current(name)
  const acquireId = latin1(request.acquireId)
  const known = sync.find(request.acquireId, request.lease)
  if (known !== undefined) {
    leases.checkEnd(known.lease)
    const outcome = sameAs(known, name, request.lease).token === 0 ? 'removed' : 'released'
    return cancelled(sync.end(known), outcome)
  }
  rememberCancel(context, request.lease, acquireId)
  return cancelled(state.revision, 'remembered')
}

export function proclaim({ leases, sync, limits, space }: TxnContext, reader: ByteReader): Uint8Array {
  const request = decodeProclaimArgs(reader)
  checkResource(request, limits)
  checkValue(request.value, limits)
  const holder = holderOf({ leases, sync }, request)
  space
    .growth()
    ?.put(entryName(holder.resource.name, holder.id), syncEntryBytes(sync.contentOf(holder).label, request.value))
    .check()
  return okRevision(sync.proclaim(holder, request.value))
}

export function set({ state, leases, sync, limits, space }: TxnContext, reader: ByteReader): Uint8Array {
  const request = decodeSetArgs(reader)
  const { token, ifRevision, value } = request
  checkResource(request, limits)
  checkValue(value ?? emptyBytes, limits)
  if (token !== 0) holderOf({ leases, sync }, request)
  const key = cellName(resourceName(request))
  const known = state.index.get(key)
  const isDone =
    ifRevision === undefined || ifRevision === (known === undefined ? 0 : state.records.mod(state.keys.record(known)))
  if (isDone && value !== undefined) {
    if (known === undefined && state.index.count(...cellBounds) >= limits.syncCells) {
      throw tooMany('syncCells', limits.syncCells)
    }
    space.growth()?.put(key, value.length).check()
    state.put(fromLatin1(key), value, state.revision + 1, 0)
    state.revision++
  } else if (isDone && known !== undefined) {
    state.remove(known, state.revision + 1, 0)
    state.revision++
  }
  const writer = begin(state.revision)
  writer.u8(isDone ? 1 : 0)
  writeCell(writer, state, key)
  return writer.take()
}

/** The holder whose grant has this token. Throws `NotHeld`, `PermissionDenied`. */
function holderOf(
  { leases, sync }: Pick<TxnContext, 'leases' | 'sync'>,
  grant: SyncResource & { readonly token: number },
): QueueEntry {
  sync.current(resourceName(grant))
  const entry = sync.holder(grant)
  if (entry === undefined) {
    const details = { token: grant.token }
    throw new NitroError('NotHeld', `nobody holds it under the token ${grant.token}`, { details })
  }
  leases.checkEnd(entry.lease)
  return entry
}

/**
 * Returns the existing entry for a repeated request. Throws `InvalidArgument` if the request has a different resource
 * or lease.
 */
function sameAs(known: QueueEntry, resource: string, lease: number): QueueEntry {
  if (known.resource.name !== resource || known.lease !== lease) {
    throw new NitroError('InvalidArgument', 'the acquire id is of another resource or lease')
  }
  return known
}

function answerOf({ state }: TxnContext, entry: QueueEntry): Uint8Array {
  const { token, id, resource } = entry
  const writer = begin(state.revision)
  writer.u8(acquireCode(token === 0 ? 'queued' : 'granted'))
  writer.uint(id)
  writer.uint(token === 0 ? resource.aheadOf(entry) : token)
  return writer.take()
}

function refusal(context: TxnContext, holders: readonly QueueEntry[], waiting: number): Uint8Array {
  const { activation, state, sync, leases } = context
  const writer = begin(state.revision)
  writer.u8(acquireCode('held'))
  writer.uint(waiting)
  writer.uint(holders.length)
  const reported = activation.flagOn(privateHoldersFlag) ? [] : holders.slice(0, holdersReportedMax)
  writer.uint(reported.length)
  for (const entry of reported) writeHolding(writer, sync, entry, leases.logTime)
  return writer.take()
}

function checkAcquire(request: AcquireRequest, limits: MachineLimits): void {
  checkResource(request, limits)
  checkName(request.label, limits)
  checkValue(request.value, limits)
  if (request.maxHoldMs > limits.leaseTtlMsMax) {
    const details = { name: 'leaseTtlMsMax', limit: limits.leaseTtlMsMax }
    throw new NitroError('InvalidArgument', `to be held for ${request.maxHoldMs} ms`, { details })
  }
}

/** Throws `InvalidArgument` or `KeyTooLarge` for an invalid resource. */
export function checkResource({ kind, namespace, name }: SyncResource, limits: MachineLimits): void {
  if (kind === 0) throw new NitroError('InvalidArgument', 'kinds begin at 1')
  checkName(namespace, limits)
  checkName(name, limits)
}

function checkName({ length: bytes }: Uint8Array, { syncNameBytes: limit }: MachineLimits): void {
  if (bytes > limit) {
    throw new NitroError('KeyTooLarge', `a name of ${bytes} bytes; the limit is ${limit}`, {
      details: { bytes, limit },
    })
  }
}

function checkValue({ length: bytes }: Uint8Array, { syncValueBytes: limit }: MachineLimits): void {
  if (bytes > limit) {
    throw new NitroError('ValueTooLarge', `${bytes} bytes; the limit is ${limit}`, { details: { bytes, limit } })
  }
}

function mismatch(capacity: number): NitroError {
  return new NitroError('CapacityMismatch', `it is in use with capacity ${capacity}`, { details: { capacity } })
}

function tooMany(name: 'syncQueue' | 'syncCells', limit: number): NitroError {
  return new NitroError('LimitExceeded', `${name}: at most ${limit}`, { details: { name, limit } })
}

function cancelled(revision: number, outcome: CancelOutcome): Uint8Array {
  const writer = begin(revision)
  writer.u8(cancelCode(outcome))
  return writer.take()
}

function okRevision(revision: number): Uint8Array {
  return begin(revision).take()
}

function begin(revision: number): ByteWriter {
  const writer = new ByteWriter(32)
  writer.u8(okStatus)
  writer.uint(revision)
  return writer
}
