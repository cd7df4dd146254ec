/**
 * Connects the log clock to Simplex: supplies the timestamps of this member's votes, and sets the clock back when it is
 * ahead of its peers'.
 */
import type { Clock } from '../../../base/index.ts'
import type { SimplexPorts } from '../../../consensus/simplex/index.ts'
import type { LogClock } from '../raft/log-clock.ts'

/** How far a member's clock may be ahead of its peers'. This allows for network delay and small drift. */
const aheadMsMax = 250

/**
 * The most that one turn of a busy event loop adds to log time. A leader proposes only with a timestamp that is at most half a
 * second old, so members whose turns counted more could never order a block.
 */
export const busyTurnCountsMs = 400

/**
 * Keeps members' clocks close, so that log time does not jump when a different quorum votes. A clock that is behind
 * catches up with each applied entry; one that is ahead is set back here.
 */
export function voteClock(logClock: LogClock, clock: Clock): Pick<SimplexPorts, 'times' | 'middle'> {
  return {
    times: () => ({ clock: logClock.now(), wall: Math.floor(clock.wallMs()) }),
    middle: (others, own) => {
      if (own - others > aheadMsMax) logClock.ahead(own - others - aheadMsMax)
    },
  }
}
