/** UI controls that the dashboard's Data and Access pages share: switches, filters, tabs and the detail panel. */
import type { ComponentChildren, RefObject, VNode } from 'preact'
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { isProductKey } from '../../../../execution/codec.ts'
import { Tabs } from '../components/layout.tsx'
import { NoSuchPage } from '../components/missing.tsx'
import { Badge } from '../components/notice.tsx'
import { hrefOf, useRoute } from '../components/route.ts'
import type { Page } from '../components/route.ts'
import { rowsPerPage } from '../components/table.tsx'
import { keyText } from './keys.ts'

export interface ChoiceProps<T extends string> {
  readonly label: string
  /** Titles by value. */
  readonly options: readonly (readonly [T, string])[]
  readonly value: T
  readonly onChoose: (value: T) => void
}

/** A few buttons of which one is pressed. */
export function Switch<T extends string>({ label, options, value, onChoose }: ChoiceProps<T>): VNode {
  return (
    <div class="switch" role="group" aria-label={label}>
      {options.map(([one, title]) => (
        <button key={one} type="button" aria-pressed={one === value} onClick={() => onChoose(one)}>
          {title}
        </button>
      ))}
    </div>
  )
}

export function Select<T extends string>({ label, options, value, onChoose }: ChoiceProps<T>): VNode {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select id={id} value={value} onChange={(event) => onChoose(event.currentTarget.value as T)}>
        {options.map(([one, title]) => (
          <option value={one}>{title}</option>
        ))}
      </select>
    </div>
  )
}

/** The filter field above a list. Its label is the placeholder. */
export function Filter(props: {
  readonly label: string
  readonly value: string
  readonly onInput: (value: string) => void
}): VNode {
  const { label, value, onInput } = props
  const plain = { autocomplete: 'off', autocapitalize: 'off' as const, spellcheck: false }
  return (
    <input
      {...plain}
      class="filter"
      type="search"
      aria-label={label}
      placeholder={label}
      value={value}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  )
}

const drawings = {
  folder: 'M2 4.5a1 1 0 011-1h3l1.5 1.5H13a1 1 0 011 1v5.5a1 1 0 01-1 1H3a1 1 0 01-1-1z',
  key: 'M4.5 2.5h4.5l3 3v8h-7.5zM9 2.5v3h3',
}

export function Icon({ of }: { readonly of: keyof typeof drawings }): VNode {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={drawings[of]} />
    </svg>
  )
}

/** Shows a hint if a list was truncated. */
export function TruncationHint({ count }: { readonly count: number }): VNode | null {
  return count > rowsPerPage ? <p class="muted">These are the first {rowsPerPage}. Type above to find others.</p> : null
}

export interface TabbedViewsProps {
  readonly page: Page
  readonly label: string
  /** Views by tab title. The lowercase title is the URL path; the first tab has an empty path. */
  readonly views: Readonly<Record<string, () => VNode>>
}

/** Tabs, and the view that the URL names. */
export function TabbedViews({ page, label, views }: TabbedViewsProps): VNode {
  const [name] = useRoute().path
  const titles = Object.keys(views)
  const shown = name === undefined ? titles[0] : titles.find((title) => title.toLowerCase() === name)
  const View = views[shown ?? ''] ?? NoSuchPage
  const tabs = titles.map((title, at) => ({
    title,
    href: hrefOf(page, at === 0 ? [] : [title.toLowerCase()]),
    isCurrent: title === shown,
  }))
  return (
    <>
      <Tabs label={label} tabs={tabs} />
      <View />
    </>
  )
}

export interface DetailProps {
  /** The kind of item shown, for screen readers. */
  readonly label: string
  readonly title: string
  /** The `href` of the list alone. */
  readonly back: string
  /** Gets the heading, which can take the focus. */
  readonly heading?: RefObject<HTMLHeadingElement | null>
  readonly children: ComponentChildren
}

/**
 * The panel for the selected item: next to the list, or instead of it on narrow screens. It takes the focus, so that
 * users need not tab through the list.
 */
export function Detail({ label, title, back, heading: given, children }: DetailProps): VNode {
  const own = useRef<HTMLHeadingElement>(null)
  const heading = given ?? own
  useLayoutEffect(() => heading.current?.focus({ preventScroll: matchMedia('(min-width: 60rem)').matches }), [])
  return (
    <section class="card detail" aria-label={label}>
      <div class="title">
        <h2 class="mono" tabIndex={-1} ref={heading}>
          {title}
        </h2>
        <a class="button small" href={back}>
          Close
        </a>
      </div>
      {children}
    </section>
  )
}

interface KeyNameProps {
  readonly of: string
  readonly rest?: string
  readonly isInternal: boolean
}

/** A key or lock name. An internal one has a badge, and is shown without the product's two-byte prefix. */
export function KeyName({ of, rest = '', isInternal }: KeyNameProps): VNode {
  return (
    <>
      <code>
        {keyText(isProductKey(of) ? of.slice(2) : of)}
        {rest}
      </code>{' '}
      {isInternal && <Badge>internal</Badge>}
    </>
  )
}
