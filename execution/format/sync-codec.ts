/**
 * Arguments and results of the commands of the sync program, which implements locks, semaphores and elections.
 *
 *   resource   u8 kind, blob namespace, blob name
 *
 *   acquire    resource, u8 mode, u32 capacity, uint lease, 16 bytes acquire id, u8 wait, uint maxHoldMs, blob label, blob value
 *                -> uint revision, u8 outcome, then   0 granted: uint sequence, uint token
 *                                                     1 queued:  uint sequence, uint ahead
 *                                                     2 held:    uint waiting, uint holders, uint n, n x entry of an inspection
 *   release    resource, uint token                   -> uint revision
 *   cancel     resource, uint lease, acquire id       -> uint revision, u8 outcome
 *   proclaim   resource, uint token, value            -> uint revision
 *   set        resource, uint token (0: none), u8 conditioned, uint revision of the cell, u8 there, value
 *                -> uint revision, u8 done, cell (as the query answers it)
 *
 * An acquire or a release must be sent within a session. The command then happens once, however often it is sent, and
 * an acquire can't take effect again after its entry has gone.
 */
import { ByteReader, ByteWriter, NitroError } from '../../base/index.ts'
import { readMode, writeMode } from './sync-entry.ts'
import type { SyncMode } from './sync-entry.ts'
import { acquireIdBytes } from './sync-key.ts'
import type { SyncResource } from './sync-key.ts'
import { readCell, readInspected } from './sync-query-codec.ts'
import type { SyncCell, SyncHolding } from './sync-query-codec.ts'

/** The request of an acquire. */
export interface AcquireRequest extends SyncResource {
  readonly mode: SyncMode
  /** How many holders may share the resource, 0 for any number; the same for all that use it, else `CapacityMismatch`. */
  readonly capacity: number
  /** The entry lives as long as this lease. */
  readonly lease: number
  /** 16 random bytes, chosen anew for every acquisition; a repeated request has the same bytes. */
  readonly acquireId: Uint8Array
  /** Whether to wait in the queue when the resource can't be had at once. */
  readonly wait: boolean
  /** The grant ends by itself after so many ms of log time; 0 for never. */
  readonly maxHoldMs: number
  readonly label: Uint8Array
  readonly value: Uint8Array
}

/** The outcome of an acquire, and the revision of the state after it. */
export type AcquireAnswer =
  | { readonly outcome: 'granted'; readonly revision: number; readonly sequence: number; readonly token: number }
  /** `ahead` counts holders and waiters. Watch the entry's key (`syncKey`) from the revision after this one. */
  | { readonly outcome: 'queued'; readonly revision: number; readonly sequence: number; readonly ahead: number }
  /** Only without `wait`. `holders` is empty once `privateHoldersFlag` is on. */
  | {
      readonly outcome: 'held'
      readonly revision: number
      readonly waiting: number
      readonly holding: number
      readonly holders: readonly SyncHolding[]
    }

const outcomes = ['granted', 'queued', 'held'] as const
const cancelOutcomes = ['remembered', 'removed', 'released'] as const

/** The effect of a cancel: it is remembered for an acquire that may still come, or it has removed a waiter or released a grant. */
export type CancelOutcome = (typeof cancelOutcomes)[number]

/** The request to set a cell. */
export interface SetRequest extends SyncResource {
  /** The grant (of any mode, on the same resource) that must be held for the change, else `NotHeld`; 0 for none. */
  readonly token: number
  /** The revision that the cell must have, 0 for a cell that must not exist; not given: any. */
  readonly ifRevision: number | undefined
  /** The new value of the cell; not given: the cell is deleted. */
  readonly value: Uint8Array | undefined
}

export function writeResource(writer: ByteWriter, { kind, namespace, name }: SyncResource): void {
  writer.u8(kind)
  writer.blob(namespace)
  writer.blob(name)
}

/** Reads a resource; its bytes are views. Throws `MalformedFrame`. */
export function readResource(reader: ByteReader): SyncResource {
  return { kind: reader.u8(), namespace: reader.blob(), name: reader.blob() }
}

/** Arguments of sync.acquire. */
export function encodeAcquireArgs(request: AcquireRequest): Uint8Array {
  const writer = new ByteWriter(128)
  writeResource(writer, request)
  writeMode(writer, request.mode)
  writer.u32(request.capacity)
  writer.uint(request.lease)
  writer.raw(request.acquireId)
  writer.u8(request.wait ? 1 : 0)
  writer.uint(request.maxHoldMs)
  writer.blob(request.label)
  writer.blob(request.value)
  return writer.take()
}

/** The request of sync.acquire. The bytes are views, here and below. Throws `MalformedFrame`, here and below. */
export function decodeAcquireArgs(reader: ByteReader): AcquireRequest {
  const resource = readResource(reader)
  const request = {
    ...resource,
    mode: readMode(reader),
    capacity: reader.u32(),
    lease: reader.uint(),
    acquireId: reader.raw(acquireIdBytes),
    wait: readFlag(reader),
    maxHoldMs: reader.uint(),
    label: reader.blob(),
    value: reader.blob(),
  }
  reader.finish()
  return request
}

