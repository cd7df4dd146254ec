/** Finds the groups of streams that have dead letters or unhandled events, for the dashboard's Overview page. */
import { counted, durationText } from '../components/format.ts'
import { nameText } from '../data/keys.ts'
import { patience, shownName } from './problem.ts'
import type { Finding } from './problem.ts'
import type { DeadLetters, LaggingGroup } from './survey.ts'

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

export function groupProblems(groups: readonly LaggingGroup[], now: number): readonly Finding[] {
  return groups.flatMap(({ namespace, name, group, sequence, at, attempts }): readonly Finding[] => {
    const isFailing = attempts >= patience.attempts
    if (!isFailing && now - at < patience.waitMs) return []
    const oldest = `Its oldest unhandled event, number ${sequence}, was appended ${durationText(now - at)} ago`
    return [
      {
        id: `group/${JSON.stringify([namespace, name, group])}`,
        tone: 'warn',
        what: `The group ${nameText(group)} of the stream ${shownName({ namespace, name })} ${isFailing ? 'keeps failing' : 'is behind'}`,
        follows: isFailing ? `${oldest}, and has been tried ${counted(attempts, 'time')}.` : `${oldest}.`,
        helps: isFailing
          ? 'The log of its consumer says why. Later events with the same key wait.'
          : 'Check that it has a consumer that keeps up. Remove a group that is no longer used.',
        target: namespace === '' ? undefined : { page: 'streams', namespace, name, query: { stream: name } },
      },
    ]
  })
}
