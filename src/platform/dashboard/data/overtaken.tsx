/** The dashboard's warning that something has changed since its editor was opened. */
import type { ComponentChildren, VNode } from 'preact'
import { Notice } from '../components/notice.tsx'
import { Difference } from './value.tsx'

export interface OvertakenProps {
  readonly change?: { readonly before: Uint8Array; readonly after: Uint8Array }
  /** The text of the button with which the user accepts the change. Without it, there is no button. */
  readonly choice: string | undefined
  readonly goOn: () => void
  /** What has happened. */
  readonly children: ComponentChildren
}

export function Overtaken({ change, choice, goOn, children }: OvertakenProps): VNode {
  return (
    <Notice tone="warn">
      <div class="stack">
        <p>{children}</p>
        {change !== undefined && <Difference {...change} />}
        {choice !== undefined && (
          <div class="row">
            <button type="button" onClick={goOn}>
              {choice}
            </button>
          </div>
        )}
      </div>
    </Notice>
  )
}
