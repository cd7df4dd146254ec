/** The dashboard's action buttons. Each opens a confirmation dialog that also shows the equivalent CLI command. */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Dialog } from './dialog.tsx'
import { commandLine, withDataDir } from './format.ts'
import { RequestFailure, isInDoubt, useOutcomes, waitingText } from './outcomes.tsx'
import type { Outcome } from './outcomes.tsx'
import { ignoringRepeats } from './repeats.ts'
import { useUnsavedEdits } from './unsaved.tsx'

export interface CommandProps {
  /** The program and its arguments, unquoted. */
  readonly words: readonly string[]
  /** The command's standard input. */
  readonly input?: string | undefined
}

/** The data directory beside which the dashboard runs, if any. */
export const DataDirContext = createContext<string | undefined>(undefined)

/** A longer command is shown without its middle, but copied in full. */
const shownLengthMax = 1200

/** Browsers would end a line after any dash of a flag. */
function withWholeFlags(line: string): ComponentChildren {
  return line
    .split(/(?<= )(--[a-z-]{1,16})/)
    .map((part, at) => (at % 2 === 0 ? part : <span class="flag">{part}</span>))
}

/** A command line to copy. */
export function Command({ words, input }: CommandProps): VNode {
  const command = commandLine(withDataDir(words, useContext(DataDirContext)))
  const line = `${input === undefined ? '' : `${commandLine(['printf', '%s', input])} | `}${command}`
  const [copied, setCopied] = useState('')
  const copy = (): void => {
    navigator.clipboard.writeText(line).then(
      () => setCopied(line),
      () => setCopied(''),
    )
  }
  // Browsers give the clipboard only to pages that came over https, or from their own machine.
  return (
    <div class="command">
      <code>{withWholeFlags(line.length > shownLengthMax ? `${line.slice(0, 300)} … ${line.slice(-60)}` : line)}</code>
      {isSecureContext && (
        <button type="button" class="quiet small" onClick={copy}>
          {copied === line ? 'Copied' : 'Copy'}
        </button>
      )}
    </div>
  )
}

interface Progress {
  readonly isBusy: boolean
  /** The error of the last attempt. */
  readonly error: unknown
}

export interface Attempt extends Progress {
  /** Does nothing while an attempt is in progress. */
  readonly start: (run: () => Promise<unknown>) => void
  /** Clears the error, once it is out of date. */
  readonly forget: () => void
}

/** Tracks an asynchronous operation that a button starts. */
export function useAttempt(): Attempt {
  const [state, setState] = useState<Progress>({ isBusy: false, error: undefined })
  // The state changes only at the next render, and a second event can come before that.
  const isRunning = useRef(false)
  const attempt = async (run: () => Promise<unknown>): Promise<void> => {
    isRunning.current = true
    setState({ isBusy: true, error: undefined })
    try {
      await run()
      setState({ isBusy: false, error: undefined })
    } catch (error) {
      setState({ isBusy: false, error })
    } finally {
      isRunning.current = false
    }
  }
  const forget = (): void => setState({ isBusy: isRunning.current, error: undefined })
  return { ...state, forget, start: (run) => void (isRunning.current || attempt(run)) }
}

export interface Request extends Omit<Attempt, 'start'> {
  /**
   * Does nothing while a request is in progress. `onDone` is called on success, and is told whether the component is
   * still on the page.
   */
  readonly send: (title: string, run: ActionProps['run'], onDone?: (isShown: boolean) => void) => void
}

/** Tracks a request that changes something. If the component goes away before the outcome is known, the page tells it. */
export function useRequest(): Request {
  const { report, signal } = useOutcomes()
  const { start, ...state } = useAttempt()
  const [own] = useState(() => ({ id: Symbol('request'), isShown: true, unsettled: undefined as Outcome | undefined }))
  useLayoutEffect(
    () => () => {
      own.isShown = false
      if (own.unsettled !== undefined) report(own.id, own.unsettled)
    },
    [],
  )
  const end = (outcome: Outcome): void => {
    own.unsettled = isInDoubt(outcome.error) ? outcome : undefined
    if (!own.isShown) report(own.id, outcome)
  }
  const send: Request['send'] = (title, run, onDone) =>
    start(async () => {
      own.unsettled = { title, state: 'waiting' }
      try {
        await run(signal)
      } catch (error) {
        end({ title, state: 'failed', error })
        throw error
      }
      end({ title, state: 'done' })
      onDone?.(own.isShown)
    })
  const forget = (): void => {
    if (own.unsettled?.state === 'failed') own.unsettled = undefined
    state.forget()
  }
  return { ...state, send, forget }
}

export interface ActionProps {
  /** Whether the user has permission. If not, no button is rendered. */
  readonly may: boolean
  /** The button's text. */
  readonly label: string
  /** The text of the confirmation button. Default: `label`. */
  readonly confirm?: string | undefined
  /** The dialog's title. Default: `label`. */
  readonly title?: string | undefined
  /** The equivalent CLI command, beginning with `nitrostate`; undefined if there is none. */
  readonly command: readonly string[] | undefined
  /** The command's standard input. */
  readonly input?: string | undefined
  /** Called before the dialog opens, to fill its fields. */
  readonly onOpen?: (() => void) | undefined
  /** Called when `run` has succeeded and the dialog has given the focus back, unless the user has left it before. */
  readonly onDone?: (() => void) | undefined
  /**
   * The dialog closes when this resolves, and shows what it throws. Closing the dialog does not stop it: the signal
   * aborts only when the login ends.
   */
  readonly run: (signal: AbortSignal) => Promise<unknown>
  readonly look?: 'primary' | 'danger' | undefined
  /** The dialog's content: a description of the consequences, or input fields. */
  readonly children?: ComponentChildren
}

