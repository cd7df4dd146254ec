/** The checkbox that shows internal keys, locks, leases and watches. One choice holds for all parts of the Data page. */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useState } from 'preact/hooks'

const Choice = createContext<readonly [boolean, (shows: boolean) => void]>([false, () => undefined])

export function InternalProvider({ children }: { readonly children: ComponentChildren }): VNode {
  return <Choice.Provider value={useState(false)}>{children}</Choice.Provider>
}

export const useShowsInternal = (): boolean => useContext(Choice)[0]

export function ShowInternal({ what }: { readonly what: string }): VNode {
  const [shows, setShows] = useContext(Choice)
  return (
    <label class="row muted">
      <input type="checkbox" checked={shows} onChange={(event) => setShows(event.currentTarget.checked)} />
      Show internal {what}
    </label>
  )
}
