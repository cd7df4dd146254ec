/** Registers the checkers that bound the harm that a Byzantine member of a BFT cluster can do to the honest members. */
import type { Checkers } from '../checker.ts'
import { AnswersInQuota } from './answers-in-quota.ts'
import { BlocksShared } from './blocks-shared.ts'
import { EntryLimits } from './entry-limits.ts'
import { FinalIsDurable } from './final-is-durable.ts'
import { FuelBound } from './fuel-bound.ts'
import { HonestLinks } from './honest-links.ts'
import { LeaderRotation } from './leader-rotation.ts'
import { TrueMakers } from './true-makers.ts'
import { OwnNames } from './own-names.ts'

interface BftRun {
  readonly nowMs: () => number
  readonly isHonest: (name: string) => boolean
  /** The quota is checked only in runs that set one. */
  readonly answerBytesPerSecond: number | undefined
}

export function addBftCheckers(checkers: Checkers, { answerBytesPerSecond = Infinity, isHonest, nowMs }: BftRun): void {
  const report = checkers.reportOf.bind(checkers)
  checkers.add(new FinalIsDurable(report('final blocks are durable')))
  checkers.add(new OwnNames(report('members count once')))
  checkers.add(new LeaderRotation(report('members lead in turn')))
  checkers.add(new BlocksShared(report('blocks are shared')))
  checkers.add(new EntryLimits(report('entries keep their limits')))
  checkers.add(new TrueMakers(report('makers are true')))
  checkers.add(new FuelBound(report('members keep to their fuel')))
  checkers.add(new AnswersInQuota(nowMs, answerBytesPerSecond, report('answers keep their quota')))
  checkers.add(new HonestLinks(isHonest, report('honest links stay')))
}
