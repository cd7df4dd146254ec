/**
 * The record of a scheduled job, which its runner keeps in the cell of the job's lock.
 *
 * A stored record may have only the first field. Later fields may be appended.
 */
import { ByteReader, ByteWriter, isNitroError } from '../../base/index.ts'
import type { JobOutcome, JobRun } from '../api/index.ts'

export interface JobRecord {
  /** No time up to this one is run any more. */
  readonly doneMs: number
  /** The later times up to this one fell due during a long run, or while no instance was up. */
  readonly missedMs: number
  /** The runner's schedule, as `describeSchedule` gives it. */
  readonly schedule?: string | undefined
  readonly nextMs?: number | undefined
  readonly failures: number
  readonly lastRun?: JobRun | undefined
}

/** The positions are part of the format. */
const outcomes: readonly (JobOutcome | undefined)[] = [undefined, 'running', 'succeeded', 'failed', 'interrupted']

export function encodeJobRecord({ doneMs, missedMs, schedule, nextMs, failures, lastRun }: JobRecord): Uint8Array {
  const writer = new ByteWriter(128)
  for (const value of [doneMs, missedMs, nextMs ?? 0, failures]) writer.uint(value)
  writer.string(schedule ?? '')
  writer.u8(outcomes.indexOf(lastRun?.outcome))
  if (lastRun === undefined) return writer.take()
  for (const value of [lastRun.scheduledMs, lastRun.startedMs, lastRun.endedMs ?? 0, lastRun.token]) writer.uint(value)
  writer.string(lastRun.label)
  writer.string(lastRun.error ?? '')
  return writer.take()
}

/** Accepts any bytes, since whoever may use a name can write its cell, and one such cell must not break the list of all jobs. */
export function decodeJobRecord(value: Uint8Array): JobRecord {
  const reader = new ByteReader(value)
  let doneMs = 0
  try {
    doneMs = reader.uint()
    if (reader.remaining === 0) return { doneMs, missedMs: 0, failures: 0 }
    return {
      doneMs,
      missedMs: reader.uint(),
      nextMs: reader.uint() || undefined,
      failures: reader.uint(),
      schedule: reader.string() || undefined,
      lastRun: readRun(reader),
    }
  } catch (error) {
    if (!isNitroError(error)) throw error
    return { doneMs, missedMs: 0, failures: 0 }
  }
}

function readRun(reader: ByteReader): JobRun | undefined {
  const outcome = outcomes[reader.u8()]
  if (outcome === undefined) return undefined
  return {
    outcome,
    scheduledMs: reader.uint(),
    startedMs: reader.uint(),
    endedMs: reader.uint() || undefined,
    token: reader.uint(),
    label: reader.string(),
    error: reader.string() || undefined,
  }
}

/** The record after its runner has lost the job. */
export function withoutRunner(record: JobRecord): JobRecord {
  const { lastRun, failures } = record
  if (lastRun?.outcome !== 'running') return record
  return { ...record, failures: failures + 1, lastRun: { ...lastRun, outcome: 'interrupted' } }
}

const overdueMs = 60_000

export function isOverdue({ nextMs }: JobRecord, nowMs: number): boolean {
  return nextMs !== undefined && nowMs - nextMs > overdueMs
}
