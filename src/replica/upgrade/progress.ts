/**
 * How long a cluster has run with flags that every member supports and that are still off. Members send this to each other, and each
 * keeps it in the file `upgrade`, which older releases ignore. The replicated state cannot hold it, since they have to read that.
 *
 *   file   u32 checksum of the rest, then a canonical value with the progress and `savedAtMs`
 *   frame  a canonical value with the progress and `isNeeded`
 */
import { ByteReader, ByteWriter, Fields, checksum32, decodeValue, encodeValue } from '../../../base/index.ts'

export type Progress = {
  /** The highest of these flags; 0 if there is none. */
  readonly flag: number
  readonly ranMs: number
}

export const noProgress: Progress = { flag: 0, ranMs: 0 }

/** `savedAtMs` is a wall time. */
export type SavedProgress = Progress & { readonly savedAtMs: number }

/** With `isNeeded`, a request or an operator waits for `flag`. */
export type ProgressReport = Progress & { readonly isNeeded: boolean }

export function encodeSaved({ flag, ranMs, savedAtMs }: SavedProgress): Uint8Array {
  const body = encodeValue({ flag, ranMs: Math.floor(ranMs), savedAtMs: Math.max(0, Math.floor(savedAtMs)) })
  const out = new ByteWriter()
  out.u32(checksum32(body))
  out.raw(body)
  return out.take()
}

/** Throws if the file is damaged. */
export function decodeSaved(bytes: Uint8Array): SavedProgress {
  if (new ByteReader(bytes).u32() !== checksum32(bytes, 4)) throw new Error('its checksum is wrong')
  const fields = new Fields(decodeValue(bytes.subarray(4)), 'the progress of an upgrade')
  return { flag: fields.count('flag'), ranMs: fields.count('ranMs'), savedAtMs: fields.count('savedAtMs') }
}

export function encodeReport({ flag, ranMs, isNeeded }: ProgressReport): Uint8Array {
  return encodeValue({ flag, ranMs: Math.floor(ranMs), isNeeded })
}

/** Throws `MalformedFrame`. */
export function decodeReport(payload: Uint8Array): ProgressReport {
  const fields = new Fields(decodeValue(payload), 'the progress of an upgrade')
  return { flag: fields.count('flag'), ranMs: fields.count('ranMs'), isNeeded: fields.isTrue('isNeeded') }
}
