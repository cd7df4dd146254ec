/** Mutants (deliberate bugs) of draws, the random beacon. */
import type { Mutant } from './mutant.ts'

/** Broken holders and rounds. */
export const draws: readonly Mutant[] = [
  {
    name: 'part-before-commit',
    why: 'a holder signs whatever a member asks for, which then knows values before they are drawn',
    climate: 'draws',
    patches: [
      {
        file: 'src/replica/draws/signer.ts',
        find: 'if (!isCommitted() || shared?.round !== round',
        replace: 'if (shared?.round !== round',
      },
    ],
    breaks: ['no part before the commit'],
  },
  {
    name: 'old-shares-kept',
    why: 'shares of earlier dealings stay on the disks, so a thief has all the time to gather a threshold of them',
    climate: 'draws',
    patches: [
      {
        file: 'src/replica/draws/own-shares.ts',
        find: 'this.secrets.shares.filter((one) => isOpen(one) || isPresent(one))',
        replace: 'this.secrets.shares',
      },
    ],
    breaks: ['old secrets are erased'],
  },
  {
    name: 'accused-dealer-not-heard',
    why: 'one accusation drops a dealer, so a single member can throw out the honest ones',
    climate: 'draws',
    patches: [
      {
        file: 'execution/draws/rounds.ts',
        find: 'accusers.length < thresholdOf(round)',
        replace: 'accusers.length === 0',
      },
    ],
    breaks: ['honest dealers stay'],
  },
  {
    name: 'threshold-one-too-small',
    why: 'as many members as may fail can sign by themselves, and so know every value in advance',
    climate: 'draws',
    patches: [
      {
        file: 'execution/draws/ceremony.ts',
        find: 'Math.max(Math.min(2, members.length), Math.floor((members.length - 1) / 2) + 1)',
        replace: 'Math.max(1, Math.floor((members.length - 1) / 2))',
      },
    ],
    breaks: ['too few know nothing'],
  },
]
