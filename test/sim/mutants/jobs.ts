/** Mutants (deliberate bugs) of scheduled jobs. */
import type { Mutant } from './mutant.ts'

export const jobs: readonly Mutant[] = [
  {
    name: 'close-keeps-idle-job',
    why: 'a close leaves the job to the expiry of its lease',
    climate: 'jobs',
    patches: [{ file: 'src/sync/once.ts', find: 'if (this.stopping.signal.aborted) return\n', replace: 'return\n' }],
    breaks: ['jobs are handed over'],
  },
  {
    name: 'job-begins-at-takeover',
    why: 'a new runner skips the times that fell due while it waited',
    climate: 'jobs',
    patches: [
      {
        file: 'src/sync/once.ts',
        find: 'takenOver(found, this.sinceMs,',
        replace: 'takenOver(found, Math.floor(nowMs),',
      },
    ],
    breaks: ['due times run once'],
  },
  {
    name: 'job-ignores-other-waiters',
    why: 'a runner that came late skips the times for which other instances waited',
    climate: 'jobs',
    patches: [{ file: 'src/sync/once.ts', find: 'if (schedule === plan.description)', replace: 'if (false)' }],
    breaks: ['due times run once'],
  },
  {
    name: 'stop-drops-recorded-run',
    why: 'a run that was recorded during a close is made by nobody',
    climate: 'jobs',
    patches: [
      {
        file: 'src/sync/once.ts',
        find: '    grant.throwIfLost()\n',
        replace: '    this.stopping.signal.throwIfAborted()\n',
      },
    ],
    breaks: ['due times run once'],
  },
  {
    name: 'new-schedule-applies-to-past',
    why: 'a changed schedule makes up for times from before its deploy',
    climate: 'jobs',
    patches: [{ file: 'src/sync/job-plan.ts', find: 'if (this.isChanged(found))', replace: 'if (false)' }],
    breaks: ['due times run once'],
  },
  {
    name: 'late-runs-are-merged',
    why: 'a runner that is a little late makes one run for several times',
    climate: 'jobs',
    patches: [{ file: 'src/sync/job-plan.ts', find: 'startedMs - scheduledMs > limitMs', replace: 'true' }],
    breaks: ['due times run once'],
  },
  {
    name: 'late-run-counts-as-long',
    why: 'a run that began late makes the job skip the next times',
    climate: 'jobs',
    patches: [
      { file: 'src/sync/job-plan.ts', find: 'endedMs - run.startedMs >=', replace: 'endedMs - run.scheduledMs >=' },
    ],
    breaks: ['due times run once'],
  },
  {
    name: 'job-makes-up-for-downtime',
    why: 'times at which no instance was up are run although they are to be skipped',
    climate: 'jobs',
    patches: [
      {
        file: 'src/sync/job-plan.ts',
        find: 'missedMs: Math.max(found.missedMs, sinceMs)',
        replace: 'missedMs: found.missedMs',
      },
    ],
    breaks: ['due times run once'],
  },
  {
    name: 'run-is-recorded-afterwards',
    why: 'the successor repeats a run whose process has died',
    climate: 'jobs',
    patches: [{ file: 'src/sync/once.ts', find: 'await this.write(turn, begun, startedMs)', replace: '' }],
    breaks: ['due times run once'],
  },
]
