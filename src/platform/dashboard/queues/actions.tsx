/** The buttons that pause or resume a queue, and that retry or discard one of its failed jobs, or all of them. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { NitroError } from '../../../../base/index.ts'
import type { CountedJobs } from '../../service/codec.ts'
import { Action } from '../components/action.tsx'
import type { ActionProps } from '../components/action.tsx'
import { counted } from '../components/format.ts'
import { nameText } from '../data/keys.ts'
import { commandIn } from '../services/model.ts'
import { useSession } from '../session/session.ts'
import { mayUse } from '../streams/listing.ts'
import { inspectorOf } from './listing.ts'

const isPlainWord = (word: string): boolean => !word.startsWith('-') && nameText(word) === word

interface PauseProps {
  readonly name: string
  readonly isPaused: boolean
  readonly onDone: () => void
}

export function PauseAction({ name, isPaused, onDone }: PauseProps): VNode {
  const session = useSession()
  const [action, verb] = isPaused ? (['resume', 'Resume'] as const) : (['pause', 'Pause'] as const)
  // The key closes an open dialog when somebody else has done the same, so that it does not turn into its opposite.
  return (
    <Action
      key={action}
      may={mayUse(session, 'write', name)}
      label={verb}
      title={`${verb} this queue?`}
      command={isPlainWord(name) ? commandIn(session.namespace, 'service', 'queue', action, name) : undefined}
      run={(signal) => inspectorOf(session, name).setPaused(action, { signal })}
      onDone={onDone}
    >
      <p>
        {isPaused
          ? 'Its workers take jobs again.'
          : 'Running jobs finish, and no worker starts another until the queue is resumed. Jobs can still be added.'}
      </p>
    </Action>
  )
}

interface RetryOrDiscardProps {
  readonly name: string
  /** Undefined for all failed jobs. */
  readonly id?: string
  /** The number of jobs that the dialog names. */
  readonly count: number
  readonly hasJobs: boolean
  readonly change: (action: 'retry' | 'discard', signal: AbortSignal) => Promise<unknown>
  readonly onOpen?: () => void
  readonly onDone: () => void
}

function RetryOrDiscard({ name, id, count, hasJobs, change, onOpen, onDone }: RetryOrDiscardProps): VNode {
  const session = useSession()
  // The command line would take the id `--all` for a flag.
  const hasCommand = [name, id ?? ''].every(isPlainWord)
  const propsOf = (action: 'retry' | 'discard', verb: string): ActionProps => ({
    may: hasJobs && mayUse(session, 'write', name),
    label: id === undefined ? `${verb} all` : verb,
    title: id === undefined ? `${verb} all failed jobs?` : `${verb} this job?`,
    command: hasCommand ? commandIn(session.namespace, 'service', 'queue', action, name, id ?? '--all') : undefined,
    onOpen,
    onDone,
    run: (signal) => change(action, signal),
  })
  const jobs = <strong>{counted(count, 'job')}</strong>
  const later = id === undefined && <p>Jobs that fail after you have opened this dialog are left as they are.</p>
  return (
    <>
      <Action {...propsOf('retry', 'Retry')}>
        <p>This puts {jobs} at the end of the queue. Attempts are counted from the beginning.</p>
        {later}
      </Action>
      <Action {...propsOf('discard', 'Discard')} look="danger">
        <p>This removes {jobs}, and cannot be undone.</p>
        {later}
      </Action>
    </>
  )
}

type QueueProps = Pick<RetryOrDiscardProps, 'name' | 'onDone'>

export function JobActions({ name, id, onDone }: QueueProps & { readonly id: string }): VNode {
  const queue = inspectorOf(useSession(), name)
  const change: RetryOrDiscardProps['change'] = async (action, signal) => {
    if (!(await queue.changeOne(action, id, { signal })))
      throw new NitroError('NotFound', 'somebody has already retried or discarded this job')
  }
  return <RetryOrDiscard name={name} id={id} count={1} hasJobs change={change} onDone={onDone} />
}

/** The page goes on counting behind a dialog, which acts on the jobs that were counted when it opened. */
export function FailedActions({ name, status, onDone }: QueueProps & { readonly status: CountedJobs }): VNode {
  const queue = inspectorOf(useSession(), name)
  const [seen, setSeen] = useState(status)
  return (
    <RetryOrDiscard
      name={name}
      count={seen.failed}
      hasJobs={status.failed > 0}
      change={(action, signal) => queue.changeCounted(action, seen, { signal })}
      onOpen={() => setSeen(status)}
      onDone={onDone}
    />
  )
}
