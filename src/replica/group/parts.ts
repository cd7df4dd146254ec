/** Makes the parts of a member: the duties that run beside its core. A part that needs another takes it as an argument. */
import { assert, memberFrames } from '../../../base/index.ts'
import { cosigningOf } from '../cosigning/cosigning.ts'
import type { AlarmFile } from '../divergence/alarm-file.ts'
import { Divergence } from '../divergence/divergence.ts'
import { LostWrites } from '../divergence/lost-writes.ts'
import { SecondCluster } from '../divergence/second-cluster.ts'
import { foldsOf } from '../documents/folds.ts'
import { MemberDraws } from '../draws/member-draws.ts'
import { InterruptedCalls } from '../interruptions/interrupted-calls.ts'
import type { ReportFile } from '../interruptions/report-file.ts'
import { type LoadModules, type MemberModules, modulesOf } from '../modules/member-modules.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { MemberPart } from '../part/member-part.ts'
import { ReplayCheck } from '../replay/replay-check.ts'
import { DirectoryWatch } from '../scrub/directory-watch.ts'
import { Scrubber } from '../scrub/scrubber.ts'
import { HeadroomSurvey } from '../space/headroom-survey.ts'
import { MemberSpace } from '../space/member-space.ts'
import { Baseline } from '../upgrade/baseline.ts'
import { DeferredFlags } from '../upgrade/deferred-flags.ts'
import { Autopilot } from '../voters/autopilot.ts'
import type { DiscoveryStatus } from '../voters/options.ts'
import { HungApplications } from './hung-applications.ts'

/** What single parts need from before the member runs. */
export interface PartInputs {
  readonly alarmFile: AlarmFile
  readonly reportFile: ReportFile
  readonly hasLostWrites: boolean
  /** Set if the replica has the option `discover`. */
  readonly discovery: DiscoveryStatus | undefined
  /** Default: an `import()`. */
  readonly loadModules: LoadModules | undefined
}

/** All parts, and by name those that the core or the node asks directly. */
export interface Parts {
  readonly all: readonly (MemberPart | undefined)[]
  readonly space: MemberSpace
  readonly headroom: HeadroomSurvey
  /** Undefined if this member keeps no call journal. */
  readonly replay: ReplayCheck | undefined
  readonly interruptions: InterruptedCalls
  readonly draws: MemberDraws
  /** Undefined without the option `discover`. */
  readonly autopilot: Autopilot | undefined
  readonly modules: MemberModules
  readonly divergence: Divergence
  readonly lostWrites: LostWrites
  readonly secondCluster: SecondCluster
  readonly hungApplications: HungApplications
  readonly baseline: Baseline
  readonly deferredFlags: DeferredFlags
}

/** A member that lacks the part for one of these frames drops it without a warning. Release 0.5.0 sends `hash` while only one link is up. */
export const optionalFrames: readonly number[] = [
  memberFrames.cosign,
  memberFrames.fold,
  memberFrames.hash,
  memberFrames.replicaStatus,
]

/** The parts that need only the context, and that nobody asks directly. Most new parts belong here. */
export const independentParts: readonly ((context: MemberContext) => MemberPart)[] = [
  (context) => new Scrubber(context),
  (context) => new DirectoryWatch(context),
]

export function createParts(context: MemberContext, inputs: PartInputs): Parts {
  const { alarmFile, discovery, hasLostWrites, loadModules, reportFile } = inputs
  const { journal } = context.data
  const space = new MemberSpace(context)
  const headroom = new HeadroomSurvey({ ...context, space })
  const interruptions = new InterruptedCalls({ ...context, file: reportFile })
  const hasAlarm = alarmFile.record.alarm !== undefined
  const replay = journal && new ReplayCheck({ ...context, journal, interruptions, hasAlarm })
  const divergence = new Divergence({ ...context, file: alarmFile, interruptions })
  const lostWrites = new LostWrites({ ...context, hasLostWrites })
  const secondCluster = new SecondCluster(context)
  const cosigning = cosigningOf(context, divergence)
  const folds = foldsOf(context, cosigning)
  const draws = new MemberDraws({ ...context, cosigning })
  const independent = independentParts.map((make) => make(context))
  const autopilot = discovery && new Autopilot({ ...context, discovery, draws })
  const modules = modulesOf(context, loadModules)
  const hungApplications = new HungApplications(context)
  const baseline = new Baseline(context)
  const deferredFlags = new DeferredFlags(context)
  // Every event takes this order. It matters in these places:
  // - space is first, so that no part starts work on a disk that has just become full;
  // - replay refuses a changed call before interruptions and divergence record it;
  // - divergence asks interruptions for the call that the member waits at;
  // - autopilot reports whether draws still waits for a share.
  const all = [
    space,
    headroom,
    replay,
    interruptions,
    ...independent,
    cosigning,
    folds,
    draws,
    autopilot,
    modules,
    divergence,
    lostWrites,
    secondCluster,
    hungApplications,
    baseline,
    deferredFlags,
  ]
  const named = {
    space,
    headroom,
    replay,
    interruptions,
    draws,
    autopilot,
    modules,
    divergence,
    lostWrites,
    secondCluster,
    hungApplications,
    baseline,
    deferredFlags,
  }
  assert(
    Object.values(named).every((part) => all.includes(part)),
    'every part is in the list',
  )
  return { all, ...named }
}
