/**
 * The built-in system program, with which the leader activates program versions and feature flags. Clients cannot
 * propose its commands.
 */
import { ByteReader, emptyBytes } from '../../base/index.ts'
import type { Activation } from './activation.ts'
import { readProgramSet } from '../format/program-set.ts'
import type { ProgramSet } from '../format/program-set.ts'
import { okResult } from '../format/result.ts'

/** The arguments of `activate`. Throws `MalformedFrame`. */
export function readActivateArgs(bytes: Uint8Array, at: number, end: number): ProgramSet {
  const reader = new ByteReader(bytes, at, end)
  const changes = readProgramSet(reader)
  reader.finish()
  return changes
}

/** Activates programs and flags from the next command on. Versions older than the active ones are ignored. */
export function activate(
  { activation }: { readonly activation: Activation },
  { bytes, at, end }: ByteReader,
): Uint8Array {
  const changes = readActivateArgs(bytes, at, end)
  activation.activate(changes)
  return okResult(emptyBytes)
}
