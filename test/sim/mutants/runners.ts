/** Mutants (deliberate bugs) of the runner's planner and host. */
import type { Mutant } from './mutant.ts'

/** Broken runners. */
export const runners: readonly Mutant[] = [
  {
    name: 'plans-without-guard',
    why: 'a planner that stood still writes its old plan after another one was elected',
    climate: 'runners',
    patches: [{ file: 'src/platform/runner/plan/writing.ts', find: '.if(leader.guard())', replace: '.if()' }],
    breaks: ['only the leader plans'],
  },
  {
    name: 'adopts-by-pid-alone',
    why: 'a runner takes whatever process has the pid of a record for its service, although pids are given out again',
    climate: 'runners',
    patches: [
      {
        file: 'src/platform/runner/host/process-group.ts',
        find: ' && now.start === mark.start && now.boot === mark.boot',
        replace: '',
      },
    ],
    breaks: ['strangers are left alone'],
  },
  {
    name: 'starts-single-without-the-lock',
    why: 'a single service starts as soon as it is placed, although a host that was given up may still run it',
    climate: 'runners',
    patches: [
      {
        file: 'src/platform/runner/host/launch.ts',
        find: 'placed.single ? singleLock(place) : undefined',
        replace: 'undefined',
      },
    ],
    breaks: ['single services run once'],
  },
  {
    name: 'gives-up-a-lost-instance-early',
    why: 'an instance on a host that is cut off is removed before its replacement is ready, and ends when the link is back',
    climate: 'lost hosts',
    patches: [{ file: 'src/platform/runner/plan/moves.ts', find: ' : isServed))', replace: ' : add.length >= gap))' }],
    breaks: ['replacements are ready first'],
  },
  {
    name: 'readiness-forgives-crashes',
    why: 'the count of crashes begins anew whenever the process is ready, so a release that crashes after that stays',
    climate: 'runners',
    patches: [{ file: 'src/platform/runner/host/instance.ts', find: 'if (!this.wasReady) ', replace: '' }],
    breaks: ['crashing releases are rolled back'],
  },
]
