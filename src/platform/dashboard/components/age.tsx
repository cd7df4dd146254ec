/** A dashboard component that shows the time since an event, updated every second. */
import type { VNode } from 'preact'
import { useNow } from './live.ts'
import { clockText, durationText } from './format.ts'

/** `3 s ago`; with `bare` only `3 s`. `at` is in milliseconds since 1970. */
export function Age({ at, bare = false }: { readonly at: number; readonly bare?: boolean }): VNode {
  const span = durationText(useNow() - at)
  return (
    <span class="age" title={clockText(at, 'days')}>
      {bare ? span : `${span} ago`}
    </span>
  )
}
