/**
 * Arguments of the commands for Yjs documents (kind 2), whose bytes the engine treats as opaque.
 *
 *   append    blob key, uint created, blob update     -> uint revision, uint created
 *   replace   as `fold`                               -> uint revision, u8 replaced
 *
 * The query `deletedWriters` takes a blob key, and answers with a uint for each writer.
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import type { MergeArgs } from './document-codec.ts'

export type AppendArgs = Pick<MergeArgs, 'key' | 'created' | 'update'>

export function encodeUpdateArgs({ key, created, update }: AppendArgs): Uint8Array {
  const writer = new ByteWriter(key.length + update.length + 24)
  writer.blob(key)
  writer.uint(created)
  writer.blob(update)
  return writer.view()
}

/** As views. Throws `MalformedFrame`. */
export function decodeUpdateArgs(reader: ByteReader): AppendArgs {
  const args = { key: reader.blob(), created: reader.uint(), update: reader.blob() }
  reader.finish()
  return args
}

export function encodeWriters(ids: readonly number[]): Uint8Array {
  const writer = new ByteWriter()
  for (const id of ids) writer.uint(id)
  return writer.view()
}

/** Throws `MalformedFrame`. */
export function decodeWriters(bytes: Uint8Array): number[] {
  const reader = new ByteReader(bytes)
  const ids: number[] = []
  while (reader.remaining > 0) ids.push(reader.uint())
  return ids
}

/** Yjs draws its ids at random. A smaller one was chosen by the application, which will use it in the next document too. */
export const leastRandomWriter = 1_024
