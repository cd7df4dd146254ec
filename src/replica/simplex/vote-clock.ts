/** What votes tell of the time. */
import type { Clock } from '../../../base/index.ts'
import type { SimplexPorts } from '../../../consensus/simplex/index.ts'
import type { LogClock } from '../raft/log-clock.ts'

/** How far a member's clock may be ahead of the others': what votes need on their way, and small differences, are no mistake. */
const aheadMsMax = 250

/**
 * Members keep their clocks together, so that log time does not leap when others vote. Who is behind takes the time of each entry; who is
 * ahead goes back here.
 */
export function voteClock(logClock: LogClock, clock: Clock): Pick<SimplexPorts, 'times' | 'middle'> {
  return {
    times: () => ({ clock: logClock.now(), wall: Math.floor(clock.wallMs()) }),
    middle: (others, own) => {
      if (own - others > aheadMsMax) logClock.ahead(own - others - aheadMsMax)
    },
  }
}
