/** Shows the time since an event, updated every second, or its exact time if the user has asked for exact times. */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { useNow } from './live.ts'
import { clockText, durationText } from './format.ts'

const ShowsExactTimes = createContext(false)

/** `3 s ago`; with `bare` only `3 s`. `at` is in milliseconds since 1970. */
export function Age({ at, bare = false }: { readonly at: number; readonly bare?: boolean }): VNode {
  const span = durationText(useNow() - at)
  const [relative, exact] = [bare ? span : `${span} ago`, clockText(at, 'days')]
  if (useContext(ShowsExactTimes)) return <span title={relative}>{bare ? `${span}, since ${exact}` : exact}</span>
  return (
    <span class="age" title={exact}>
      {relative}
    </span>
  )
}

export interface TimeChoiceProps {
  readonly saved: () => boolean
  readonly save: (isExact: boolean) => void
  readonly children: ComponentChildren
}

/** Shows its children, and below them the checkbox that makes every {@link Age} among them exact. */
export function TimeChoice({ saved, save, children }: TimeChoiceProps): VNode {
  const [isExact, setExact] = useState(saved)
  const choose = (checked: boolean): void => {
    save(checked)
    setExact(checked)
  }
  return (
    <ShowsExactTimes.Provider value={isExact}>
      {children}
      <footer class="row">
        <label class="row end hint">
          <input type="checkbox" checked={isExact} onChange={(event) => choose(event.currentTarget.checked)} />
          Show exact times
        </label>
      </footer>
    </ShowsExactTimes.Provider>
  )
}
