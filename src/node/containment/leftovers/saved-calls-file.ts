/**
 * The file with the calls that a member must not run again. It is written while the event loop is blocked, so it cannot
 * use the asynchronous `Files` port.
 *
 *   u32 checksum of the rest; for each call: string id, uint index, uint limitMs, blob outcome (empty if it has none)
 */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { ByteReader, ByteWriter, NitroError, checksum32 } from '../../../../base/index.ts'

export interface SavedCall {
  readonly id: string
  readonly index: number
  /** The time limit of the process that ran the call. */
  readonly limitMs: number
  /** Undefined if the method itself was interrupted. */
  outcome: Uint8Array | undefined
}

const name = 'saved-calls'
const checksumBytes = 4

/** Throws if the file is damaged or unreadable. */
export function readSavedCalls(dataDir: string): SavedCall[] {
  const path = `${dataDir}/${name}`
  if (!existsSync(path)) return []
  const bytes = new Uint8Array(readFileSync(path))
  const reader = new ByteReader(bytes)
  if (reader.u32() !== checksum32(bytes.subarray(checksumBytes))) throw new NitroError('DataCorrupt', 'wrong checksum')
  const calls: SavedCall[] = []
  while (reader.remaining > 0) {
    const call = { id: reader.string(), index: reader.uint(), limitMs: reader.uint(), outcome: reader.blob() }
    calls.push(call.outcome.length > 0 ? call : { ...call, outcome: undefined })
  }
  return calls
}

/** Replaces the file atomically and durably. */
export function writeSavedCalls(dataDir: string, calls: Iterable<SavedCall>): void {
  const path = `${dataDir}/${name}`
  const body = new ByteWriter()
  for (const { id, index, limitMs, outcome = new Uint8Array() } of calls) {
    body.string(id)
    body.uint(index)
    body.uint(limitMs)
    body.blob(outcome)
  }
  const file = new ByteWriter(checksumBytes + body.length)
  file.u32(checksum32(body.view()))
  file.raw(body.view())
  writeFileSync(`${path}.tmp`, file.view(), { flush: true, mode: 0o600 })
  renameSync(`${path}.tmp`, path)
  if (process.platform === 'win32') return
  const directory = openSync(dataDir, 'r')
  fsyncSync(directory)
  closeSync(directory)
}
