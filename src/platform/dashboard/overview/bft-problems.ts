/** Detects the problems that only a BFT cluster has: evidence against members, and reports that the others contradict. */
import type { BftSummary } from '../../../api/codec.ts'
import { counted } from '../components/format.ts'
import type { Finding } from './problem.ts'

const accuses = (name: string): string => `${name} reports evidence that too few members confirm`
const differs = (name: string): string => `${name} reports another state than other members`

/** The false reports of a member that is proven to be Byzantine are part of that problem. */
export function bftProblems({ evidence, unconfirmedAccusers, outvoted, tolerated }: BftSummary): readonly Finding[] {
  const isUnproven = (name: string): boolean => evidence.every(({ member }) => member !== name)
  return [
    ...evidence.map((lie): Finding => ({
      id: `lie/${lie.member}`,
      tone: 'bad',
      what: `${lie.member} is proven to be Byzantine`,
      follows:
        'It has signed votes that contradict each other. ' +
        (unconfirmedAccusers.includes(lie.member) ? `${accuses(lie.member)}. ` : '') +
        (outvoted.includes(lie.member) ? `${differs(lie.member)}. ` : '') +
        `The cluster tolerates ${counted(tolerated, 'member that is', 'members that are')} Byzantine or down.`,
      helps: "Look at its machine and its software. Replacing or removing it takes the operator's key.",
      command: ['nitrostate', 'status', '--cluster'],
    })),
    ...unconfirmedAccusers.filter(isUnproven).map((name): Finding => ({
      id: `accuser/${name}`,
      tone: 'warn',
      what: accuses(name),
      follows: 'Members pass true evidence on within seconds, so this may be false.',
      helps: `If it lasts while the other members answer, look at the machine and the software of ${name}.`,
    })),
    ...outvoted.filter(isUnproven).map((name): Finding => ({
      id: `hash/${name}`,
      tone: 'bad',
      what: differs(name),
      follows: 'Its clients may get wrong answers.',
      helps: 'If it raises no alarm within seconds, look at its machine and its software.',
      command: ['nitrostate', 'hash', '--cluster'],
    })),
  ]
}
