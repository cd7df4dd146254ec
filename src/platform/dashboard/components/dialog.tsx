/**
 * The dashboard's modal dialog, which is open while it is rendered. The browser traps the focus in it and restores the
 * focus afterwards.
 */
import type { ComponentChildren, VNode } from 'preact'
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { ignoringRepeats } from './repeats.ts'

export interface DialogProps {
  readonly title: string
  /** Called for Escape and for the close button. */
  readonly onClose: () => void
  readonly children: ComponentChildren
}

export function Dialog({ title, onClose, children }: DialogProps): VNode {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    return () => dialog?.close()
  }, [])
  // The close button comes last, so that the first field gets the focus.
  return (
    <dialog ref={element} aria-labelledby={id} onClose={onClose} {...ignoringRepeats}>
      <h2 id={id}>{title}</h2>
      {children}
      <button type="button" class="quiet cross" aria-label="Close" onClick={onClose}>
        <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
          <path d="M4 4l8 8M12 4l-8 8" />
        </svg>
      </button>
    </dialog>
  )
}
