/** The dashboard's Log tab: streams the output of a service's instances from all hosts. */
import type { VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { DashboardLogLine, DashboardLogs } from '../../../api/index.ts'
import { Command } from '../components/action.tsx'
import { Card } from '../components/layout.tsx'
import { pause, useLive } from '../components/live.ts'
import type { Feed } from '../components/live.ts'
import { Failure, Notice } from '../components/notice.tsx'
import { clockText } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import type { Session } from '../session/session.ts'
import { read, textsOf } from './gateway.ts'
import { commandIn } from './model.ts'

interface LogView {
  readonly lines: readonly (DashboardLogLine & { readonly number: number })[]
  /** The error message for each host whose runner does not respond. */
  readonly silent: ReadonlyMap<string, string>
}

const linesAtFirst = 200
const linesKept = 500
const charactersKept = 2000
const retryMs = 2000

async function follow(session: Session, name: string, { signal, show }: Feed<LogView>): Promise<void> {
  const response = await read(session, 'logs', { name, tail: String(linesAtFirst), follow: '' }, signal)
  const silent = new Map<string, string>()
  let lines: LogView['lines'] = []
  let rest = ''
  let number = 0
  show(() => ({ lines, silent }))
  for await (const text of textsOf(response)) {
    const whole = (rest + text).split('\n')
    rest = whole.pop() ?? ''
    for (const item of whole.map((one) => JSON.parse(one) as DashboardLogs)) {
      if ('error' in item) throw new Error(item.error.message)
      if ('silent' in item) silent.set(item.silent.host, item.silent.message)
      for (const { host } of 'lines' in item ? item.lines : []) silent.delete(host)
      const fresh = ('lines' in item ? item.lines : []).slice(-linesKept)
      lines = [...lines, ...fresh.map((line) => ({ ...line, text: readable(line.text), number: number++ }))].slice(
        -linesKept,
      )
    }
    show(() => ({ lines, silent }))
  }
}

/** Strips terminal colour codes and truncates long lines. */
function readable(text: string): string {
  const plain = text.replaceAll(/\x1b\[[\d;]*m/g, '')
  return plain.length > charactersKept ? `${plain.slice(0, charactersKept)}…` : plain
}

export function Log({ name }: { readonly name: string }): VNode {
  const session = useSession()
  const [filter, setFilter] = useState('')
  const [held, setHeld] = useState<LogView>()
  const { value, error } = useLive<LogView>(
    async (feed) => {
      while (!feed.signal.aborted) {
        await follow(session, name, feed).catch(feed.fail)
        await pause(retryMs, feed.signal)
      }
    },
    [session.client, session.namespace, name],
  )
  const wanted = filter.toLowerCase()
  const lines = (held ?? value)?.lines.filter(({ text }) => text.toLowerCase().includes(wanted)) ?? []
  const box = useRef<HTMLDivElement>(null)
  const isAtEnd = useRef(true)
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight)
  })
  const scrolled = ({ currentTarget }: Event): void => {
    const { scrollTop, clientHeight, scrollHeight } = currentTarget as Element
    isAtEnd.current = scrollTop + clientHeight > scrollHeight - 20
  }
  const actions = (
    <>
      <input
        type="search"
        aria-label="Filter the lines"
        placeholder="Filter"
        value={filter}
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <button type="button" onClick={() => setHeld(held === undefined ? value : undefined)}>
        {held === undefined ? 'Pause' : 'Go on'}
      </button>
    </>
  )
  return (
    <Card title="Log" actions={actions}>
      <Failure error={error} />
      {[...(value?.silent ?? [])].map(([host, why]) => (
        <Notice key={host} tone="warn">
          Lines of {host} may be missing: {why}
        </Notice>
      ))}
      <div class="log mono" ref={box} onScroll={scrolled} tabIndex={0} role="group" aria-label={`Lines of ${name}`}>
        {lines.map(({ number, at, host, instance, stream, text }) => (
          <div key={number} class={stream}>
            <span class="muted">{`${clockText(at, 'days')} #${instance} ${host} ${stream.padEnd(6)}`}</span>
            <span>{text}</span>
          </div>
        ))}
        {lines.length === 0 && error === undefined && (
          <p class="empty">{value === undefined ? 'Loading…' : 'No line is there.'}</p>
        )}
      </div>
      <Command words={commandIn(session.namespace, 'logs', name, '--follow')} />
    </Card>
  )
}
