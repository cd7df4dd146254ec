/** Formats configurations and progress as text for the log, in the format of etcd/raft's transcripts. */
import type { Progress } from './progress.ts'
import type { Configuration } from './tracker.ts'
import type { NodeId } from './types.ts'

const progressNames = { probe: 'StateProbe', replicate: 'StateReplicate', snapshot: 'StateSnapshot' } as const

/** `(1 2 3)`. */
function describeMajority(ids: readonly NodeId[]): string {
  return `(${ids.join(' ')})`
}

/** `voters=(2 3)&&(1) learners=(4) autoleave`. */
export function describeConfiguration(config: Configuration): string {
  let text = `voters=${describeMajority(config.incoming)}`
  if (config.outgoing.length > 0) text += `&&${describeMajority(config.outgoing)}`
  if (config.learners.length > 0) text += ` learners=${describeMajority(config.learners)}`
  if (config.learnersNext.length > 0) text += ` learners_next=${describeMajority(config.learnersNext)}`
  if (config.autoLeave) text += ' autoleave'
  return text
}

/** `StateReplicate match=14 next=15 paused inflight=3[full]`. */
export function describeProgress(progress: Progress): string {
  let text = `${progressNames[progress.state]} match=${progress.match} next=${progress.next}`
  if (progress.isLearner) text += ' learner'
  if (progress.paused()) text += ' paused'
  if (progress.pendingSnapshot > 0) text += ` pendingSnap=${progress.pendingSnapshot}`
  if (!progress.recentActive) text += ' inactive'
  const { inflights } = progress
  if (inflights.count > 0) text += ` inflight=${inflights.count}${inflights.full() ? '[full]' : ''}`
  return text
}
