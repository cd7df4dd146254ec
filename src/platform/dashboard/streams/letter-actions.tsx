/** The buttons that retry and discard the dead letters of a group: one of them, or all. */
import type { VNode } from 'preact'
import { discardDeadLetters, fullName, retryDeadLetters } from '../../service/codec.ts'
import { Action } from '../components/action.tsx'
import { nameText } from '../data/keys.ts'
import { commandIn } from '../services/model.ts'
import { useSession } from '../session/session.ts'
import { mayUse } from './listing.ts'

interface LetterActionsProps {
  readonly stream: string
  readonly group: string
  readonly which: number | 'all'
  /** The letters in words. */
  readonly what: string
  /** Whether the group no longer exists. */
  readonly isRemoved?: boolean
  readonly onDone: () => void
}

export function LetterActions({ stream, group, which, what, isRemoved, onDone }: LetterActionsProps): VNode {
  const session = useSession()
  const may = mayUse(session, 'write', stream)
  const choice = { stream: fullName(session, stream), group, which }
  const isNamedByApp = [stream, group].every((one) => /^[a-z\d][\w.-]*$/i.test(one))
  const flags = which === 'all' ? [] : ['--letter', `${which}`]
  const command = (verb: string): ReturnType<typeof commandIn> | undefined =>
    isNamedByApp ? commandIn(session.namespace, 'service', 'stream', verb, stream, group, ...flags) : undefined
  const subject = `${which === 'all' ? 'the dead letters' : 'this dead letter'} of ${nameText(group)}`
  return (
    <>
      <Action
        may={may && isRemoved !== true}
        label="Retry"
        title={`Retry ${subject}?`}
        confirm="Retry"
        command={command('retry')}
        run={(signal) => retryDeadLetters(session.client, choice, { signal })}
        onDone={onDone}
      >
        <p>
          This gives <strong>{what}</strong> to this group again, and to no other.
          {which === 'all' && ' If you cancel midway, the rest remain dead letters.'}
        </p>
      </Action>
      <Action
        may={may}
        label="Discard"
        title={`Discard ${subject}?`}
        confirm="Discard"
        command={command('discard')}
        run={(signal) => discardDeadLetters(session.client, choice, { signal })}
        onDone={onDone}
      >
        <p>
          This gives up <strong>{what}</strong>, which the group will then never handle.
        </p>
      </Action>
    </>
  )
}
