/**
 * Keeps the dashboard's unsaved edits when their editor goes away, as on another page or at the end of a login. They stay
 * in the tab's memory, because values may be secrets, so the browser asks before it closes the tab.
 */
import { createContext } from 'preact'
import type { VNode } from 'preact'
import { useContext, useLayoutEffect, useState } from 'preact/hooks'
import { Notice } from './notice.tsx'

type EditId = string | symbol

export interface UnsavedEdit {
  /** What was edited, such as `the key shop/price`. */
  readonly what: string
  /** The content, for the user to copy. */
  readonly text: () => string
  /** Set if an editor can go on with it: where that is, and its state. */
  readonly resume?: { readonly href: string; readonly state: unknown }
  /** Whether no editor shows it any more. */
  readonly isLeft?: boolean
}

/** The edits of one user. */
export class UnsavedEdits {
  /** Called when the list of the edits that are left may have changed. */
  onChange: (() => void) | undefined
  private readonly edits = new Map<EditId, UnsavedEdit>()
  private readonly ask = (event: Event): void => event.preventDefault()

  get(id: EditId): UnsavedEdit | undefined {
    return this.edits.get(id)
  }

  /** Undefined discards the edit. */
  set(id: EditId, edit: UnsavedEdit | undefined): void {
    const wasLeft = this.edits.get(id)?.isLeft === true
    if (edit === undefined) this.edits.delete(id)
    else this.edits.set(id, edit)
    if (this.edits.size > 0) addEventListener('beforeunload', this.ask)
    else removeEventListener('beforeunload', this.ask)
    if (wasLeft || edit?.isLeft === true) this.onChange?.()
  }

  leave(id: EditId): void {
    const edit = this.edits.get(id)
    if (edit !== undefined) this.set(id, { ...edit, isLeft: true })
  }

  get left(): readonly (readonly [EditId, UnsavedEdit])[] {
    return [...this.edits].filter(([, { isLeft }]) => isLeft === true)
  }
}

/** Returns a user's edits. Those from before authentication was enabled go to the first user who logs in. */
export function editsOf(byUser: Map<string, UnsavedEdits>, user: string): UnsavedEdits {
  let edits = byUser.get(user)
  if (edits === undefined) {
    edits = byUser.get('') ?? new UnsavedEdits()
    byUser.delete('')
    byUser.set(user, edits)
  }
  return edits
}

export const UnsavedContext = createContext<UnsavedEdits | undefined>(undefined)

export function useUnsavedEdits(): UnsavedEdits {
  return useContext(UnsavedContext) as UnsavedEdits
}

/** Lists the edits that no editor shows. */
export function LeftEdits(): VNode {
  const edits = useUnsavedEdits()
  const [left, setLeft] = useState<UnsavedEdits['left']>([])
  useLayoutEffect(() => {
    edits.onChange = () => setLeft(edits.left)
    edits.onChange()
  }, [edits])
  return (
    <>
      {left.map(([id, edit]) => (
        <LeftEdit key={id} edit={edit} discard={() => edits.set(id, undefined)} />
      ))}
    </>
  )
}

function LeftEdit({ edit, discard }: { readonly edit: UnsavedEdit; readonly discard: () => void }): VNode {
  const [isShown, setShown] = useState(false)
  return (
    <Notice tone="warn">
      <div class="stack">
        <p>What you typed into {edit.what} is not saved. This tab keeps a copy.</p>
        <div class="row">
          {edit.resume && (
            <a class="button small" href={edit.resume.href}>
              Go on editing
            </a>
          )}
          <button type="button" class="small" aria-expanded={isShown} onClick={() => setShown(!isShown)}>
            Show the copy
          </button>
          <button type="button" class="small" onClick={discard}>
            Discard the copy
          </button>
        </div>
        {isShown && <textarea aria-label="Unsaved copy" rows={8} readOnly value={edit.text()} />}
      </div>
    </Notice>
  )
}
