/**
 * Binds a dashboard text area to a text in a collaborative document. Each keystroke changes the document, and remote
 * edits preserve the caret.
 */
import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { DocumentChanges, LiveDocument } from '../../../api/index.ts'
import { textSpliceOf } from './diff.ts'
import { containerAt } from './fields.ts'
import type { DocField } from './fields.ts'

export interface SharedTextProps {
  readonly id: string
  readonly doc: LiveDocument
  readonly field: DocField
  /** Undefined if the text may only be read. */
  readonly change: ((run: (doc: DocumentChanges) => void) => void) | undefined
}

/** A text area would drop carriage returns, which would shift all later positions. */
const visible = (text: string): string => text.replaceAll('\r', '␍')

export function SharedText({ id, doc, field: { maps, name }, change }: SharedTextProps): VNode {
  const element = useRef<HTMLTextAreaElement>(null)
  const present = (): string => visible(containerAt(doc, maps).text(name).toString())
  const catchUp = (area: HTMLTextAreaElement): void => {
    const text = present()
    const { at, removed, added } = textSpliceOf(area.value, text)
    if (area.value !== text) area.setRangeText(text.slice(at, at + added), at, at + removed, 'preserve')
  }
  useLayoutEffect(() => {
    const area = element.current as HTMLTextAreaElement
    const path = JSON.stringify([...maps, name])
    area.value = present()
    return doc.on('change', ({ origin, patches }) => {
      for (const patch of origin === 'remote' ? patches : []) {
        if (patch.type !== 'sequence' || JSON.stringify(patch.path.map((step) => step.name)) !== path) continue
        for (const { position, removed, inserted } of patch.edits) {
          if (typeof inserted === 'string')
            area.setRangeText(visible(inserted), position, position + removed, 'preserve')
        }
      }
      catchUp(area)
    })
  }, [doc])
  const take = (area: HTMLTextAreaElement): void => {
    const typed = area.value
    const { at, removed, added } = textSpliceOf(present(), typed)
    change?.((changes) => {
      const text = containerAt(changes, maps).text(name)
      text.delete(at, removed)
      text.insert(at, typed.slice(at, at + added))
    })
    catchUp(area)
  }
  return (
    <textarea
      id={id}
      ref={element}
      rows={6}
      readOnly={change === undefined}
      spellcheck={false}
      onInput={(event) => take(event.currentTarget)}
    />
  )
}
