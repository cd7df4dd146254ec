/** Finds the programs in the records of a stored state, without loading that state into memory. */
import { decodeValue, equalBytes, latin1 } from '../../base/index.ts'
import { firstDocumentBlock } from '../documents/documents.ts'
import type { ProgramVersion } from '../format/program-set.ts'
import { readBlock } from '../keys/blocks.ts'
import { blockIdOf } from '../keys/flush.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import { isHeadKey } from '../modules/versions.ts'
import type { Version } from '../modules/versions.ts'
import { decodeMetadata, metadataKey } from './metadata.ts'

/** Collects the programs of a snapshot from its records. */
export class StoredPrograms {
  /** The active version of each program in code. */
  inCode: readonly ProgramVersion[] = []
  /** The newest record about each deployed program. A removed program has no version. */
  private readonly heads = new Map<string, { readonly revision: number; readonly version: Version | undefined }>()

  /** The newest version of each deployed program, in order of names. */
  get deployed(): readonly { readonly name: string; readonly version: number }[] {
    return [...this.heads.keys()].toSorted().flatMap((key) => this.heads.get(key)?.version ?? [])
  }

  /** Takes one stored record. Throws `StateDamaged` or `UnsupportedFormat`. */
  add(key: Uint8Array, value: Uint8Array): void {
    if (equalBytes(key, metadataKey)) this.inCode = decodeMetadata(value).active.programs
    const id = blockIdOf(key)
    if (id === undefined || id >= firstDocumentBlock) return
    readBlock(id, value, (at, { keyLength, kind, length, mod, until }) => {
      const keyAt = at + recordHeaderBytes
      if (!isHeadKey(value, keyAt)) return
      const head = latin1(value, keyAt, keyAt + keyLength)
      if (mod < (this.heads.get(head)?.revision ?? 0)) return
      const isCurrent = kind === recordKinds.put && until === 0
      const versions = isCurrent ? (decodeValue(value.slice(keyAt + keyLength, at + length)) as readonly Version[]) : []
      this.heads.set(head, { revision: mod, version: versions.at(-1) })
    })
  }
}
