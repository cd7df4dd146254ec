/**
 * The dashboard's status badges and message boxes. Colour is never the only cue: there is always an icon or text as
 * well.
 */
import type { ComponentChildren, VNode } from 'preact'
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Live } from './live.ts'

export type Tone = 'good' | 'warn' | 'bad' | 'plain'

const signs: Readonly<Record<Tone, string>> = {
  good: 'M5 8.2l2 2 4-4.4',
  warn: 'M8 4.6v4M8 11.3v.1',
  bad: 'M5.6 5.6l4.8 4.8M10.4 5.6l-4.8 4.8',
  plain: 'M8 7.4v4M8 4.7v.1',
}

export function Sign({ tone }: { readonly tone: Tone }): VNode {
  return (
    <svg class={`sign ${tone}`} viewBox="0 0 16 16" aria-hidden="true">
      <circle cx="8" cy="8" r="8" />
      <path d={signs[tone]} />
    </svg>
  )
}

interface Toned {
  readonly tone?: Tone | undefined
  readonly children: ComponentChildren
}

/** A state in a word or two. */
export function Badge({ tone = 'plain', children }: Toned): VNode {
  return <span class={`badge ${tone}`}>{children}</span>
}

/** A message in a box. Screen readers say it when it appears. */
export function Notice({ tone = 'plain', children }: Toned): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Sign tone={tone} />
      <div>{children}</div>
    </div>
  )
}

/** An error's code and message. */
export function ErrorText({ error }: { readonly error: unknown }): VNode {
  return (
    <>
      {isNitroError(error) && <strong>{'reason' in error ? String(error.reason) : error.code}: </strong>}
      {messageOf(error)}
    </>
  )
}

/** Shows an error with its code; nothing for undefined. */
export function Failure({ error }: { readonly error: unknown }): VNode | null {
  if (error === undefined) return null
  return (
    <Notice tone="bad">
      <ErrorText error={error} />
    </Notice>
  )
}

/**
 * Shows a live value once it has loaded, and its error, if any. While there is an error, the stale value is greyed out.
 */
export function Loaded<T>(props: {
  readonly live: Live<T>
  readonly children: (value: T) => ComponentChildren
}): VNode {
  const { value, error } = props.live
  return (
    <>
      <Failure error={error} />
      {value === undefined && error === undefined && <p class="empty">Loading…</p>}
      {value !== undefined && <div class={error === undefined ? 'stack' : 'stack old'}>{props.children(value)}</div>}
    </>
  )
}
