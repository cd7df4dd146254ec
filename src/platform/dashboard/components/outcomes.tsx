/** Tells the dashboard's user what became of a request whose dialog or form is no longer on the page. */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useLayoutEffect, useState } from 'preact/hooks'
import { isNitroError } from '../../../../base/index.ts'
import { ErrorText, Failure, Notice } from './notice.tsx'

export interface Outcome {
  /** What the user asked for, such as `Stop mailer`. */
  readonly title: string
  /** `unsent` is a dialog that was closed by the page, and not by its user. */
  readonly state: 'unsent' | 'waiting' | 'done' | 'failed'
  readonly error?: unknown
}

interface OutcomeList {
  /** Replaces an earlier outcome of this id. Undefined removes it. */
  readonly report: (id: symbol, outcome: Outcome | undefined) => void
  /** Aborts when the login ends. */
  readonly signal: AbortSignal
}

const OutcomesContext = createContext<OutcomeList | undefined>(undefined)

export function useOutcomes(): OutcomeList {
  return useContext(OutcomesContext) as OutcomeList
}

/** Whether a request may take effect in spite of its error. */
export const isInDoubt = (error: unknown): boolean => isNitroError(error) && error.executed === 'maybe'

export const waitingText = 'This was sent, and can no longer be cancelled.'
const doubtText = 'No answer came, so this may have taken effect, or may still. Check before you repeat it.'

/** Shows the error of a request that changes something; nothing for undefined. */
export function RequestFailure({ error }: { readonly error: unknown }): VNode {
  return (
    <>
      <Failure error={error} />
      {isInDoubt(error) && <Notice tone="warn">{doubtText}</Notice>}
    </>
  )
}

/** Shows the outcomes above its children, until the user dismisses them. */
export function Outcomes({ children }: { readonly children: ComponentChildren }): VNode {
  const [outcomes, setOutcomes] = useState<ReadonlyMap<symbol, Outcome>>(new Map())
  const [ending] = useState(() => new AbortController())
  useLayoutEffect(() => () => ending.abort(), [])
  const [list] = useState<OutcomeList>(() => ({
    signal: ending.signal,
    report: (id, outcome) =>
      setOutcomes((before) => {
        const after = new Map(before)
        if (outcome === undefined) after.delete(id)
        else after.set(id, outcome)
        return after
      }),
  }))
  return (
    <OutcomesContext.Provider value={list}>
      <div class="stack outcomes">
        {[...outcomes].map(([id, outcome]) => (
          <OutcomeNotice key={id} outcome={outcome} dismiss={() => list.report(id, undefined)} />
        ))}
      </div>
      {children}
    </OutcomesContext.Provider>
  )
}

const notices = {
  unsent: ['plain', 'The dialog was closed, because the page behind it has changed. Nothing was done.'],
  waiting: ['warn', `${waitingText} The page waits for the answer.`],
  done: ['good', 'This was done.'],
  failed: ['bad', 'This failed.'],
} as const

function OutcomeNotice({ outcome, dismiss }: { readonly outcome: Outcome; readonly dismiss: () => void }): VNode {
  const { title, state, error } = outcome
  const [tone, text] = isInDoubt(error) ? (['warn', doubtText] as const) : notices[state]
  return (
    <Notice tone={tone}>
      <div class="row">
        <p>
          <strong>{title}</strong>
          <br />
          {text} {error !== undefined && <ErrorText error={error} />}
        </p>
        {state !== 'waiting' && (
          <button type="button" class="small end" onClick={dismiss}>
            Dismiss
          </button>
        )}
      </div>
    </Notice>
  )
}
