/** The handlers of the built-in cluster program, for settings and reports of shortages. None of them takes a revision. */
import { NitroError, decodeValue, emptyBytes, encodeValue } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { checkedChanges, decodeShortageReport } from '../format/cluster-codec.ts'
import type { CheckedChanges } from '../format/cluster-codec.ts'
import { okResult } from '../format/result.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Settings } from '../space/settings.ts'
import type { Space } from '../space/space.ts'

interface ClusterContext {
  readonly state: State
  readonly leases: Leases
  readonly settings: Settings
  readonly space: Space
}

export function configure(context: ClusterContext, args: ByteReader): Uint8Array {
  context.settings.change(changesOf(context, args))
  return readSettings(context)
}

/** Sets only those settings that have never been set or reset. */
export function initialize(context: ClusterContext, args: ByteReader): Uint8Array {
  context.settings.change({ ...changesOf(context, args), ...context.settings.chosen })
  return readSettings(context)
}

function changesOf({ state }: ClusterContext, args: ByteReader): CheckedChanges {
  const changes = checkedChanges(decodeValue(args.rest()))
  if (changes.moduleFuel === undefined || state.hasProgramsFlag()) return changes
  throw new NitroError(
    'InvalidArgument',
    'moduleFuel needs flag 11, which a member lacks: "nitrostate status" shows which one',
  )
}

export function report({ space, leases }: ClusterContext, args: ByteReader): Uint8Array {
  space.shortages.report(decodeShortageReport(args.rest()), leases.logTime)
  return okResult(emptyBytes)
}

export function readSettings({ settings }: ClusterContext): Uint8Array {
  return okResult(encodeValue(settings.values))
}

export function readUsage({ space }: ClusterContext): Uint8Array {
  return okResult(encodeValue({ ...space.usage, kinds: space.kinds }))
}
