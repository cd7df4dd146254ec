/**
 * Finds the record of scheduled backups that counts on this member. Normally the cluster has one, in a key. While
 * signatures are required, members cannot write keys, and would not believe each other's: then each keeps its own.
 */
import { hex, utf8 } from '../../../base/index.ts'
import { decodeResult } from '../../../execution/codec.ts'
import type { Entry } from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import { entryOfGet } from '../../store/index.ts'
import { decodeRecord, recordKey } from './record.ts'
import type { BackupRecord } from './record.ts'

export class BackupRecords {
  /** Undefined until the folder has been read. */
  own: BackupRecord | undefined
  private readonly replica: Replica

  constructor(replica: Replica) {
    this.replica = replica
  }

  /** The cluster's id in hexadecimal; empty before it has formed. */
  get clusterId(): string {
    return hex(this.replica.dataDirectory.identity.clusterId ?? new Uint8Array(0))
  }

  get isShared(): boolean {
    return this.replica.group?.machine?.auth.unsignedRole === undefined
  }

  /** A shared record is that of the applied log, and undefined while this member has no usable state. */
  get current(): BackupRecord | undefined {
    if (!this.isShared) return this.own ?? {}
    const found = this.read(recordKey)
    return found && decodeRecord(this.clusterId, found.entry?.value)
  }

  /** A key as this member has applied it. Undefined while it has no usable state. */
  read(key: string): { readonly entry: Entry | undefined } | undefined {
    const bytes = this.replica.group?.machine?.isolatedQuery('kv', 'get', utf8(key))
    const result = bytes && decodeResult(bytes)
    return result?.ok === true ? { entry: entryOfGet(result.payload) } : undefined
  }
}
