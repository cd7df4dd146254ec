/** Mutants (deliberate bugs) of the check of replays. */
import type { Mutant } from './mutant.ts'

const check = 'src/replica/replay/replay-check.ts'
const journal = 'src/replica/data/call-journal.ts'

/** Broken journals and checks. */
export const replay: readonly Mutant[] = [
  {
    name: 'replay-not-compared',
    why: 'a call that has a record passes whatever its outcome is',
    climate: 'replay-bft',
    patches: [{ file: check, find: 'if (recorded === digest) return', replace: 'if (recorded !== undefined) return' }],
    breaks: ['replays keep answers'],
  },
  {
    name: 'answers-before-the-journal',
    why: 'records stay in memory until their page is full, so a kill loses those of answered calls',
    climate: 'replay',
    patches: [{ file: check, find: '=> this.journal.write()', replace: '=> undefined' }],
    breaks: ['replays keep answers'],
  },
  {
    name: 'journal-page-reused-early',
    why: 'records are overwritten although the state of their calls has not been flushed',
    climate: 'replay',
    patches: [{ file: journal, find: '<= obsoleteIndex ?', replace: '< Infinity ?' }],
    breaks: ['replays keep answers'],
  },
  {
    name: 'journal-trusted-after-power-loss',
    why: 'a call whose record was lost with the power is taken for one that was never answered',
    climate: 'replay',
    patches: [{ file: journal, find: 'header.boot === this.boot', replace: 'true' }],
    breaks: ['replays keep answers'],
  },
  {
    name: 'answers-of-peers-forgotten',
    why: 'after all members were killed, edited code runs a call that only another member had answered',
    climate: 'replay',
    patches: [{ file: journal, find: '(!header.isClosed && !isAlone)', replace: 'false' }],
    breaks: ['replays keep answers'],
  },
]
