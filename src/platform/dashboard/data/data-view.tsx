/** Shows the beginning of a job's data, an event, a record, a key's value or an answer, and copies or saves all of it. */
import type { ComponentChildren, VNode } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { useAttempt } from '../components/action.tsx'
import { Failure } from '../components/notice.tsx'

export interface Data {
  /** The text up to a length, which "Show more" multiplies. Only a text that is cut has a `note`, which says how much it shows. */
  readonly beginning: (times: number) => { readonly text: string; readonly note: string | undefined }
  readonly wholeText: () => string
  /** The content of its file, if that is not its text. */
  readonly bytes?: Uint8Array
}

interface DataViewProps {
  readonly data: Data
  /** The name of its file. */
  readonly name: string
  readonly look?: string
  /** Controls in front of the buttons. */
  readonly children?: ComponentChildren
}

export function DataView({ data, name, look = '', children }: DataViewProps): VNode {
  const [times, setTimes] = useState(1)
  const { text, note } = useMemo(() => data.beginning(times), [data, times])
  const [copiedText, setCopiedText] = useState<string>()
  const { error, start } = useAttempt()
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(data.wholeText())
    setCopiedText(text)
  }
  // Browsers give the clipboard only to pages that came over https, or from their own machine.
  return (
    <>
      <div class="row">
        {children}
        <span class="row end">
          {isSecureContext && (
            <button type="button" class="small" onClick={() => start(copy)} onBlur={() => setCopiedText(undefined)}>
              {copiedText === text ? 'Copied' : 'Copy value'}
            </button>
          )}
          <button type="button" class="small" onClick={() => download(data.bytes?.slice() ?? data.wholeText(), name)}>
            Download
          </button>
        </span>
      </div>
      <Failure error={error} />
      {text === '' ? (
        <p class="empty">The value is empty.</p>
      ) : (
        <pre class={`value ${look}`} role="region" aria-label="Value" tabIndex={0}>
          {text}
        </pre>
      )}
      {note !== undefined && (
        <p class="row muted">
          {note}
          <button type="button" class="small" onClick={() => setTimes(times * 4)}>
            Show more
          </button>
        </p>
      )}
    </>
  )
}

function download(content: BlobPart, name: string): void {
  // With this type no browser shows the value as a page.
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }))
  Object.assign(document.createElement('a'), { href, download: name }).click()
  URL.revokeObjectURL(href)
}
