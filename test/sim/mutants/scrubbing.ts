/** Mutants (deliberate bugs) of scrubbing, and of the repair that follows it. */
import type { Mutant } from './mutant.ts'

export const scrubbing: readonly Mutant[] = [
  {
    name: 'scrub-believes-long-values',
    why: 'scrubbing reads the files of long values, but does not compare their checksums',
    climate: 'scrubbing',
    patches: [
      {
        file: 'src/disk/values/separated.ts',
        find: '    this.checkValue({ ...location, file }, value)\n',
        replace: '',
      },
    ],
    breaks: ['damage is repaired'],
  },
  {
    name: 'repair-takes-an-older-state',
    why: 'a member that has gone on applying takes the state that it asked for before, and lacks the entries in between',
    climate: 'scrubbing',
    patches: [
      {
        file: 'src/replica/snapshots/state-exchange.ts',
        find: 'applier.atBoundary && machine.appliedIndex >= (applier.machine?.appliedIndex ?? Infinity)',
        replace: 'applier.atBoundary && machine.appliedIndex > 0',
      },
    ],
    breaks: ['nodes stay up', 'damage is repaired'],
  },
]
