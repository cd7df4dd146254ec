/** The dashboard's Try tab: calls an endpoint with the input from a form, and shows the response. */
import type { VNode } from 'preact'
import { useId, useState } from 'preact/hooks'
import { utf8 } from '../../../../base/index.ts'
import { readTaggedLines, taggedType } from '../../service/codec.ts'
import type { Description, EndpointDescription } from '../../service/codec.ts'
import { Command } from '../components/action.tsx'
import { Card, Field } from '../components/layout.tsx'
import { useLive, usePoll } from '../components/live.ts'
import { Badge, Failure, Loaded } from '../components/notice.tsx'
import { RequestFailure, waitingText } from '../components/outcomes.tsx'
import { ignoringRepeats } from '../components/repeats.ts'
import { ValueView } from '../data/value.tsx'
import { useSession } from '../session/session.ts'
import { useCall } from './call.ts'
import type { Reply } from './call.ts'
import { callsUrl, curlOf, formOf, inputOf, parsed } from './form.ts'
import type { FormField } from './form.ts'
import { read, textsOf } from './gateway.ts'
import type { Service } from './model.ts'

/** At most this many characters of a response are read. */
const answerMax = 8_000_000

export function Try({ service: { name, registered } }: { readonly service: Service }): VNode {
  const session = useSession()
  const { readOnly } = session
  const [chosen, setChosen] = useState('')
  const [known, setKnown] = useState<readonly EndpointDescription[]>()
  // New instances may have different endpoints. The form stays unchanged until their description has loaded.
  // It is polled, because the gateway learns of new permissions some seconds after the page.
  const live = usePoll(
    async (signal) => {
      const answer = registered.length === 0 ? undefined : await read(session, 'endpoints', { name }, signal)
      const endpoints = answer === undefined ? (known ?? []) : ((await answer.json()) as Description).endpoints
      setKnown(endpoints)
      return endpoints
    },
    [session, name, registered.map(({ id }) => id).join()],
  )
  const choose = (event: Event): void => setChosen((event.currentTarget as HTMLSelectElement).value)
  return (
    <Loaded live={{ ...live, value: known }}>
      {(all) => {
        const endpoints = all.filter((one) => one.reads || !readOnly)
        const endpoint = endpoints.find((one) => one.name === chosen) ?? endpoints[0]
        if (endpoint === undefined) return <p class="empty">No endpoint is there that you may call here.</p>
        const choice = (
          <select aria-label="Endpoint" value={endpoint.name} onChange={choose}>
            {endpoints.map((one) => (
              <option key={one.name}>{one.name}</option>
            ))}
          </select>
        )
        return <Endpoint service={name} endpoint={endpoint} choice={choice} />
      }}
    </Loaded>
  )
}

interface EndpointProps {
  readonly service: string
  readonly endpoint: EndpointDescription
  readonly choice: VNode
}

function Endpoint({ service, endpoint, choice }: EndpointProps): VNode {
  const { namespace, settings, user } = useSession()
  const [state, setState] = useState({
    of: '',
    typed: new Map<string, string>(),
    json: undefined as string | undefined,
  })
  const { isBusy, error, sent, reply, make } = useCall()
  const [mistake, setMistake] = useState<unknown>()
  const fields = formOf(endpoint)
  const own =
    state.of === endpoint.name ? state : { of: endpoint.name, typed: new Map<string, string>(), json: undefined }
  const json = own.json ?? (fields.length === 0 ? '{}' : undefined)
  const bodyOf = (): string => {
    if (json === undefined) return JSON.stringify(inputOf(fields, own.typed))
    for (const one of endpoint.manyInputs ? json.trim().split('\n') : [json]) parsed(one, 'the input', 'bigint')
    return json.trim()
  }
  const tried = (run: () => void): void => {
    try {
      run()
      setMistake(undefined)
    } catch (thrown) {
      setMistake(thrown)
    }
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    tried(() => make({ service, endpoint, namespace, body: bodyOf() }))
  }
  const toggle = (): void =>
    tried(() =>
      setState({ ...own, json: json === undefined ? JSON.stringify(inputOf(fields, own.typed), null, 2) : undefined }),
    )
  const type = (name: string, text: string): void => setState({ ...own, typed: new Map(own.typed).set(name, text) })
  return (
    <div class="columns">
      <Card title="Endpoint" actions={choice}>
        {typeof endpoint.doc === 'string' && <p class="muted">{endpoint.doc}</p>}
        <form class="stack" onSubmit={submit} {...ignoringRepeats}>
          {json === undefined ? (
            fields.map((field) => (
              <Input
                key={field.name}
                field={field}
                value={own.typed.get(field.name) ?? ''}
                onInput={(text) => type(field.name, text)}
              />
            ))
          ) : (
            <Field
              label={endpoint.manyInputs ? 'Inputs as JSON, one a line' : 'Input as JSON'}
              lines={6}
              value={json}
              onInput={(text) => setState({ ...own, json: text })}
            />
          )}
          <Failure error={mistake} />
          <div class="row">
            <button type="submit" class="primary" aria-busy={isBusy}>
              Call
            </button>
            {fields.length > 0 && (
              <button type="button" class="quiet" onClick={toggle}>
                {json === undefined ? 'Edit as JSON' : 'Back to the form'}
              </button>
            )}
            <span class="hint end">{endpoint.reads ? 'It only reads.' : 'It may change something.'}</span>
          </div>
        </form>
      </Card>
      <Card title="Answer">
        {sent === undefined && <p class="empty">Nothing was called yet.</p>}
        {isBusy && <p role="status">{waitingText}</p>}
        <RequestFailure error={error} />
        {reply && <Answer reply={reply} />}
        {sent && settings.needsSecret !== true && (
          <Command words={curlOf(sent, callsUrl(location.href), settings.namespace, user !== '')} />
        )}
      </Card>
    </div>
  )
}

