/** Mutants (deliberate bugs) of state transfer on BFT, where the sender may be Byzantine. */
import type { Mutant } from './mutant.ts'

export const stateTransfer: readonly Mutant[] = [
  {
    name: 'digest-not-compared',
    why: 'a member believes the state that it was sent, and a liar has made that state up',
    climate: 'false states',
    patches: [
      {
        file: 'src/replica/simplex/state-search.ts',
        find: ' || !equalBytes(digest.sum, answer.sum))\n',
        replace: ')\n',
      },
    ],
    breaks: ['state machine safety', 'equal state'],
  },
]
