/** What people do, each with the command line that does the same. */
import type { ComponentChildren, VNode } from 'preact'
import { useState } from 'preact/hooks'
import { Dialog } from './dialog.tsx'
import { Failure } from './notice.tsx'
import { commandLine } from './words.ts'

/** A command line to copy. `words` begin with the program, and are quoted here. */
export function Command({ words }: { readonly words: readonly string[] }): VNode {
  const line = commandLine(words)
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
      <code>{line}</code>
      {isSecureContext && (
        <button type="button" class="quiet small" onClick={copy}>
          {copied === line ? 'Copied' : 'Copy'}
        </button>
      )}
    </div>
  )
}

export interface Attempt {
  readonly isBusy: boolean
  /** What the last attempt has thrown. */
  readonly error: unknown
  /** Does nothing while an attempt is under way. */
  readonly start: (run: () => Promise<unknown>) => void
}

/** The state of something that a button starts. */
export function useAttempt(): Attempt {
  const [state, setState] = useState<Omit<Attempt, 'start'>>({ isBusy: false, error: undefined })
  const attempt = async (run: () => Promise<unknown>): Promise<void> => {
    setState({ isBusy: true, error: undefined })
    try {
      await run()
      setState({ isBusy: false, error: undefined })
    } catch (error) {
      setState({ isBusy: false, error })
    }
  }
  return { ...state, start: (run) => void (state.isBusy || attempt(run)) }
}

export interface ActionProps {
  /** Without the right there is no button. */
  readonly may: boolean
  /** Of the button, and of the one that confirms. */
  readonly label: string
  /** Of the dialog. Default: the label. */
  readonly title?: string | undefined
  /** The equal command line, beginning with `nitrostate`. */
  readonly command: readonly string[]
  /** The dialog closes when this resolves, and shows what it throws. */
  readonly run: () => Promise<unknown>
  readonly look?: 'primary' | 'danger' | undefined
  /** What follows from it, or fields. */
  readonly children?: ComponentChildren
}

/** A button that asks before it acts. */
export function Action(props: ActionProps): VNode | null {
  const [isOpen, setOpen] = useState(false)
  if (!props.may) return null
  return (
    <>
      <button type="button" class={props.look} onClick={() => setOpen(true)}>
        {props.label}
      </button>
      {isOpen && <Asking {...props} onClose={() => setOpen(false)} />}
    </>
  )
}

function Asking({ label, title, command, run, look, children, onClose }: ActionProps & { onClose: () => void }): VNode {
  const { isBusy, error, start } = useAttempt()
  const submit = (event: Event): void => {
    event.preventDefault()
    start(() => run().then(onClose))
  }
  return (
    <Dialog title={title ?? label} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        {children}
        <div class="field">
          <span class="hint">The same on the command line</span>
          <Command words={command} />
        </div>
        <Failure error={error} />
        <div class="row end">
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" class={look === 'danger' ? 'primary danger' : 'primary'} aria-busy={isBusy}>
            {label}
          </button>
        </div>
      </form>
    </Dialog>
  )
}
