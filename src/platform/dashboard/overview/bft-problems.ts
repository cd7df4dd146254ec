/** Detects the problems that only a BFT cluster has: evidence against members, and reports that the others contradict. */
import { type BftSummary, votesText } from '../../../api/codec.ts'
import { counted } from '../components/format.ts'
import type { Finding } from './problem.ts'

export function bftProblems({ evidence, unconfirmedAccusers, outvoted, tolerated }: BftSummary): readonly Finding[] {
  return [
    ...evidence.map((lie): Finding => ({
      id: `lie/${lie.member}`,
      tone: 'bad',
      what: `${lie.member} is proven to be Byzantine`,
      follows:
        `In view ${lie.view} it has signed ${votesText(lie)}. ` +
        `The cluster tolerates ${counted(tolerated, 'member that is', 'members that are')} Byzantine or down.`,
      helps: "Look at its machine and its software. Replacing or removing it takes the operator's key.",
      command: ['nitrostate', 'status', '--cluster'],
    })),
    ...unconfirmedAccusers.map((name): Finding => ({
      id: `accuser/${name}`,
      tone: 'warn',
      what: `${name} reports evidence that too few members confirm`,
      follows: 'Members pass true evidence on within seconds, so this may be false.',
      helps: `If it lasts while the other members answer, look at the machine and the software of ${name}.`,
    })),
    ...outvoted.map((name): Finding => ({
      id: `hash/${name}`,
      tone: 'bad',
      what: `${name} reports another state than other members`,
      follows: 'Its clients may get wrong answers.',
      helps: 'If it raises no alarm within seconds, look at its machine and its software.',
      command: ['nitrostate', 'hash', '--cluster'],
    })),
  ]
}
