/** Chooses the ordinary seeds that have a queue. It uses no randomness, so the other knobs of a seed stay as they are. */
import type { Knobs } from '../../knobs.ts'

/** The error of clocks that the workers of a queue allow for. */
const skewMax = 0.01

/** Whether a run can have a queue. Its apps have no passwords, and a run with runners costs enough without them. */
export function suitsQueue({ skew, runners, access, tls }: Knobs): boolean {
  return skew <= skewMax && runners === 0 && (!access || tls === 'on')
}

/** One seed in three has a queue if its knobs suit one. These seeds have no scheduled job. */
export const queueAppsOf = (seed: number): number => (seed % 3 === 2 ? 3 : 0)
