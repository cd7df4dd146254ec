/** The buttons that retry and discard the dead letters of a group: one of them, or all. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { NitroError } from '../../../../base/index.ts'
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
  /** With `all`, the letters that were counted are before this sequence. */
  readonly before?: number | undefined
  /** The letters in words. */
  readonly what: string
  /** Whether the group no longer exists. */
  readonly isRemoved?: boolean
  readonly onDone: () => void
}

export function LetterActions(props: LetterActionsProps): VNode {
  const { stream, group, which, isRemoved, onDone } = props
  const [{ before, what }, setCounted] = useState(props)
  const session = useSession()
  const may = mayUse(session, 'write', stream)
  const choice = { stream: fullName(session, stream), group, which, before }
  const run = async (settle: typeof discardDeadLetters, signal: AbortSignal): Promise<void> => {
    if ((await settle(session.client, choice, { signal })) === 0)
      throw new NitroError('NotFound', `somebody has already retried or discarded ${what}`)
  }
  const later = which === 'all' && ' Letters that come later are left, which the command line does not ensure.'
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
        onOpen={() => setCounted(props)}
        run={(signal) => run(retryDeadLetters, signal)}
        onDone={onDone}
      >
        <p>
          This gives <strong>{what}</strong> to this group again, and to no other.
          {later}
        </p>
      </Action>
      <Action
        may={may}
        label="Discard"
        title={`Discard ${subject}?`}
        confirm="Discard"
        command={command('discard')}
        onOpen={() => setCounted(props)}
        run={(signal) => run(discardDeadLetters, signal)}
        onDone={onDone}
      >
        <p>
          This gives up <strong>{what}</strong>, which the group will then never handle.{later}
        </p>
      </Action>
    </>
  )
}
