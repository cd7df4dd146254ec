/**
 * Builds the stored records of a state from the keys, leases and users of another store, with their own revisions and
 * without history. The order of calls is
 *
 *   changes of auth, begin, add*, finish
 *
 * and the records that they return are in key order. Their memory may be reused by the next call.
 */
import { assert, compareBytes } from '../../base/index.ts'
import type { KvChange, KvRecord } from '../../base/index.ts'
import { Auth } from '../auth/auth.ts'
import { authFlag, productKeysFlag, settingsFlag } from '../format/flags.ts'
import { defaultLimits } from '../format/limits.ts'
import { StateFlush } from '../keys/flush.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordFields } from '../keys/state.ts'
import { encodeSpaceMetadata } from '../space/metadata.ts'
import { emptyMetadata, encodeMetadata, metadataKey } from './metadata.ts'
import { createParts } from './parts.ts'
import type { MachineParts } from './parts.ts'

export type { Auth } from '../auth/auth.ts'
export { credentialFormats } from '../format/credential-codec.ts'
export { maxChangedKeys } from '../format/limits.ts'
export { accessCodes, isRange, type StoredPermission } from '../format/permission.ts'

export interface ForeignKey extends Omit<RecordFields, 'kind'> {
  /** The latin1 of its bytes. */
  readonly key: string
  readonly value: Uint8Array
}

const flushBytes = 1 << 20

export class ForeignState {
  /** Where in a log the state pretends to be. A state at index 0 would count as empty. */
  static readonly position = { index: 1, term: 1 } as const
  readonly auth: Auth = new Auth()
  private readonly parts: MachineParts = createParts({ readBlock, cacheBytes: 0 }, defaultLimits, readBlock)
  private keyCount = 0
  private flush: StateFlush | undefined

  grant(id: number, ttlMs: number, remainingMs: number): void {
    this.parts.leases.import(id, ttlMs, remainingMs)
  }

  begin(): readonly KvRecord[] {
    return sorted(this.auth.seal())
  }

  /** Each key comes once, in the order of `mod`. */
  add({ key, value, ...fields }: ForeignKey): readonly KvRecord[] {
    const { state } = this.parts
    state.append(state.newKey(key), value, { ...fields, kind: recordKinds.put })
    this.keyCount++
    return state.overlay.bytes < flushBytes ? [] : sorted(this.seal().changes)
  }

  finish(revision: number): readonly KvRecord[] {
    const { state, leases, settings } = this.parts
    const { changes, nextBlock } = this.seal()
    settings.useDefaultsOfNewCluster()
    const metadata = encodeMetadata({
      ...emptyMetadata,
      appliedIndex: ForeignState.position.index,
      appliedTerm: ForeignState.position.term,
      revision,
      compactRevision: revision,
      freedRevision: revision,
      keyCount: this.keyCount,
      recordSum: state.sum,
      chain: state.chain,
      leaseCount: leases.count,
      leaseSum: leases.hash(),
      active: { programs: [], flags: [authFlag, productKeysFlag, settingsFlag] },
      auth: this.auth.standing,
      space: encodeSpaceMetadata(this.parts, this.auth),
      nextBlock,
    })
    return sorted([...changes, ...leases.stored.seal(), { key: metadataKey, value: metadata }])
  }

  private seal(): StateFlush {
    this.flush?.finish()
    this.flush = new StateFlush(this.parts.state, Infinity)
    return this.flush
  }
}

function readBlock(): never {
  assert(false, 'no block is read while a state is built')
}

function sorted(changes: readonly KvChange[]): KvRecord[] {
  return changes
    .flatMap(({ key, value }): KvRecord[] => (value === undefined ? [] : [[key, value]]))
    .sort(([a], [b]) => compareBytes(a, b))
}
