/** Dashboard components that display a key's value, show a diff of two values, and edit a value. */
import type { VNode } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { NitroError, equalBytes, hex, text } from '../../../../base/index.ts'
import { defaultLimits } from '../../../../execution/codec.ts'
import { useAttempt } from '../components/action.tsx'
import { Field } from '../components/layout.tsx'
import { Failure } from '../components/notice.tsx'
import { bytesText, counted } from '../components/format.ts'
import { Switch } from './controls.tsx'
import { DataView } from './data-view.tsx'
import type { Data } from './data-view.tsx'
import { withContext, diffLines } from './diff.ts'
import { textIn } from './keys.ts'
import { literalOf } from './literals.ts'
import { bytesIn, draftOf, dump, formOf, hexDraft, indented, isJson, invalidHexError } from './values.ts'
import type { Draft } from './values.ts'

type Form = 'json' | 'text' | 'bytes'

const titles = { json: 'JSON', text: 'Text', bytes: 'Bytes' }
/** The number of bytes shown initially. "Show more" multiplies it. */
const steps = { json: 16_384, text: 16_384, bytes: 1024 }

/** Returns the formats in which the value can be shown, best first. */
function formsOf(value: Uint8Array): readonly [Form, ...Form[]] {
  if (formOf(value) === 'bytes') return ['bytes', 'text']
  return isJson(text(value)) ? ['json', 'text', 'bytes'] : ['text', 'bytes']
}

function shown(value: Uint8Array, form: Form): string {
  if (form === 'bytes') return dump(value)
  return form === 'json' ? indented(text(value)) : text(value)
}

/** A copy has the stored text, without the indentation that is shown, or else hexadecimal digits. */
function dataOf(value: Uint8Array, form: Form): Data {
  return {
    beginning(times) {
      const length = times * steps[form]
      const note = value.length > length ? `The first ${bytesText(length)} of ${bytesText(value.length)}` : undefined
      return { text: shown(value.subarray(0, length), form), note }
    },
    wholeText: () => (form === 'bytes' ? undefined : textIn(value)) ?? hex(value),
    bytes: value,
  }
}

/** Shows bytes: the value of a key, or the answer of a call. */
export function ValueView({ value, name }: { readonly value: Uint8Array; readonly name: string }): VNode {
  const [wanted, setWanted] = useState<Form | undefined>(undefined)
  const forms = useMemo(() => formsOf(value), [value])
  const form = forms.find((one) => one === wanted) ?? forms[0]
  return (
    <DataView data={useMemo(() => dataOf(value, form), [value, form])} name={name} look={form}>
      <Switch label="Show as" options={forms.map((one) => [one, titles[one]])} value={form} onChoose={setWanted} />
    </DataView>
  )
}

function literalData(value: unknown): Data {
  return {
    beginning(times) {
      const length = times * steps.json
      const literal = literalOf(value, length, 'indented')
      return { text: literal, note: literal.length > length ? `The first ${counted(length, 'character')}` : undefined }
    },
    wholeText: () => literalOf(value, Infinity, 'indented'),
  }
}

/** Shows the decoded value of a job, an event or a record. */
export function LiteralView({ value, name }: { readonly value: unknown; readonly name: string }): VNode {
  return (
    <DataView data={useMemo(() => literalData(value), [value])} name={`${name}.txt`}>
      <span class="muted">Value</span>
    </DataView>
  )
}

const diffLinesMax = 500
const lineLengthMax = 2000

export function Difference({ before, after }: { readonly before: Uint8Array; readonly after: Uint8Array }): VNode {
  const lines = useMemo(() => {
    const one = formsOf(before)[0]
    const other = formsOf(after)[0]
    const form = one === other ? one : one === 'bytes' || other === 'bytes' ? 'bytes' : 'text'
    // JSON that differs only in its spaces looks the same once it is indented.
    const isSpacing = form === 'json' && shown(before, form) === shown(after, form)
    return withContext(diffLines(shown(before, isSpacing ? 'text' : form), shown(after, isSpacing ? 'text' : form)))
  }, [before, after])
  if (equalBytes(before, after)) return <p class="muted">The value is the same.</p>
  return (
    <div class="value diff mono" role="region" aria-label="Difference" tabIndex={0}>
      {lines.slice(0, diffLinesMax).map(({ kind, text: whole }) => {
        const line = whole.length > lineLengthMax ? `${whole.slice(0, lineLengthMax)}…` : whole
        if (kind === 'added') return <ins class="good">+ {line}</ins>
        if (kind === 'removed') return <del class="bad">− {line}</del>
        return kind === 'gap' ? <span class="muted">{'  ⋯'}</span> : <span>{`  ${line}`}</span>
      })}
      {lines.length > diffLinesMax && (
        <span class="muted">and {counted(lines.length - diffLinesMax, 'more line')}</span>
      )}
    </div>
  )
}

export interface DraftProps {
  readonly draft: Draft
  readonly onChange: (draft: Draft) => void
  /** Whether the value began as JSON, and is likely meant to stay so. */
  readonly wasJson?: boolean
}

export function DraftFields({ draft, onChange, wasJson = false }: DraftProps): VNode {
  const { error, start } = useAttempt()
  const isHex = draft.form === 'hex'
  const convert = async (form: 'text' | 'hex'): Promise<void> => {
    const bytes = bytesIn(draft)
    if (bytes === undefined) throw invalidHexError()
    const next = form === 'hex' ? hexDraft(bytes) : draftOf(bytes)
    if (form === 'text' && next.form === 'hex') throw new NitroError('InvalidArgument', 'these bytes are no text')
    onChange(next)
  }
  const load = async (file: File | undefined): Promise<void> => {
    if (file === undefined) return
    const most = defaultLimits.valueBytes
    if (file.size > most) throw new NitroError('ValueTooLarge', `a value has ${bytesText(most)} at most`)
    onChange(draftOf(new Uint8Array(await file.arrayBuffer())))
  }
  const isBroken = wasJson && !isHex && !isJson(draft.text)
  return (
    <>
      <Field
        label="Value"
        lines={8}
        value={draft.text}
        onInput={(typed) => onChange({ ...draft, text: typed })}
        hint={
          isHex ? 'Two hexadecimal digits for each byte.' : isBroken ? 'This is no valid JSON any more.' : undefined
        }
      />
      <div class="row">
        <Switch
          label="Edit as"
          options={[
            ['text', 'Text'],
            ['hex', 'Bytes'],
          ]}
          value={isHex ? 'hex' : 'text'}
          onChoose={(form) => start(() => convert(form))}
        />
        <label class="button small end upload">
          From a file
          <input
            class="unseen"
            type="file"
            onChange={({ currentTarget: { files } }) => start(() => load(files?.[0]))}
          />
        </label>
      </div>
      <Failure error={error} />
    </>
  )
}
