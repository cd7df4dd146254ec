/** The dashboard's layout components: page heading, tabs, cards and input fields. */
import { h } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useId } from 'preact/hooks'

interface Titled {
  readonly title: ComponentChildren
  /** Shown to the right of the title. */
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}

/** The page's only `h1`. The children are shown next to it. */
export function PageHead({ title, actions, children }: Titled): VNode {
  return (
    <div class="head">
      <h1>{title}</h1>
      {children}
      <div class="row end">{actions}</div>
    </div>
  )
}

export function Card({ title, actions, children }: Titled): VNode {
  return (
    <section class="card">
      <div class="head">
        <h2>{title}</h2>
        <div class="row end">{actions}</div>
      </div>
      {children}
    </section>
  )
}

/** Values under their names. One that is undefined is left out. */
export function Facts({ of }: { readonly of: Readonly<Record<string, ComponentChildren>> }): VNode {
  const given = Object.entries(of).filter(([, value]) => value !== undefined)
  return (
    <dl class="key-facts">
      {given.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

export interface Tab {
  readonly title: string
  readonly href: string
  readonly isCurrent: boolean
}

/** Links to the parts of a page. */
export function Tabs({ label, tabs }: { readonly label: string; readonly tabs: readonly Tab[] }): VNode {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ title, href, isCurrent }) => (
        <a href={href} aria-current={isCurrent ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
  )
}

export interface FieldProps {
  readonly label: string
  readonly value: string
  readonly onInput: (value: string) => void
  readonly hint?: ComponentChildren
  readonly type?: 'text' | 'password' | 'search' | undefined
  /** With more than one line, the field is a text area. */
  readonly lines?: number | undefined
  readonly required?: boolean | undefined
  readonly placeholder?: string | undefined
  readonly autocomplete?: string | undefined
}

/** A field for text, with its label. */
export function Field({ label, hint, type = 'text', lines = 1, onInput, ...given }: FieldProps): VNode {
  const id = useId()
  const common = {
    ...given,
    id,
    autocomplete: given.autocomplete ?? 'off',
    autocapitalize: 'off' as const,
    spellcheck: false,
    'aria-describedby': hint === undefined ? undefined : `${id}-hint`,
    onInput: (event: Event) => onInput((event.currentTarget as HTMLInputElement).value),
  }
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {lines > 1 ? <textarea {...common} rows={lines} /> : h('input', { ...common, type })}
      {hint !== undefined && (
        <span class="hint" id={`${id}-hint`}>
          {hint}
        </span>
      )}
    </div>
  )
}
