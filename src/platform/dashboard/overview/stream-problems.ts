/** Finds the groups of streams that have dead letters, for the dashboard's Overview page. */
import { counted } from '../components/format.ts'
import { nameText } from '../data/keys.ts'
import { shownName } from './problem.ts'
import type { Finding } from './problem.ts'
import type { DeadLetters } from './survey.ts'

export function streamProblems(letters: readonly DeadLetters[]): readonly Finding[] {
  return letters.map(({ namespace, name, group, count }) => ({
    id: `dead letters/${JSON.stringify([namespace, name, group])}`,
    tone: 'warn',
    what: `The group ${nameText(group)} of the stream ${shownName({ namespace, name })} has ${counted(count, 'dead letter')}`,
    follows: 'A dead letter is an event that the group has given up, and does not get again by itself.',
    helps: 'Each has its reason. Retry or discard them.',
    target: namespace === '' ? undefined : { page: 'streams', namespace, name, query: { stream: name, dead: group } },
  }))
}
