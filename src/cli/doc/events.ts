/** Formats the document events of `nitrostate doc watch` as lines of text and as JSON. */
import type { ObservedEvent } from '../../documents/observe.ts'
import { escapeText } from '../bytes-text.ts'
import { brief, jsonValue } from './values.ts'
import type { Value } from '../../../base/index.ts'

type Patch = Extract<ObservedEvent, { readonly type: 'changed' }>['patches'][number]

/** How many characters of a text a line shows. */
const shownMax = 200

/** One line for each value that changed: `12  changed  notes/7  by 3f2a91c0  body: at 5 inserted " you"`. */
export function documentEventLines(event: ObservedEvent): string {
  const head = `${event.revision}  ${event.type}  ${escapeText(event.key)}`
  if (event.type !== 'changed') return `${head}\n`
  const by = event.writers.length === 0 ? '' : `  by ${event.writers.map(writerName).join(', ')}`
  const changes = event.patches.flatMap((patch) => {
    const path = patch.path.map(({ name }) => escapeText(name)).join('/')
    return describePatch(patch).map((what) => `${head}${by}  ${path}: ${what}\n`)
  })
  return changes.length === 0 ? `${head}${by}\n` : changes.join('')
}

/** Returns the event as a JSON value. */
export function documentEventJson(event: ObservedEvent): Record<string, unknown> {
  const { revision, type, key } = event
  if (event.type !== 'changed') return { revision, type, key }
  return { revision, type, key, writers: event.writers.map(writerName), changes: event.patches.map(patchJson) }
}

/** A writer is a random number of 32 bits. */
function writerName(writer: number): string {
  return writer.toString(16).padStart(8, '0')
}

function describePatch(patch: Patch): string[] {
  switch (patch.type) {
    case 'value':
      return [`${brief(patch.before)} -> ${brief(patch.after)}`]
    case 'map':
      return [`${escapeText(patch.key)}: ${brief(patch.before)} -> ${brief(patch.after)}`]
    case 'set':
      return [`${patch.added ? 'added' : 'removed'} ${brief(patch.element)}`]
    case 'tree': {
      const happened = patch.before === undefined ? 'added' : patch.after === undefined ? 'removed' : 'moved or changed'
      return [`${happened} ${escapeText(patch.node)} ${brief(patch.value)}`]
    }
    case 'sequence':
      return patch.edits.map(({ position, removed, inserted }) => {
        const isNothing = (inserted as string | readonly unknown[]).length === 0
        const parts = [
          removed > 0 ? `deleted ${removed}` : '',
          isNothing ? '' : `inserted ${shorten(brief(inserted as Value))}`,
        ]
        return `at ${position} ${parts.filter((part) => part !== '').join(', ')}`
      })
    case 'marks':
      return ['other marks']
    case 'fence':
      return ['begins anew']
  }
}

function shorten(text: string): string {
  return text.length <= shownMax ? text : `${text.slice(0, shownMax)}…`
}

function patchJson(patch: Patch): Record<string, unknown> {
  const { type } = patch
  const about = { path: patch.path.map(({ name }) => name), type }
  const json = (value: Value | undefined): unknown => value && jsonValue(value)
  switch (patch.type) {
    case 'value':
      return { ...about, before: jsonValue(patch.before), after: jsonValue(patch.after) }
    case 'map':
      return { ...about, key: patch.key, before: json(patch.before), after: json(patch.after) }
    case 'set':
      return { ...about, element: jsonValue(patch.element), added: patch.added }
    case 'tree':
      return { ...about, node: patch.node, before: patch.before, after: patch.after, value: jsonValue(patch.value) }
    case 'sequence':
      return { ...about, edits: patch.edits.map((edit) => ({ ...edit, inserted: jsonValue(edit.inserted as Value) })) }
    case 'marks':
      return about
    case 'fence':
      return { ...about, epoch: patch.epoch }
  }
}