/** The payload of an acquire's result. */
export function decodeAcquireResult(payload: Uint8Array): AcquireAnswer {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  const answer = readAnswer(reader, revision)
  reader.finish()
  return answer
}

function readAnswer(reader: ByteReader, revision: number): AcquireAnswer {
  const outcome = outcomes[reader.u8()]
  switch (outcome) {
    case 'granted':
      return { outcome, revision, sequence: reader.uint(), token: reader.uint() }
    case 'queued':
      return { outcome, revision, sequence: reader.uint(), ahead: reader.uint() }
    case 'held': {
      const waiting = reader.uint()
      const holding = reader.uint()
      const holders: SyncHolding[] = []
      for (let left = reader.uint(); left > 0; left--) holders.push(readInspected(reader))
      return { outcome, revision, waiting, holding, holders }
    }
    default:
      throw new NitroError('MalformedFrame', 'an outcome that is none')
  }
}

/** Arguments of sync.release. */
export function encodeReleaseArgs(resource: SyncResource, token: number): Uint8Array {
  const writer = new ByteWriter(64)
  writeResource(writer, resource)
  writer.uint(token)
  return writer.take()
}

export function decodeReleaseArgs(reader: ByteReader): SyncResource & { readonly token: number } {
  const request = { ...readResource(reader), token: reader.uint() }
  reader.finish()
  return request
}

/** Arguments of sync.cancel. */
export function encodeSyncCancelArgs(resource: SyncResource, lease: number, acquireId: Uint8Array): Uint8Array {
  const writer = new ByteWriter(64)
  writeResource(writer, resource)
  writer.uint(lease)
  writer.raw(acquireId)
  return writer.take()
}

export function decodeSyncCancelArgs(
  reader: ByteReader,
): SyncResource & { readonly lease: number; readonly acquireId: Uint8Array } {
  const resource = readResource(reader)
  const request = { ...resource, lease: reader.uint(), acquireId: reader.raw(acquireIdBytes) }
  reader.finish()
  return request
}

/** The payload of a cancel's result. */
export function decodeSyncCancelResult(payload: Uint8Array): {
  readonly revision: number
  readonly outcome: CancelOutcome
} {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  const outcome = cancelOutcomes[reader.u8()]
  reader.finish()
  if (outcome === undefined) throw new NitroError('MalformedFrame', 'an outcome that is none')
  return { revision, outcome }
}

/** The number of a cancel's outcome in its result. */
export function cancelCode(outcome: CancelOutcome): number {
  return cancelOutcomes.indexOf(outcome)
}

/** The number of an acquire's outcome in its result. */
export function acquireCode(outcome: AcquireAnswer['outcome']): number {
  return outcomes.indexOf(outcome)
}

/** Arguments of sync.proclaim. */
export function encodeProclaimArgs(resource: SyncResource, token: number, value: Uint8Array): Uint8Array {
  const writer = new ByteWriter(64 + value.length)
  writeResource(writer, resource)
  writer.uint(token)
  writer.raw(value)
  return writer.take()
}

export function decodeProclaimArgs(
  reader: ByteReader,
): SyncResource & { readonly token: number; readonly value: Uint8Array } {
  return { ...readResource(reader), token: reader.uint(), value: reader.raw(reader.remaining) }
}

/** The payload of a result that is only a revision: of release and proclaim. */
export function decodeSyncRevision(payload: Uint8Array): number {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  reader.finish()
  return revision
}

/** Arguments of sync.set. */
export function encodeSetArgs(request: SetRequest): Uint8Array {
  const writer = new ByteWriter(64 + (request.value?.length ?? 0))
  writeResource(writer, request)
  writer.uint(request.token)
  writer.u8(request.ifRevision === undefined ? 0 : 1)
  writer.uint(request.ifRevision ?? 0)
  writer.u8(request.value === undefined ? 0 : 1)
  if (request.value !== undefined) writer.raw(request.value)
  return writer.take()
}

export function decodeSetArgs(reader: ByteReader): SetRequest {
  const resource = readResource(reader)
  const token = reader.uint()
  const isConditioned = readFlag(reader)
  const revision = reader.uint()
  const value = readFlag(reader) ? reader.raw(reader.remaining) : undefined
  reader.finish()
  return { ...resource, token, ifRevision: isConditioned ? revision : undefined, value }
}

/** The payload of a set's result: whether the cell was set, and the cell after it. */
export function decodeSetResult(payload: Uint8Array): {
  readonly revision: number
  readonly done: boolean
  readonly cell: SyncCell | undefined
} {
  const reader = new ByteReader(payload)
  const answer = { revision: reader.uint(), done: readFlag(reader), cell: readCell(reader) }
  reader.finish()
  return answer
}

function readFlag(reader: ByteReader): boolean {
  const flag = reader.u8()
  if (flag > 1) throw new NitroError('MalformedFrame', 'a flag that is neither')
  return flag === 1
}
