/** The handlers of the built-in cluster program, for settings, fuel and reports of shortages. None of them takes a revision. */
import { NitroError, decodeValue, emptyBytes, encodeValue, faultyOf } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { checkedChanges, decodeShortageReport, requestSettings } from '../format/cluster-codec.ts'
import type { CheckedChanges, ShortageReport } from '../format/cluster-codec.ts'
import { expiryFlag, largeDocumentsFlag, programsFlag } from '../format/flags.ts'
import { readFuelOrder } from '../format/fuel-codec.ts'
import { okResult } from '../format/result.ts'
import type { Buckets } from '../fuel/buckets.ts'
import type { Makers } from '../fuel/makers.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Settings } from '../space/settings.ts'
import type { Space } from '../space/space.ts'
import type { Activation } from './activation.ts'

interface ClusterContext {
  readonly activation: Activation
  readonly auth: Auth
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

function changesOf({ activation, state }: ClusterContext, args: ByteReader): CheckedChanges {
  const changes = checkedChanges(decodeValue(args.rest()))
  if (changes.moduleFuel !== undefined && !state.hasProgramsFlag()) throw needsFlag('moduleFuel', programsFlag)
  if (changes.documentBytes !== undefined && !activation.flagOn(largeDocumentsFlag))
    throw needsFlag('documentBytes', largeDocumentsFlag)
  const unknown = state.hasExpiryFlag() ? undefined : Object.keys(changes).find((name) => name in requestSettings)
  if (unknown !== undefined) throw needsFlag(unknown, expiryFlag)
  return changes
}

function needsFlag(setting: string, flag: number): NitroError {
  const message = `${setting} needs flag ${flag}, which a member lacks: "nitrostate status" shows which one`
  return new NitroError('InvalidArgument', message)
}

export function report(context: ClusterContext, args: ByteReader): Uint8Array {
  const { auth, makers, space, state, leases } = context
  const shortage = decodeShortageReport(args.rest(), state.hasReclaimingFlag())
  // Peers report for a suspended member. On BFT that stops no writes, so that `NoSpace` names the member which asked for it.
  const isRelayed =
    makers.areRequired && !makers.members.some(({ id, name }) => id === makers.current && name === shortage.member)
  if (auth.unsignedRole !== undefined) reportDistrusted(context, shortage, isRelayed)
  else space.shortages.report(isRelayed ? harmless(shortage) : shortage, leases.logTime)
  return okResult(emptyBytes)
}

/**
 * A shortage that blocks growth or reclaims discards history. So while signatures are required, more members than may be
 * Byzantine must report their own shortage for that, and no member can displace such a report of another.
 */
function reportDistrusted(
  { makers, space, leases }: ClusterContext,
  shortage: ShortageReport,
  isRelayed: boolean,
): void {
  const { confirmed } = space.shortages
  const { members } = makers
  if (isRelayed && (confirmed.includes(shortage.member) || !members.some(({ name }) => name === shortage.member)))
    return
  const others = members.filter(({ name }) => name !== shortage.member && confirmed.includes(name))
  const isBelieved = !isRelayed && others.length >= faultyOf(members.length)
  space.shortages.report(isBelieved ? shortage : harmless(shortage), leases.logTime, !isRelayed)
}

function harmless({ member, resource }: ShortageReport): ShortageReport {
  return resource === undefined ? { member } : { member, resource, blocksGrowth: false }
}

export function readSettings({ settings, state }: ClusterContext): Uint8Array {
  const known = Object.entries(settings.values).filter(([name]) => state.hasExpiryFlag() || !(name in requestSettings))
  // This is no setting. It tells the ready stores that their keys may share leases under a quota.
  const renewal = state.hasReclaimingFlag() && { renewsAtQuota: true }
  return okResult(encodeValue({ ...Object.fromEntries(known), ...renewal }))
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
