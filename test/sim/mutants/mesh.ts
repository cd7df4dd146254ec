/** Mutants (deliberate bugs) of the gossip mesh. */
import type { Mutant } from './mutant.ts'

/** Broken gossip. */
export const mesh: readonly Mutant[] = [
  {
    name: 'never-refutes',
    why: 'a member that hears that it is suspected says nothing, so a short pause is its death',
    climate: 'mesh',
    patches: [{ file: 'net/gossip/members.ts', find: 'return this.refute(version)', replace: 'return' }],
    breaks: ['the living stay'],
  },
  {
    name: 'suspects-at-once',
    why: 'one ping without an answer makes a suspect, although other ways lead to it',
    climate: 'mesh',
    patches: [
      {
        file: 'net/gossip/probes.ts',
        find: 'if (++probe.ticks === probe.waitTicks) {',
        replace: 'if (++probe.ticks === probe.waitTicks) { this.parts.failed(id)',
      },
    ],
    breaks: ['the reachable are not suspected'],
  },
  {
    name: 'forgets-who-knows',
    why: 'a message is passed on to the neighbours from which it has come',
    climate: 'mesh',
    patches: [{ file: 'net/gossip/rumors.ts', find: 'senders: offer.senders', replace: 'senders: []' }],
    breaks: ['nobody is told what it knows'],
  },
]
