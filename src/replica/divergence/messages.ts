/** Describes an alarm to operators and clients. */
import { NitroError } from '../../../base/index.ts'
import type { DivergenceStatus } from '../../api/index.ts'

/** Says what differed, and what happens next. */
export function describeAlarm(self: string, status: DivergenceStatus): string {
  const { index, program, method, differsFrom, isOutvoted, chosen } = status
  const since = program === '' ? `entry ${index} or earlier` : `the call of ${program}.${method} in entry ${index}`
  const others = differsFrom.join(', ')
  const what = `the state of ${self} differs from that of ${isOutvoted ? `a quorum (${others})` : others} since ${since}`
  if (chosen !== '') return `${what}; the state of ${chosen} was chosen, and the members are taking it`
  return isOutvoted
    ? `${what}; "nitrostate member choose-state ${differsFrom[0] ?? 'NAME'}" gives it their state`
    : `${what}, and no quorum agrees; choose the state to keep with "nitrostate member choose-state NAME"`
}

export function alarmError(code: 'StateDiverged' | 'Unavailable', self: string, status: DivergenceStatus): NitroError {
  const { index, program, method } = status
  return new NitroError(code, describeAlarm(self, status), { executed: 'no', details: { index, program, method } })
}