/**
 * A button that asks before it acts. The label and the title identify the action: if they change while the dialog is
 * open, it goes on with the earlier props. Whatever else must not change, such as a count, is for `onOpen` to keep.
 */
export function Action(props: ActionProps): VNode | null {
  const [isOpen, setOpen] = useState(false)
  const [isWaiting, setWaiting] = useState(false)
  // If the button disappears and later returns, its dialog must not reopen.
  if (isOpen && !props.may) setOpen(false)
  if (!props.may) return null
  const open = (): void => {
    if (isWaiting) return
    props.onOpen?.()
    setOpen(true)
  }
  const run: ActionProps['run'] = async (signal) => {
    setWaiting(true)
    try {
      await props.run(signal)
    } finally {
      setWaiting(false)
    }
  }
  return (
    <>
      <button type="button" class={props.look} aria-busy={isWaiting && !isOpen} onClick={open} {...ignoringRepeats}>
        {props.label}
      </button>
      {isOpen && (
        <ConfirmDialog {...props} title={props.title ?? props.label} run={run} onClose={() => setOpen(false)} />
      )}
    </>
  )
}

type ConfirmProps = ActionProps & { readonly title: string; readonly onClose: () => void }

function ConfirmDialog(props: ConfirmProps): VNode {
  const { isBusy, error, send } = useRequest()
  const mayHaveActed = isBusy || isInDoubt(error)
  const said = useRef(props)
  if (!mayHaveActed && props.label === said.current.label && props.title === said.current.title) said.current = props
  const { label, confirm, title, command, input, run, look, children, onClose, onDone } = said.current
  const form = useRef<HTMLFormElement>(null)
  // While a field that is required is empty, the command line would be wrong.
  const [isFilled, setFilled] = useState(false)
  useLayoutEffect(() => setFilled(form.current?.matches(':valid') === true))
  const user = useUserChoices(title)
  const { keep, discard } = useTypedText(title)
  const close = (): void => {
    // A dialog also reports that it has closed when its page goes away.
    if (form.current === null) return
    user.hasClosed = true
    if (!mayHaveActed) discard()
    onClose()
  }
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (mayHaveActed) return
    // The field that has the focus is about to be disabled.
    event.submitter?.focus()
    user.hasConfirmed = true
    const { hash } = location
    send(title, run, () => {
      discard()
      // A user who has turned to something else keeps the focus and the page.
      if (user.hasClosed || location.hash !== hash) return
      form.current?.closest('dialog')?.close()
      onClose()
      onDone?.()
    })
  }
  return (
    <Dialog title={title} onClose={close}>
      <form class="stack" ref={form} onSubmit={submit} onInput={keep}>
        <fieldset class="stack" disabled={mayHaveActed}>
          {children}
        </fieldset>
        {command !== undefined && isFilled && (
          <div class="field">
            <span class="hint">The same on the command line</span>
            <Command words={command} input={input} />
          </div>
        )}
        <RequestFailure error={error} />
        <div class="row end">
          <Cancel isBusy={isBusy} error={error} onClick={close} />
          {!isInDoubt(error) && (
            <button type="submit" class={look === 'danger' ? 'primary danger' : 'primary'} aria-busy={isBusy}>
              {confirm ?? label}
            </button>
          )}
        </div>
      </form>
    </Dialog>
  )
}

/** The button that leaves a form. It offers to cancel only while no request can take effect. */
export function Cancel({ isBusy, error, onClick }: Progress & { readonly onClick: () => void }): VNode {
  if (isBusy) return <span role="status">{waitingText}</span>
  return (
    <button type="button" onClick={onClick}>
      {isInDoubt(error) ? 'OK' : 'Cancel'}
    </button>
  )
}

/** What the user has done in a dialog. If it goes away before they have done anything, the page says so. */
function useUserChoices(title: string): { hasClosed: boolean; hasConfirmed: boolean } {
  const { report } = useOutcomes()
  const [user] = useState({ hasClosed: false, hasConfirmed: false })
  useLayoutEffect(
    () => () => {
      if (!user.hasClosed && !user.hasConfirmed) report(Symbol(title), { title, state: 'unsent' })
    },
    [],
  )
  return user
}

/** Keeps the content of a dialog's text area as an unsaved edit. */
function useTypedText(title: string): { readonly keep: (event: Event) => void; readonly discard: () => void } {
  const edits = useUnsavedEdits()
  const [id] = useState(() => Symbol(title))
  useLayoutEffect(() => () => edits.leave(id), [edits])
  return {
    keep: ({ target }) => {
      if (!(target instanceof HTMLTextAreaElement)) return
      const { value } = target
      edits.set(id, value === '' ? undefined : { what: `the dialog “${title}”`, text: () => value })
    },
    discard: () => edits.set(id, undefined),
  }
}