function Input(props: {
  readonly field: FormField
  readonly value: string
  readonly onInput: (text: string) => void
}): VNode {
  const { field, value, onInput } = props
  const { name, kind, shape, isRequired } = field
  const id = useId()
  const usual = shape.defaultValue === undefined ? undefined : `default ${JSON.stringify(shape.defaultValue)}`
  const what = {
    text: 'text',
    number: 'number',
    choice: undefined,
    json: `${[...shape.types].join(' or ') || 'anything'}, as JSON`,
  }[kind]
  const hint = [shape.description, what, isRequired ? 'required' : 'optional', usual].filter(Boolean).join(' · ')
  if (kind !== 'choice') return <Field label={name} hint={hint} value={value} onInput={onInput} />
  return (
    <div class="field">
      <label for={id}>{name}</label>
      <select
        id={id}
        value={value}
        aria-describedby={`${id}-hint`}
        onChange={(event) => onInput(event.currentTarget.value)}
      >
        <option value="">not given</option>
        {field.choices.map((one) => (
          <option value={one}>{one}</option>
        ))}
      </select>
      <span class="hint" id={`${id}-hint`}>
        {hint}
      </span>
    </div>
  )
}

interface CallResponse {
  readonly status: number
  readonly tookMs: number
  readonly text: string
  readonly state: 'open' | 'whole' | 'cut' | 'failed'
  readonly error?: unknown
}

function Answer({ reply }: { readonly reply: Reply }): VNode {
  const live = useLive<CallResponse>(
    async ({ show }) => {
      const { response, tookMs } = reply
      const head = { status: response.status, tookMs }
      let text = ''
      show(() => ({ ...head, text, state: 'open' }))
      const isStream = response.headers.get('content-type') === taggedType
      try {
        for await (const part of isStream ? readTaggedLines(textsOf(response)) : textsOf(response)) {
          text += isStream ? `${part}\n` : part
          if (text.length > answerMax) return show(() => ({ ...head, text: text.slice(0, answerMax), state: 'cut' }))
          show(() => ({ ...head, text, state: 'open' }))
        }
      } catch (error) {
        return show(() => ({ ...head, text, state: 'failed', error }))
      }
      show(() => ({ ...head, text, state: 'whole' }))
    },
    [reply],
  )
  const notes = { open: ', more may come', whole: '', cut: ', cut short here', failed: ', and then it failed' }
  return (
    <Loaded live={live}>
      {({ status, tookMs, text, state, error }) => (
        <>
          <p role="status">
            <Badge tone={status < 300 && state !== 'failed' ? 'good' : 'bad'}>{status}</Badge>
            <span class="muted">{` after ${tookMs} ms${notes[state]}`}</span>
          </p>
          {text !== '' && <ValueView value={utf8(text)} name="answer" />}
          <Failure error={error} />
        </>
      )}
    </Loaded>
  )
}
