/** The handlers of the built-in cluster program, for settings, fuel and reports of shortages. None of them takes a revision. */
import { NitroError, decodeValue, emptyBytes, encodeValue } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { checkedChanges, decodeShortageReport } from '../format/cluster-codec.ts'
import type { CheckedChanges } from '../format/cluster-codec.ts'
import { readFuelOrder } from '../format/fuel-codec.ts'
import { okResult } from '../format/result.ts'
import type { Buckets } from '../fuel/buckets.ts'
import type { Makers } from '../fuel/makers.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Settings } from '../space/settings.ts'
import type { Space } from '../space/space.ts'

interface ClusterContext {
  readonly buckets: Buckets
  readonly makers: Makers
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

export function report({ makers, space, leases }: ClusterContext, args: ByteReader): Uint8Array {
  const shortage = decodeShortageReport(args.rest())
  // Peers report for a suspended member. On BFT that stops no writes, so that `NoSpace` names the member which asked for it.
  const isRelayed =
    makers.areRequired && !makers.members.some(({ id, name }) => id === makers.current && name === shortage.member)
  const isHarmless = !isRelayed || shortage.resource === undefined
  space.shortages.report(isHarmless ? shortage : { ...shortage, blocksGrowth: false }, leases.logTime)
  return okResult(emptyBytes)
}

export function readSettings({ settings }: ClusterContext): Uint8Array {
  return okResult(encodeValue(settings.values))
}

export function readUsage({ space }: ClusterContext): Uint8Array {
  return okResult(encodeValue({ ...space.usage, kinds: space.kinds }))
}

export function setFuel({ buckets }: ClusterContext, args: ByteReader): Uint8Array {
  buckets.obey(readFuelOrder(args.rest()))
  return okResult(encodeValue(buckets.report(0)))
}

export function readFuel({ buckets, leases }: ClusterContext, _args: Uint8Array, nowMs: number): Uint8Array {
  return okResult(encodeValue(buckets.report(Math.floor(nowMs) - leases.logTime)))
}
