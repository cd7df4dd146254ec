/** Applies the entry of a BFT block to the machine, with the signed change that it may hold. */
import type { NitroError } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { decodeResult, renewDrawKey } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { decodeChange, tableAfter } from '../../proofs/index.ts'
import { changeIn } from '../../proofs/member-history.ts'
import type { SignedChange } from '../../proofs/index.ts'
import { decodeConfiguration, encodeConfiguration } from '../members/configuration.ts'
import type { Configuration } from '../members/configuration.ts'

export interface AppliedChange {
  readonly change: SignedChange
  readonly table: Configuration
  /** The error of the first order that the machine refused. The rest of the change is in force all the same. */
  readonly refusal: NitroError | undefined
}

/** Returns undefined for a block without a change. The member has verified the change before it kept the block. */
export function applyBlock(machine: Machine, { data, index, term }: Entry): AppliedChange | undefined {
  const signed = changeIn(data).change
  if (signed === undefined) {
    machine.skipEntry(index, term)
    return undefined
  }
  const change = decodeChange(signed)
  const { buckets, configuration, draws, logTime, makers } = machine
  // The member history would not do here: a member that has joined has the founders' addresses on one peer's word.
  const table = tableAfter(decodeConfiguration(configuration), change)
  if (change.operators !== undefined) buckets.refuseFounder()
  if (change.fuel !== undefined) buckets.setRate(change.fuel)
  if (change.newDrawKey === true) renewDrawKey({ draws, makers, leases: { logTime } }, configuration)
  const results = (change.orders ?? []).map((order) => decodeResult(machine.explained(machine.runOrder(order))))
  machine.applyConfiguration(index, term, encodeConfiguration(table))
  return { change, table, refusal: results.find((result) => !result.ok)?.error }
}
