/** The links between the pages of a long list. */
import type { ComponentChildren, VNode } from 'preact'

export interface PagerProps {
  /** The `href` of each link by its text. A link without one is left out. */
  readonly links: Readonly<Record<string, string | false>>
  /** Says how long the list is. */
  readonly children?: ComponentChildren
}

export function Pager({ links, children }: PagerProps): VNode | null {
  const given = Object.entries(links).filter((one): one is [string, string] => one[1] !== false)
  if (given.length === 0 && !children) return null
  return (
    <p class="row muted">
      {children}
      <span class="row end">
        {given.map(([title, href]) => (
          <a key={title} class="button" href={href}>
            {title}
          </a>
        ))}
      </span>
    </p>
  )
}
